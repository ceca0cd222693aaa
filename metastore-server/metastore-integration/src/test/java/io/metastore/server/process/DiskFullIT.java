package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.DefragmentRequest;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.MemberUpdateRequest;
import io.metastore.api.rpc.MoveLeaderRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.StatusResponse;
import io.metastore.api.rpc.TxnRequest;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * On a full disk, a member rejects requests that add data and accepts those that free space, until its existing log
 * segments are full. It then exits, and restarts with all data once space is available.
 */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class DiskFullIT {

    private static final int EXIT_FATAL = 3;
    private static final int WRITES = 300;
    /** The size of a request that is accepted on a full disk and makes a large log entry. */
    private static final int LARGE_REQUEST_BYTES = 1 << 20;

    /** Less than the free space that a member requires. */
    private static final long NEARLY_FULL_BYTES = 48L << 20;

    private static final int ELECTIONS = 7;
    /** A member checks for member list changes once per second. */
    private static final Duration MEMBER_LIST_DELAY = Duration.ofSeconds(3);

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @Test
    void exitsWhenLogRunsOutOfSpaceAndRestartsOnceSpaceIsFreed(@TempDir Path directory) throws IOException {
        try (LoopDisk disk = LoopDisk.create(directory);
                ProcessMember member = new ProcessMember(
                                Binaries.metastore(), disk.root().resolve("data"), directory.resolve("member.log"))
                        .start()) {
            ManagedChannel channel = member.channel();
            for (int i = 0; i < WRITES; i++) {
                put(channel, "k" + i);
            }

            disk.fill(0);
            Eventually.await(TIMEOUT, () -> "puts are refused", () -> isRefused(channel));
            int deleted = 0;
            while (member.isAlive() && deleted < WRITES && delete(channel, "k" + deleted)) {
                deleted++;
            }

            assertThat(member.exitsWithin(TIMEOUT)).as("the member exits").isTrue();
            assertThat(member.exitCode()).isEqualTo(EXIT_FATAL);
            assertThat(member.logOfThisStart())
                    .contains("No space left on device")
                    .containsOnlyOnce("raising alarm NOSPACE");
            assertThat(deleted).as("deleted on the full disk").isPositive();

            disk.freeSpace();
            member.start();
            // The last delete was not acknowledged but may have been applied.
            assertThat(count(channel)).isBetween(WRITES - deleted - 1L, (long) WRITES - deleted);
            channel.shutdownNow();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"rocksdb", "memory"})
    void maintenanceFailsWithoutSpaceButMemberSurvives(String engine, @TempDir Path directory) throws IOException {
        try (LoopDisk disk = LoopDisk.create(directory);
                ProcessMember member = new ProcessMember(
                                Binaries.metastore().withFlags("--storage-engine=" + engine),
                                disk.root().resolve("data"),
                                directory.resolve("member.log"))
                        .start()) {
            ManagedChannel channel = member.channel();
            byte[] incompressible = new byte[LARGE_REQUEST_BYTES];
            new Random(1).nextBytes(incompressible);
            PutRequest.Builder large = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k1"));
            put(channel, "k0");
            kv(channel).put(large.setValue(ByteString.copyFrom(incompressible)).build());
            // These writes grow the state but not the log, so truncating the log frees nothing.
            for (int i = 0; i < 24; i++) {
                kv(channel).put(large.clearValue().setIgnoreValue(true).build());
            }
            assertThat(disk.fill(1)).isLessThan(16 << 20);

            assertThatThrownBy(
                            () -> TestClient.of(member)
                                    .within(10)
                                    .maintenance()
                                    .defragment(DefragmentRequest.getDefaultInstance()),
                            "%s bytes free",
                            disk.root().toFile().getUsableSpace())
                    .hasMessageContaining("bytes of free disk space");
            assertThat(delete(channel, "k0")).isTrue();

            disk.freeSpace();
            TestClient.of(member).within(10).maintenance().defragment(DefragmentRequest.getDefaultInstance());
            assertThat(count(channel)).isOne();
            channel.shutdownNow();
        }
    }

    /** Only the first member's disk is full. The member list changes, and each member is leader at least once. */
    @Test
    void memberWithAFullDiskTakesPartInElections(@TempDir Path directory) throws IOException {
        try (LoopDisk disk = LoopDisk.create(directory.resolve("m1.img"), directory.resolve("m1"));
                ProcessCluster cluster = new ProcessCluster(Binaries.metastore(), directory, 3).start()) {
            ProcessMember full = cluster.member(0);
            ManagedChannel channel = full.channel();
            put(channel, "k0");
            // Leave enough space to complete the writes that start before the member notices.
            disk.fill(NEARLY_FULL_BYTES);
            Eventually.await(
                    TIMEOUT,
                    () -> "puts are refused; log tail of m1:%n%s".formatted(full.logTail()),
                    () -> isRefused(channel));
            disk.fill(0);

            addPeerUrl(full, channel);
            assertThat(full.exitsWithin(MEMBER_LIST_DELAY))
                    .as("the member exits")
                    .isFalse();
            for (int i = 0; i < ELECTIONS; i++) {
                makeLeader(cluster.member(i % 3), cluster);
            }

            assertThat(full.isAlive()).isTrue();
            assertThat(delete(channel, "k0")).isTrue();
            channel.shutdownNow();
        }
    }

    private static void addPeerUrl(ProcessMember member, ManagedChannel channel) {
        long id = TestClient.of(member).within(10).status().getHeader().getMemberId();
        var unused = ClusterGrpc.newBlockingStub(channel)
                .withDeadlineAfter(30, TimeUnit.SECONDS)
                .memberUpdate(MemberUpdateRequest.newBuilder()
                        .setID(id)
                        .addPeerURLs(member.peerUrl())
                        .addPeerURLs("http://localhost:" + member.peerPort())
                        .build());
    }

    private static void makeLeader(ProcessMember next, ProcessCluster cluster) {
        Eventually.await(
                TIMEOUT,
                () -> "%s becomes leader; log tail of m1:%n%s"
                        .formatted(next.memberName(), cluster.member(0).logTail()),
                () -> {
                    StatusResponse wanted = TestClient.of(next).within(10).status();
                    if (wanted.getLeader() == wanted.getHeader().getMemberId()) {
                        return true;
                    }
                    for (ProcessMember member : cluster.members()) {
                        StatusResponse status = TestClient.of(member).within(10).status();
                        if (status.getLeader() == status.getHeader().getMemberId()) {
                            transferLeadership(member, wanted.getHeader().getMemberId());
                        }
                    }
                    return false;
                });
    }

    private static void transferLeadership(ProcessMember leader, long target) {
        TestClient.of(leader)
                .within(10)
                .maintenance()
                .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(target).build());
    }

    private static KVGrpc.KVBlockingStub kv(ManagedChannel channel) {
        return KVGrpc.newBlockingStub(channel).withWaitForReady().withDeadlineAfter(30, TimeUnit.SECONDS);
    }

    private static void put(ManagedChannel channel, String key) {
        kv(channel).put(Requests.put(key));
    }

    private static boolean isRefused(ManagedChannel channel) {
        try {
            put(channel, "k0");
            return false;
        } catch (StatusRuntimeException refused) {
            return String.valueOf(refused.getMessage()).contains(EtcdError.NO_SPACE.text());
        }
    }

    /** Returns false if there was no response. */
    private static boolean delete(ManagedChannel channel, String key) {
        ByteString name = ByteString.copyFromUtf8(key);
        DeleteRangeRequest delete = DeleteRangeRequest.newBuilder().setKey(name).build();
        TxnRequest txn = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(name)
                        .setTarget(Compare.CompareTarget.VALUE)
                        .setResult(Compare.CompareResult.NOT_EQUAL)
                        .setValue(ByteString.copyFrom(new byte[LARGE_REQUEST_BYTES])))
                .addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete))
                .build();
        try {
            return KVGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(30, TimeUnit.SECONDS)
                    .txn(txn)
                    .getSucceeded();
        } catch (StatusRuntimeException noResponse) {
            return false;
        }
    }

    private static long count(ManagedChannel channel) {
        return kv(channel)
                .range(RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("k"))
                        .setRangeEnd(ByteString.copyFromUtf8("l"))
                        .setCountOnly(true)
                        .build())
                .getCount();
    }
}
