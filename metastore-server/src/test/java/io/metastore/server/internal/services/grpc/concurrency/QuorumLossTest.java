package io.metastore.server.internal.services.grpc.concurrency;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.CampaignRequest;
import io.metastore.api.rpc.ElectionGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.LockRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.internal.replication.cluster.LocalCluster.LocalMember;
import io.metastore.server.process.Eventually;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Lock and Campaign calls that fail while their cluster cannot commit. */
@Tag("long")
@Timeout(120)
class QuorumLossTest {
    @TempDir
    Path directory;

    @Test
    void waitersThatLeaveWithoutAQuorumLoseTheirKeysWhenItReturns() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 2, Map.of())) {
            LocalMember member = cluster.awaitLeader();
            LocalMember other = cluster.awaitFollower();
            Channel channel = member.channel();
            for (long lease = 1; lease <= 3; lease++) {
                var _ = LeaseGrpc.newBlockingStub(channel)
                        .leaseGrant(LeaseGrantRequest.newBuilder()
                                .setID(lease)
                                .setTTL(600)
                                .build());
            }
            var _ = LockGrpc.newBlockingStub(channel).lock(lock(1));
            List<Future<?>> waiters = List.of(
                    LockGrpc.newFutureStub(channel).lock(lock(2)),
                    ElectionGrpc.newFutureStub(channel)
                            .campaign(CampaignRequest.newBuilder()
                                    .setName(copyFromUtf8("l"))
                                    .setLease(3)
                                    .build()));
            awaitQueue(channel, "l/1", "l/2", "l/3");
            cluster.stop(other);
            Eventually.await(
                    LocalCluster.BOUND,
                    () -> "the leader steps down",
                    () -> member.status().getLeader() == 0);

            waiters.forEach(waiter -> waiter.cancel(true));
            for (int writes = 0; writes < 2; writes++) { // the second times out after the waiters' deletions
                assertThatThrownBy(() -> KVGrpc.newBlockingStub(channel)
                                .put(PutRequest.newBuilder()
                                        .setKey(copyFromUtf8("k"))
                                        .build()))
                        .hasMessageContaining(EtcdError.TIMEOUT.text());
            }
            cluster.restart(List.of(other.name()));

            awaitQueue(channel, "l/1");
        }
    }

    /** The leader appends the first writes just after it has lost its follower, and commits them in its next term. */
    @Test
    void firstWritesThatCommitAfterTheirCallsHaveFailedLeaveOnlyTheKeysOfRetries() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 2, Map.of(Flag.ELECTION_TIMEOUT, "2000"))) {
            LocalMember member = cluster.awaitLeader();
            LocalMember other = cluster.awaitFollower();
            Channel channel = member.channel();
            var _ = LeaseGrpc.newBlockingStub(channel)
                    .leaseGrant(
                            LeaseGrantRequest.newBuilder().setID(1).setTTL(600).build());
            ManagedChannel remote = Grpc.newChannelBuilder(
                            member.server().clientEndpoints().getFirst(), InsecureChannelCredentials.create())
                    .build();
            var _ = KVGrpc.newBlockingStub(remote)
                    .range(RangeRequest.newBuilder().setKey(copyFromUtf8("k")).build());
            cluster.stop(other);

            List<Future<?>> timedOut = new ArrayList<>(lockAndCampaign(remote, "failed"));
            timedOut.addAll(lockAndCampaign(channel, "repeated"));
            for (Future<?> call : timedOut) {
                assertThatThrownBy(call::get).hasMessageContaining(EtcdError.TIMEOUT.text());
            }
            remote.shutdownNow();
            CompletableFuture<Void> restarted = CompletableFuture.runAsync(() -> restart(cluster, other));
            Eventually.await(LocalCluster.BOUND, () -> "the retries succeed", () -> {
                for (Future<?> retry : lockAndCampaign(channel, "repeated")) {
                    retry.get();
                }
                return true;
            });
            restarted.get();

            awaitQueue(channel, "l/repeated-election/1", "l/repeated-lock/1");
        }
    }

    @Test
    void freeLockWhoseCallerLeavesBeforeTheCommitIsReleased() throws Exception {
        try (LocalCluster cluster = new LocalCluster(directory, 2, Map.of(Flag.ELECTION_TIMEOUT, "2000"))) {
            LocalMember member = cluster.awaitLeader();
            LocalMember other = cluster.awaitFollower();
            Channel channel = member.channel();
            var _ = LeaseGrpc.newBlockingStub(channel)
                    .leaseGrant(
                            LeaseGrantRequest.newBuilder().setID(1).setTTL(600).build());
            cluster.stop(other);

            assertThatThrownBy(() -> LockGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(Duration.ofMillis(500))
                            .lock(lock(1)))
                    .hasMessageContaining("DEADLINE_EXCEEDED");
            cluster.restart(List.of(other.name()));
            member.put("after");

            awaitQueue(channel);
        }
    }

    private static void restart(LocalCluster cluster, LocalMember member) {
        try {
            cluster.restart(List.of(member.name()));
        } catch (Exception failure) {
            throw new IllegalStateException(failure);
        }
    }

    private static List<Future<?>> lockAndCampaign(Channel channel, String name) {
        return List.of(
                LockGrpc.newFutureStub(channel)
                        .lock(lock(1).toBuilder()
                                .setName(copyFromUtf8("l/" + name + "-lock"))
                                .build()),
                ElectionGrpc.newFutureStub(channel)
                        .campaign(CampaignRequest.newBuilder()
                                .setName(copyFromUtf8("l/" + name + "-election"))
                                .setLease(1)
                                .build()));
    }

    private static LockRequest lock(long lease) {
        return LockRequest.newBuilder()
                .setName(copyFromUtf8("l"))
                .setLease(lease)
                .build();
    }

    private static void awaitQueue(Channel channel, String... keys) throws Exception {
        RangeRequest queue = RangeRequest.newBuilder()
                .setKey(copyFromUtf8("l/"))
                .setRangeEnd(copyFromUtf8("l0"))
                .setSerializable(true)
                .build();
        Eventually.await(
                LocalCluster.BOUND,
                () -> "the queue is " + List.of(keys),
                () -> KVGrpc.newBlockingStub(channel).range(queue).getKvsList().stream()
                        .map(entry -> entry.getKey().toStringUtf8())
                        .toList()
                        .equals(List.of(keys)));
    }
}
