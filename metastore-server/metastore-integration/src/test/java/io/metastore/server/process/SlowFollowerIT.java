package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** While a follower slowly receives a snapshot, clients write more log than the leader's disk has space for. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class SlowFollowerIT {
    private static final int MIB = 1 << 20;
    private static final int STATE_MIB = 12;
    private static final int RESERVE_MIB = 256;
    private static final int SPARE_MIB = 224;
    private static final int LOG_MIB = 320;

    /** The log stays below 16 intervals, beyond which the leader takes a snapshot on any disk. */
    private static final int SNAPSHOT_ENTRIES = 24;

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Test
    void leaderTruncatesItsLogBeforeTheAlarmAndTheFollowerCatchesUpLater(@TempDir Path directory) throws IOException {
        Program program = Binaries.metastore()
                .withFlags("--snapshot-count=" + SNAPSHOT_ENTRIES, "--snapshot-transfer-megabytes=1");
        try (LoopDisk disk = LoopDisk.create(directory.resolve("m1.img"), directory.resolve("m1"));
                ProcessCluster cluster = new ProcessCluster(program, directory, 3)) {
            ProcessMember leader = cluster.member(0).runBy(program.withFlags("--leader-priority=1"));
            ProcessMember slow = cluster.member(2);
            cluster.start();
            Eventually.await(
                    TIMEOUT,
                    leader::logTail,
                    () -> TestClient.of(leader).within(10).leads());
            ManagedChannel channel = leader.channel();
            try {
                slow.kill();
                writeState(channel);
                Eventually.await(TIMEOUT, leader::logTail, () -> {
                    put(channel, "small", new byte[1]);
                    return leader.snapshotsTaken() >= 3;
                });
                disk.fill((long) (RESERVE_MIB + SPARE_MIB) * MIB);
                slow.launch();
                Eventually.await(
                        TIMEOUT,
                        slow::logTail,
                        () -> slow.dataDir()
                                .resolve("member/raft/download")
                                .toFile()
                                .exists());

                for (int i = 0; i < LOG_MIB; i++) {
                    growLog(channel);
                }

                long index = TestClient.of(leader).within(10).status().getRaftAppliedIndex();
                Eventually.await(
                        TIMEOUT,
                        slow::logTail,
                        () -> TestClient.of(slow).within(10).status().getRaftAppliedIndex() >= index);
                assertThat(leader.log()).doesNotContain("NOSPACE");
            } finally {
                channel.shutdownNow();
            }
        }
    }

    private static void writeState(ManagedChannel channel) {
        byte[] incompressible = new byte[MIB];
        for (int i = 0; i < STATE_MIB; i++) {
            new Random(i).nextBytes(incompressible);
            put(channel, "k" + i, incompressible);
        }
    }

    private static void put(ManagedChannel channel, String key, byte[] value) {
        kv(channel).put(Requests.put(key, value));
    }

    /** The large comparison is stored in the log, but not in the state. */
    private static void growLog(ManagedChannel channel) {
        ByteString key = ByteString.copyFromUtf8("small");
        var unused = kv(channel)
                .txn(TxnRequest.newBuilder()
                        .addCompare(Compare.newBuilder()
                                .setKey(key)
                                .setTarget(Compare.CompareTarget.VALUE)
                                .setResult(Compare.CompareResult.NOT_EQUAL)
                                .setValue(ByteString.copyFrom(new byte[MIB])))
                        .addSuccess(RequestOp.newBuilder()
                                .setRequestPut(PutRequest.newBuilder().setKey(key)))
                        .build());
    }

    private static KVGrpc.KVBlockingStub kv(ManagedChannel channel) {
        return KVGrpc.newBlockingStub(channel).withWaitForReady().withDeadlineAfter(30, TimeUnit.SECONDS);
    }
}
