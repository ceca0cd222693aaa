package io.metastore.server.released;

import static io.metastore.server.released.Archives.expected;
import static io.metastore.server.released.Archives.state;
import static io.metastore.server.released.Archives.unpack;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.features.backup.continuous.restore.BackupCommand;
import io.metastore.server.process.Requests;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Opens data directories and backups that releases wrote. {@code released/expected.txt} describes them. */
@Timeout(120)
@Tag("long")
class ReleasedDataTest {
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
        "c54203ad, MEMORY",
        "29b517be, ROCKSDB",
        "29b517be, MEMORY",
        "7962b72e, ROCKSDB",
        "7962b72e, MEMORY",
        "e43afdd2, ROCKSDB",
        "e43afdd2, MEMORY"
    })
    void opensWithAllItsDataAndAcceptsWritesAfterARestart(String sample, StorageEngine engine) throws Exception {
        unpack(sample, directory);
        Map<String, String> expected = expected(sample);

        withMember("default.etcd", engine, channel -> assertThat(state(channel)).isEqualTo(expected));
        withMember("default.etcd", engine, channel -> {
            assertThat(state(channel)).isEqualTo(expected);
            var put = KVGrpc.newBlockingStub(channel).put(Requests.put("new"));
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
        "c54203ad, MEMORY",
        "29b517be, ROCKSDB",
        "29b517be, MEMORY",
        "7962b72e, ROCKSDB",
        "7962b72e, MEMORY",
        "e43afdd2, ROCKSDB",
        "e43afdd2, MEMORY"
    })
    void standbyOpensWithAllItsDataAndStaysReadOnly(String sample, StorageEngine engine) throws Exception {
        unpack(sample, directory);
        Map<String, String> expected = expected(sample);

        withMember("standby.etcd", engine, channel -> {
            assertThat(state(channel)).isEqualTo(expected);
            PutRequest put = Requests.put("new");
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
        "c54203ad, c54203ad-backup, ROCKSDB",
        "29b517be, 29b517be-backup, ROCKSDB",
        "7962b72e, 7962b72e-backup, ROCKSDB",
        "e43afdd2, e43afdd2-backup, ROCKSDB"
    })
    void backupVerifiesAndRestores(String sample, String restored, StorageEngine engine) throws Exception {
        unpack(sample, directory);
        String backup = directory.resolve("backup").toString();

        backup("verify", backup);
        backup(
                "restore",
                backup,
                "--to-revision=23",
                "--bump-revision=0",
                "--data-dir=" + directory.resolve("restored"));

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
}
