package io.metastore.server.released;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleListRequest;
import io.metastore.api.rpc.AuthStatusRequest;
import io.metastore.api.rpc.AuthUserListRequest;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.features.backup.continuous.BackupCommand;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.tukaani.xz.XZInputStream;

/** Opens data directories and backups that releases wrote. {@code released/expected.txt} describes them. */
@Timeout(120)
class ReleasedDataTest {
    private static final ByteString ALL_KEYS = ByteString.copyFrom(new byte[1]);

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource({
        "clean, ROCKSDB",
        "killed, ROCKSDB",
        "a10d2fc2-rocksdb, ROCKSDB",
        "a10d2fc2-rocksdb, MEMORY",
        "a10d2fc2-memory, MEMORY",
        "a10d2fc2-memory, ROCKSDB",
        "c8131157, ROCKSDB",
        "c8131157, MEMORY",
        "bc863058, ROCKSDB",
        "bc863058, MEMORY",
        "1b4791d4, ROCKSDB",
        "1b4791d4, MEMORY",
        "3f7b0b58, ROCKSDB",
        "3f7b0b58, MEMORY",
        "b9518803, ROCKSDB",
        "b9518803, MEMORY",
        "c54203ad, ROCKSDB",
        "c54203ad, MEMORY"
    })
    void opensWithAllItsDataAndAcceptsWritesAfterARestart(String sample, StorageEngine engine) throws Exception {
        unpack(sample);
        Map<String, String> expected = expected(sample);

        withMember("default.etcd", engine, channel -> assertThat(state(channel)).isEqualTo(expected));
        withMember("default.etcd", engine, channel -> {
            assertThat(state(channel)).isEqualTo(expected);
            var put = KVGrpc.newBlockingStub(channel)
                    .put(PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("new"))
                            .build());
            assertThat(put.getHeader().getRevision()).isEqualTo(Long.parseLong(expected.get("revision")) + 1);
        });
    }

    @ParameterizedTest
    @CsvSource({
        "c8131157, ROCKSDB",
        "c8131157, MEMORY",
        "bc863058, ROCKSDB",
        "bc863058, MEMORY",
        "1b4791d4, ROCKSDB",
        "1b4791d4, MEMORY",
        "3f7b0b58, ROCKSDB",
        "3f7b0b58, MEMORY",
        "b9518803, ROCKSDB",
        "b9518803, MEMORY",
        "c54203ad, ROCKSDB",
        "c54203ad, MEMORY"
    })
    void standbyOpensWithAllItsDataAndStaysReadOnly(String sample, StorageEngine engine) throws Exception {
        unpack(sample);
        Map<String, String> expected = expected(sample);

        withMember("standby.etcd", engine, channel -> {
            assertThat(state(channel)).isEqualTo(expected);
            PutRequest put = PutRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("new"))
                    .build();
            assertThatThrownBy(() -> KVGrpc.newBlockingStub(channel).put(put))
                    .hasMessageContaining("read-only standby");
        });
    }

    @ParameterizedTest
    @CsvSource({
        "a10d2fc2-rocksdb, a10d2fc2-backup, ROCKSDB",
        "a10d2fc2-rocksdb, a10d2fc2-backup, MEMORY",
        "c8131157, c8131157-backup, ROCKSDB",
        "bc863058, bc863058-backup, ROCKSDB",
        "1b4791d4, 1b4791d4-backup, ROCKSDB",
        "3f7b0b58, 3f7b0b58-backup, ROCKSDB",
        "b9518803, b9518803-backup, ROCKSDB",
        "c54203ad, c54203ad-backup, ROCKSDB"
    })
    void backupVerifiesAndRestores(String sample, String restored, StorageEngine engine) throws Exception {
        unpack(sample);
        String backup = directory.resolve("backup").toString();

        backup("verify", backup);
        backup("restore", backup, "--to-revision=23", "--data-dir=" + directory.resolve("restored"));

        Map<String, String> expected = expected(restored);
        withMember("restored", engine, channel -> assertThat(state(channel)).isEqualTo(expected));
    }

    private static void backup(String... arguments) {
        assertThat(BackupCommand.run(List.of(arguments), System.out, System.err))
                .isZero();
    }

    private void withMember(String dataDir, StorageEngine engine, Consumer<Channel> check) throws Exception {
        try (MetaStoreServer server = MetaStoreServer.builder()
                .dataDir(directory.resolve(dataDir))
                .engine(engine)
                .build()
                .start()) {
            ManagedChannel channel = server.channel();
            try {
                check.accept(channel);
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private static Map<String, String> state(Channel channel) {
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

    private static Map<String, String> expected(String sample) throws IOException {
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

    private void unpack(String sample) throws IOException {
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
        return ReleasedDataTest.class.getResourceAsStream("/released/" + name);
    }
}
