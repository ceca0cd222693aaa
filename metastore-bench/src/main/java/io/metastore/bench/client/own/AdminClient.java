package io.metastore.bench.client.own;

import io.metastore.bench.client.Request;
import io.metastore.bench.client.Response;
import java.util.function.Function;

/** Asks a member about its role. The call blocks, and throws if it fails. */
public record AdminClient(Function<Request, Response> blockingCall) {

    public boolean isLeader() {
        byte[] response = blockingCall.apply(new Request.Raw("/etcdserverpb.Maintenance/Status", new byte[0])).payload;
        ProtoCursor status = new ProtoCursor().over(response, 0, response.length);
        long member = status.next(1) ? new ProtoCursor().into(status).find(2) : 0;
        return member != 0 && status.find(4) == member;
    }
}
