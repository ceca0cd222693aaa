package io.metastore.server.internal.replication.compaction;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.DefragmentRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.process.Eventually;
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
            live = list(server);
            maintenance.defragment(DefragmentRequest.getDefaultInstance());
            assertThat(bytes(dir.toFile())).as("two log segments and the data").isLessThan(70 * MIB);
        }
        try (MetaStoreServer server = start()) {
            assertThat(list(server)).hasSize(81).isEqualTo(live);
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
        return kv.put(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(ByteString.copyFrom(value))
                        .build())
                .getHeader()
                .getRevision();
    }

    private static void compact(KVGrpc.KVBlockingStub kv, long revision) {
        kv.compact(CompactionRequest.newBuilder()
                .setRevision(revision)
                .setPhysical(true)
                .build());
    }

    private static List<KeyValue> list(MetaStoreServer server) {
        return KVGrpc.newBlockingStub(server.channel())
                .range(RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("a"))
                        .setRangeEnd(ByteString.copyFromUtf8("z"))
                        .build())
                .getKvsList();
    }

    /** Tolerates files that are deleted meanwhile. */
    private static long bytes(File file) {
        File[] children = file.listFiles();
        return children == null
                ? file.length()
                : Stream.of(children).mapToLong(DiskSpaceTest::bytes).sum();
    }
}
