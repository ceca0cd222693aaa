package io.metastore.server.internal.replication.cluster;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.Channel;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthRoleDeleteRequest;
import io.metastore.api.rpc.AuthRoleListRequest;
import io.metastore.api.rpc.CampaignRequest;
import io.metastore.api.rpc.CampaignResponse;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.DowngradeRequest;
import io.metastore.api.rpc.ElectionGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaderKey;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.LeaseStatus;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.LockRequest;
import io.metastore.api.rpc.LockResponse;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.MemberAddRequest;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.api.rpc.ProclaimRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.ResignRequest;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.api.rpc.UnlockRequest;
import io.metastore.server.MemberControl;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.replication.cluster.LocalCluster.LocalMember;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A call that has failed changes nothing later, and leaves no key in the queue of a lock or election. */
@Timeout(90)
@Tag("long")
class AbandonedCallsTest {
    private static final long HOLDER = 1;
    private static final long WAITER = 2;

    private LocalCluster cluster;
    private LocalMember leader;
    private List<LocalMember> followers;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        cluster = new LocalCluster(
                directory, 3, Map.of(Flag.ELECTION_TIMEOUT, "1000", Flag.STRICT_RECONFIG_CHECK, "false"));
        leader = cluster.awaitLeader();
        followers =
                cluster.members().stream().filter(member -> member != leader).toList();
        grant(leader.channel(), HOLDER).get();
        grant(leader.channel(), WAITER).get();
        // A write outlives its leader only once the member has applied that leader's profile.
        cluster.members().forEach(member -> member.has("any"));
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void noServiceProposesALostWriteAfterItsCallerHasLeft() throws Exception {
        Channel channel = followers.get(0).channel();
        LockResponse held = lock(channel, "held", HOLDER).get();
        LeaderKey elected = campaign(channel, "won", HOLDER).get().getLeader();
        var members = ClusterGrpc.newFutureStub(channel);
        var learner = MemberAddRequest.newBuilder().setIsLearner(true).addPeerURLs(cluster.newPeerUrl("m4"));
        long learnerId = members.memberAdd(learner.build()).get().getMember().getID();
        var kv = KVGrpc.newFutureStub(channel);
        var elections = ElectionGrpc.newFutureStub(channel);
        var maintenance = MaintenanceGrpc.newFutureStub(channel);
        var auth = AuthGrpc.newFutureStub(channel);
        List<Object> before = state(channel);

        new MemberControl(leader.server())
                .blockPeers(followers.stream()
                        .map(member -> URI.create(member.peerUrl()))
                        .collect(Collectors.toSet()));
        List<Future<?>> abandoned = List.of(
                kv.put(Requests.put("key")),
                kv.compact(Requests.compact(3, false)),
                lock(channel, "free", WAITER),
                lock(channel, "without a lease", 0),
                unlock(channel, held),
                campaign(channel, "open", WAITER),
                elections.proclaim(
                        ProclaimRequest.newBuilder().setLeader(elected).build()),
                elections.resign(ResignRequest.newBuilder().setLeader(elected).build()),
                grant(channel, 3),
                LeaseGrpc.newFutureStub(channel)
                        .leaseRevoke(
                                LeaseRevokeRequest.newBuilder().setID(WAITER).build()),
                auth.roleAdd(AuthRoleAddRequest.newBuilder().setName("role").build()),
                maintenance.alarm(Requests.alarm(AlarmRequest.AlarmAction.ACTIVATE, AlarmType.NOSPACE, 0)),
                maintenance.downgrade(DowngradeRequest.newBuilder()
                        .setAction(DowngradeRequest.DowngradeAction.ENABLE)
                        .setVersion("3.6")
                        .build()),
                members.memberAdd(Requests.addMember(cluster.newPeerUrl("m5"), false)),
                members.memberUpdate(Requests.updateMember(learnerId, cluster.newPeerUrl("m4"))),
                members.memberRemove(
                        MemberRemoveRequest.newBuilder().setID(learnerId).build()));
        // These two take the same paths after the others: one is lost, and one waits for a read index first.
        Future<?> lost = kv.deleteRange(Requests.delete("absent"));
        Future<?> delayed = auth.roleDelete(
                AuthRoleDeleteRequest.newBuilder().setRole("absent").build());
        assertThat(abandoned).allMatch(call -> call.cancel(true));

        lost.get();
        assertThat(catchThrowable(delayed::get)).isNotNull();

        assertThat(state(channel)).isEqualTo(before);
    }

    @Test
    void stopRemovesTheKeysOfWaitersBeforeItFailsTheirCalls() throws Exception {
        LocalMember stopping = followers.get(0);
        lock(leader.channel(), "lock", HOLDER).get();
        campaign(leader.channel(), "election", HOLDER).get();
        Future<?> lock = lock(stopping.channel(), "lock", WAITER);
        Future<?> campaign = campaign(stopping.channel(), "election", WAITER);
        awaitKey("lock/2");
        awaitKey("election/2");

        var stopped = CompletableFuture.runAsync(stopping.server()::close, task -> new Thread(task).start());

        Map.of("lock/2", lock, "election/2", campaign).forEach((key, call) -> {
            Status status = Status.fromThrowable(catchThrowable(call::get));
            assertThat(status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
            assertThat(status.getDescription()).isEqualTo(EtcdError.STOPPED.text());
            assertThat(leader.has(key)).as(key).isFalse();
        });
        stopped.get();
    }

    @Test
    void cleanupSparesTheKeyOfALaterCall() throws Exception {
        Channel channel = leader.channel();
        LockResponse held = lock(channel, "lock", HOLDER).get();
        Future<?> first = lock(channel, "lock", WAITER);
        awaitKey("lock/2");
        unlock(channel, held.toBuilder().setKey(copyFromUtf8("lock/2")).build()).get();
        Future<LockResponse> second = lock(channel, "lock", WAITER);
        awaitKey("lock/2");

        first.cancel(true);
        unlock(channel, held).get();

        assertThat(second.get().getKey().toStringUtf8()).isEqualTo("lock/2");
        assertThat(leader.has("lock/2")).isTrue();
    }

    private void awaitKey(String key) {
        Eventually.await(LocalCluster.BOUND, () -> key, () -> leader.has(key));
    }

    /** Everything that the abandoned calls would change. The read of revision 2 fails after their compaction. */
    private static List<Object> state(Channel channel) {
        var maintenance = MaintenanceGrpc.newBlockingStub(channel);
        var old = RangeRequest.newBuilder().setKey(copyFromUtf8("key")).setRevision(2);
        return List.of(
                KVGrpc.newBlockingStub(channel).range(old.build()).getHeader().getRevision(),
                LeaseGrpc.newBlockingStub(channel)
                        .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
                        .getLeasesList()
                        .stream()
                        .map(LeaseStatus::getID)
                        .sorted()
                        .toList(),
                AuthGrpc.newBlockingStub(channel)
                        .roleList(AuthRoleListRequest.getDefaultInstance())
                        .getRolesList(),
                maintenance.alarm(AlarmRequest.getDefaultInstance()).getAlarmsList(),
                maintenance.status(StatusRequest.getDefaultInstance()).getDowngradeInfo(),
                TestClient.of(channel).members().stream()
                        .map(member -> List.copyOf(member.getPeerURLsList()))
                        .toList());
    }

    private static Future<?> grant(Channel channel, long lease) {
        return LeaseGrpc.newFutureStub(channel).leaseGrant(Requests.grant(lease, 600));
    }

    private static ListenableFuture<LockResponse> lock(Channel channel, String name, long lease) {
        return LockGrpc.newFutureStub(channel)
                .lock(LockRequest.newBuilder()
                        .setName(copyFromUtf8(name))
                        .setLease(lease)
                        .build());
    }

    private static Future<?> unlock(Channel channel, LockResponse held) {
        return LockGrpc.newFutureStub(channel)
                .unlock(UnlockRequest.newBuilder().setKey(held.getKey()).build());
    }

    private static ListenableFuture<CampaignResponse> campaign(Channel channel, String name, long lease) {
        return ElectionGrpc.newFutureStub(channel)
                .campaign(CampaignRequest.newBuilder()
                        .setName(copyFromUtf8(name))
                        .setLease(lease)
                        .build());
    }
}
