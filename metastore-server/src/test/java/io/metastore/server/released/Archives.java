package io.metastore.server.released;

import static java.util.stream.Collectors.joining;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleListRequest;
import io.metastore.api.rpc.AuthStatusRequest;
import io.metastore.api.rpc.AuthUserListRequest;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.RangeRequest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.tukaani.xz.XZInputStream;

/** The data that releases wrote, and its description in {@code released/expected.txt}. */
final class Archives {
    private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[1]);

    private Archives() {}

    /** Reads a member's local state, in the form of {@link #expected}. */
    static Map<String, String> state(Channel channel) {
        var range = KVGrpc.newBlockingStub(channel)
                .range(RangeRequest.newBuilder()
                        .setKey(ALL_KEYS)
                        .setRangeEnd(ALL_KEYS)
                        .setSerializable(true)
                        .build());
        Hasher etcdctlOutput = Hashing.sha256().newHasher();
        for (var kv : range.getKvsList()) {
            etcdctlOutput.putBytes(kv.getKey().toByteArray()).putByte((byte) '\n');
            etcdctlOutput.putBytes(kv.getValue().toByteArray()).putByte((byte) '\n');
        }
        var hash = MaintenanceGrpc.newBlockingStub(channel).hashKV(HashKVRequest.getDefaultInstance());
        String leases =
                LeaseGrpc.newBlockingStub(channel)
                        .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
                        .getLeasesList()
                        .stream()
                        .map(lease -> HexFormat.of().toHexDigits(lease.getID()))
                        .sorted()
                        .collect(joining(","));
        var auth = AuthGrpc.newBlockingStub(channel);
        var users = auth.userList(AuthUserListRequest.getDefaultInstance());
        var roles = auth.roleList(AuthRoleListRequest.getDefaultInstance());
        var status = auth.authStatus(AuthStatusRequest.getDefaultInstance());
        return Map.of(
                "revision", Long.toString(range.getHeader().getRevision()),
                "keys", Long.toString(range.getCount()),
                "hashkv", Integer.toUnsignedString(hash.getHash()),
                "compact_revision", Long.toString(hash.getCompactRevision()),
                "get_sha256", etcdctlOutput.hash().toString(),
                "leases", leases,
                "users", String.join(",", users.getUsersList()),
                "roles", String.join(",", roles.getRolesList()),
                "auth", Boolean.toString(status.getEnabled()));
    }

    static Map<String, String> expected(String sample) throws IOException {
        Properties all = new Properties();
        try (InputStream in = resource("expected.txt")) {
            all.load(in);
        }
        Map<String, String> expected = new TreeMap<>();
        all.stringPropertyNames().stream()
                .filter(name -> name.startsWith(sample + "."))
                .forEach(name -> expected.put(name.substring(sample.length() + 1), all.getProperty(name)));
        return expected;
    }

    static void unpack(String sample, Path directory) throws IOException {
        try (var tar = new TarArchiveInputStream(new XZInputStream(resource(sample + ".tar.xz")))) {
            for (var entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
                Path target = entry.resolveIn(directory);
                if (entry.isDirectory()) {
                    Files.createDirectories(target);
                } else if (entry.isLink()) {
                    Files.createLink(target, directory.resolve(entry.getLinkName()));
                } else {
                    Files.copy(tar, target);
                }
            }
        }
    }

    private static InputStream resource(String name) {
        return Archives.class.getResourceAsStream("/released/" + name);
    }
}
