package io.metastore.server.internal.replication.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.DefragmentRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
@Tag("long")
class DiskSpaceTest {
    private static final int MIB = 1 << 20;

    @TempDir
    Path dir;

    @Test
    void compactionShrinksTheStateAndDefragmentationShrinksTheLog() throws Exception {
        File state = dir.resolve("member/state").toFile();
        File snapshot = dir.resolve("member/raft/snapshot").toFile();
        List<KeyValue> live;
        try (MetaStoreServer server = start()) {
            var kv = KVGrpc.newBlockingStub(server.channel());
            var maintenance = MaintenanceGrpc.newBlockingStub(server.channel());
            long revision = churn(kv, 80);
            maintenance.defragment(DefragmentRequest.getDefaultInstance());
            assertThat(bytes(snapshot)).isGreaterThan(80 * MIB);

            compact(kv, revision);
            Eventually.await(
                    Duration.ofMinutes(1),
                    () -> "the space is reclaimed",
                    () -> bytes(state) + bytes(snapshot) < 6 * MIB);

            compact(kv, churn(kv, 50));
            live = TestClient.of(server.channel()).range("a", "z").getKvsList();
            maintenance.defragment(DefragmentRequest.getDefaultInstance());
            assertThat(bytes(dir.toFile())).as("two log segments and the data").isLessThan(70 * MIB);
        }
        try (MetaStoreServer server = start()) {
            assertThat(TestClient.of(server.channel()).range("a", "z").getKvsList())
                    .hasSize(81)
                    .isEqualTo(live);
        }
    }

    private MetaStoreServer start() throws Exception {
        return MetaStoreServer.builder()
                .dataDir(dir)
                .engine(ServerConfig.StorageEngine.ROCKSDB)
                .build()
                .start();
    }

    private static long churn(KVGrpc.KVBlockingStub kv, int mebibytes) {
        long revision = 0;
        for (int i = 0; i < mebibytes; i++) {
            put(kv, "hot", MIB);
            revision = put(kv, "cold" + i, 8192);
        }
        return revision;
    }

    private static long put(KVGrpc.KVBlockingStub kv, String key, int bytes) {
        byte[] value = new byte[bytes];
        new SplittableRandom(key.hashCode()).nextBytes(value);
        return kv.put(Requests.put(key, value)).getHeader().getRevision();
    }

    private static void compact(KVGrpc.KVBlockingStub kv, long revision) {
        kv.compact(Requests.compact(revision, true));
    }

    /** Tolerates files that are deleted meanwhile. */
    private static long bytes(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(DiskSpaceTest::bytes).sum();
    }
}
