package io.metastore.bench.client.own;

import io.metastore.bench.client.AuthTokens;
import io.metastore.bench.client.Request;
import io.metastore.bench.client.Response;
import io.metastore.bench.client.http2.ByteSink;
import io.metastore.bench.client.http2.MessageEncoder;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;

/** The administrative RPCs that set up a benchmark. Every method blocks and throws if its call fails. */
public record AdminClient(Function<Request, Response> blockingCall) {
    private static final String ROOT = "root";
    private static final String USER = "bench";
    private static final String PASSWORD = "benchmark";
    private static final int READWRITE = 2;

    public boolean isLeader() {
        ProtoCursor status = call("Maintenance/Status", strings());
        long member = status.next(1) ? new ProtoCursor().into(status).find(2) : 0;
        return member != 0 && status.find(4) == member;
    }

    public long leaseCount() {
        ProtoCursor response = call("Lease/LeaseLeases", strings());
        long leases = 0;
        while (response.next(2)) {
            leases++;
        }
        return leases;
    }

    /** Adds a voter that has not started yet and returns its ID. */
    public long addMember(String peerUrl) {
        ProtoCursor response = call("Cluster/MemberAdd", strings(peerUrl));
        if (!response.next(2)) {
            throw new IllegalStateException("MemberAdd returned no member");
        }
        return response.into(response).find(1);
    }

    public void removeMember(long id) {
        call("Cluster/MemberRemove", out -> out.varintField(1, id));
    }

    /** Creates root and a user who may read and write the prefix, enables auth and logs both in. */
    public AuthTokens enableAuth(byte[] prefix) {
        call("Auth/RoleAdd", strings(ROOT));
        call("Auth/UserAdd", strings(ROOT, PASSWORD));
        call("Auth/UserGrantRole", strings(ROOT, ROOT));
        call("Auth/RoleAdd", strings(USER));
        call("Auth/RoleGrantPermission", out -> {
            strings(USER).encode(out);
            int permission = out.beginMessage(2);
            out.varintField(1, READWRITE);
            out.bytesField(2, prefix);
            out.bytesField(3, Request.prefixEnd(prefix));
            out.endMessage(permission);
        });
        call("Auth/UserAdd", strings(USER, PASSWORD));
        call("Auth/UserGrantRole", strings(USER, USER));
        call("Auth/AuthEnable", strings());
        return new AuthTokens(token(USER), token(ROOT));
    }

    private String token(String user) {
        ProtoCursor response = call("Auth/Authenticate", strings(user, PASSWORD));
        if (!response.next(2)) {
            throw new IllegalStateException("no token for " + user);
        }
        return new String(response.copy(), StandardCharsets.UTF_8);
    }

    private ProtoCursor call(String method, MessageEncoder request) {
        ByteSink out = new ByteSink(64);
        request.encode(out);
        byte[] response = blockingCall.apply(new Request.Raw("/etcdserverpb." + method, out.toByteArray())).payload;
        return new ProtoCursor().over(response, 0, response.length);
    }

    /** Encodes the strings as fields 1, 2 and so on. */
    private static MessageEncoder strings(String... fields) {
        return out -> {
            for (int i = 0; i < fields.length; i++) {
                out.bytesField(i + 1, fields[i].getBytes(StandardCharsets.UTF_8));
            }
        };
    }
}
