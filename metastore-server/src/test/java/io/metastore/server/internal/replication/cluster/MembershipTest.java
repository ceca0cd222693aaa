package io.metastore.server.internal.replication.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.Member;
import io.metastore.api.rpc.MemberAddRequest;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.api.rpc.MemberPromoteRequest;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.api.rpc.MemberRemoveResponse;
import io.metastore.api.rpc.MemberUpdateRequest;
import io.metastore.api.rpc.MoveLeaderRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.SnapshotRequest;
import io.metastore.server.MemberControl;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.replication.cluster.LocalCluster.LocalMember;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests adding, promoting and removing members, and restarts after data loss. */
@Timeout(90)
@Tag("long")
class MembershipTest {

    @TempDir
    Path directory;

    private LocalCluster cluster;

    @AfterEach
    void close() {
        if (cluster != null) {
            cluster.close();
        }
    }

    /** A member reports its fatal error on a thread of its own, possibly after it has closed. */
    private void closeIgnoringFailures() {
        cluster.stopAll();
        cluster = null;
    }

    private void start(int size) throws Exception {
        cluster = new LocalCluster(directory, size, Map.of(Flag.STRICT_RECONFIG_CHECK, "false"));
    }

    /** Adds a voter without starting it. */
    private Member add(LocalMember via, String name) {
        return add(via, name, false);
    }

    private Member addLearner(LocalMember via, String name) {
        return add(via, name, true);
    }

    private Member add(LocalMember via, String name, boolean learner) {
        return via.cluster()
                .memberAdd(Requests.addMember(cluster.newPeerUrl(name), learner))
                .getMember();
    }

    /** Removes a member and returns the remaining ones. */
    private static List<Member> remove(LocalMember via, long id) {
        return via.cluster()
                .memberRemove(MemberRemoveRequest.newBuilder().setID(id).build())
                .getMembersList();
    }

    private static boolean promote(LocalMember member, long id) {
        return member.cluster()
                        .memberPromote(
                                MemberPromoteRequest.newBuilder().setID(id).build())
                        .getMembersCount()
                == 2;
    }

    private static void transferLeadership(LocalMember from, LocalMember to) {
        var unused = MaintenanceGrpc.newBlockingStub(from.channel())
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .moveLeader(MoveLeaderRequest.newBuilder().setTargetID(to.id()).build());
    }

    @Test
    void whileAMemberIsDownOnlyItsOwnRemovalIsAllowed() throws Exception {
        cluster = new LocalCluster(directory, 3, Map.of());
        LocalMember offline = cluster.awaitFollower();
        long offlineId = offline.id();
        cluster.stop(offline);
        LocalMember leader = cluster.awaitLeader();
        long neededId = cluster.awaitFollower().id();

        // Keep trying beyond the period in which every new connection counts as unhealthy.
        boolean allowed = Eventually.holds(
                Duration.ofSeconds(6), () -> remove(leader, neededId).size() < 3);

        assertThat(allowed).isFalse();
        assertThatThrownBy(() -> remove(leader, neededId)).hasMessageContaining(EtcdError.UNHEALTHY.text());
        assertThatThrownBy(() -> add(leader, "m4")).hasMessageContaining(EtcdError.UNHEALTHY.text());
        assertThat(remove(leader, offlineId)).hasSize(2);
    }

    @Test
    void aMemberIsAddedAsALearnerAndPromoted() throws Exception {
        start(1);
        LocalMember first = cluster.awaitLeader();
        first.put("before");
        Member added = addLearner(first, "m2");
        first.put("while it is away");
        assertThatThrownBy(() -> promote(first, added.getID()))
                .hasMessageContaining(EtcdError.LEARNER_NOT_READY.text());

        LocalMember learner = cluster.join("m2");

        assertThat(learner.status().getIsLearner()).isTrue();
        Eventually.await(LocalCluster.BOUND, () -> "the learner catches up", () -> learner.hasLocally("before"));
        assertThatThrownBy(() -> learner.has("before"))
                .hasMessageContaining(EtcdError.NOT_SUPPORTED_FOR_LEARNER.text());
        RangeRequest serializable = Requests.get("before", true);
        KVGrpc.KVBlockingStub keys = KVGrpc.newBlockingStub(learner.channel());
        assertThatThrownBy(() -> keys.rangeStream(serializable).next())
                .hasMessageContaining(EtcdError.NOT_SUPPORTED_FOR_LEARNER.text());
        HealthGrpc.HealthBlockingStub health = HealthGrpc.newBlockingStub(learner.channel());
        assertThatThrownBy(() -> health.check(HealthCheckRequest.getDefaultInstance()))
                .hasMessageContaining(EtcdError.NOT_SUPPORTED_FOR_LEARNER.text());
        assertThat(MaintenanceGrpc.newBlockingStub(learner.channel())
                        .withDeadlineAfter(20, TimeUnit.SECONDS)
                        .snapshot(SnapshotRequest.getDefaultInstance())
                        .next()
                        .getVersion())
                .as("version of the learner's snapshot")
                .isEqualTo("3.7.0");
        assertThat(learner.get("/readyz/non_learner"))
                .startsWith("503 [-]non_learner failed: not supported for learner\n");
        assertThatThrownBy(() -> transferLeadership(first, learner))
                .hasMessageContaining(EtcdError.BAD_LEADER_TRANSFEREE.text());
        Eventually.answer(LocalCluster.BOUND, () -> promote(first, added.getID()));
        Eventually.await(LocalCluster.BOUND, () -> "the promoted member serves reads", () -> learner.has("before"));
        learner.put("by the new voter");
        // The promoted learner can become the leader.
        transferLeadership(first, learner);
        assertThat(cluster.awaitLeader()).isEqualTo(learner);
        assertThatThrownBy(() -> promote(first, added.getID()))
                .hasMessageContaining(EtcdError.MEMBER_NOT_LEARNER.text());
    }

    @Test
    void learnerThatCaughtUpSinceTheLastHeartbeatIsPromoted() throws Exception {
        cluster =
                new LocalCluster(directory, 1, Map.of(Flag.HEARTBEAT_INTERVAL, "1000", Flag.ELECTION_TIMEOUT, "5000"));
        LocalMember leader = cluster.awaitLeader();
        long added = addLearner(leader, "m2").getID();
        LocalMember learner = cluster.join("m2");
        List.of("a", "b", "c", "last").forEach(leader::put);
        Eventually.await(LocalCluster.BOUND, () -> "the learner catches up", () -> learner.hasLocally("last"));

        assertThat(promote(leader, added)).isTrue();
    }

    /** Only the leader knows a learner's progress. */
    @Test
    void learnerCanBePromotedThroughAFollower() throws Exception {
        start(2);
        LocalMember follower = cluster.awaitFollower();
        long added = addLearner(follower, "m3").getID();
        assertThatThrownBy(() -> promote(follower, added)).hasMessageContaining(EtcdError.LEARNER_NOT_READY.text());
        LocalMember learner = cluster.join("m3");

        Eventually.answer(LocalCluster.BOUND, () -> promote(follower, added));

        Eventually.await(
                LocalCluster.BOUND,
                () -> "the learner becomes a voter",
                () -> !learner.status().getIsLearner());
    }

    @Test
    void restartedLearnerCatchesUp() throws Exception {
        start(2);
        LocalMember leader = cluster.awaitLeader();
        addLearner(leader, "m3");
        cluster.stop(cluster.join("m3"));
        leader.put("while it is away");

        assertThat(cluster.join("m3").hasLocally("while it is away")).isTrue();
    }

    @Test
    void learnerPromotesItselfIfConfigured() throws Exception {
        start(1);
        LocalMember first = cluster.awaitLeader();
        first.put("before");
        addLearner(first, "m2");

        LocalMember learner = cluster.join("m2", Map.of(Flag.PROMOTE_WHEN_READY, "true"));

        Eventually.await(
                LocalCluster.BOUND,
                () -> "the learner becomes a voter",
                () -> !learner.status().getIsLearner());
        Eventually.await(LocalCluster.BOUND, () -> "the member serves reads", () -> learner.has("before"));
        learner.put("by the new voter");
    }

    @Test
    void memberUpdateRejectsInvalidUrls() throws Exception {
        start(1);
        LocalMember first = cluster.awaitLeader();
        MemberUpdateRequest nowhere = Requests.updateMember(first.id(), "no url");

        assertThatThrownBy(() -> first.cluster().memberUpdate(nowhere))
                .hasMessageContaining(EtcdError.MEMBER_BAD_URLS.text());
        assertThatThrownBy(() -> first.cluster()
                        .memberUpdate(nowhere.toBuilder().setID(9).build()))
                .hasMessageContaining(EtcdError.MEMBER_NOT_FOUND.text());
        first.put("still there");
    }

    /** Peers must dial the URL in the member list, or the leader could commit nothing more. */
    @Test
    void aMemberThatMovesIsReachedAtItsNewAddress() throws Exception {
        cluster = new LocalCluster(
                directory, 2, Map.of(Flag.STORAGE_ENGINE, "rocksdb", Flag.STRICT_RECONFIG_CHECK, "false"));
        LocalMember survivor = cluster.awaitLeader();
        LocalMember moves = cluster.awaitFollower();
        long id = moves.id();
        survivor.cluster().memberUpdate(Requests.updateMember(id, cluster.newPeerUrl(moves.name())));
        cluster.stop(moves);

        LocalMember moved = cluster.join(moves.name());

        assertThat(moved.id()).isEqualTo(id);
        if (cluster.awaitLeader() == moved) {
            transferLeadership(moved, survivor);
        }
        survivor.put("after");
    }

    @Test
    void memberAddAcceptsAnyHostName() throws Exception {
        start(1);

        assertThat(cluster.awaitLeader()
                        .cluster()
                        .memberAdd(MemberAddRequest.newBuilder()
                                .addPeerURLs("http://my_host:1")
                                .addPeerURLs(" http://a:1")
                                .setIsLearner(true)
                                .build())
                        .getMember()
                        .getPeerURLsList())
                .containsExactly("http://a:1", "http://my_host:1");
    }

    /** The limits differ during a rolling restart that raises them. */
    @Test
    void memberReplicatesEntriesAboveItsOwnRequestLimit() throws Exception {
        cluster = new LocalCluster(directory, 1, Map.of(Flag.MAX_REQUEST_BYTES, "16000000"));
        LocalMember first = cluster.awaitLeader();
        add(first, "m2");
        LocalMember second = cluster.join("m2", Map.of(Flag.MAX_REQUEST_BYTES, "1572864"));

        TestClient.of(first.channel()).within(20).put("large", new byte[12 << 20]);

        second.put("after");
    }

    /** As after {@code member add}, when the operator sets only the initial cluster and a name. */
    @Test
    void memberJoinsWithThePeerUrlFromTheMemberList() throws Exception {
        start(1);
        LocalMember first = cluster.awaitLeader();
        addLearner(first, "m2");

        LocalMember learner = cluster.join("m2", Map.of(Flag.INITIAL_ADVERTISE_PEER_URLS, "http://localhost:2380"));

        assertThat(learner.status().getIsLearner()).isTrue();
    }

    /**
     * Peers rely on the lost data: with one of them, the member could elect a leader that lacks acknowledged writes.
     */
    @Test
    void memberThatLostItsDataCannotRejoinWithItsId() throws Exception {
        start(3);
        LocalMember gone = cluster.awaitFollower();
        cluster.stop(gone);
        Files.move(directory.resolve(gone.name()), directory.resolve("lost"));

        assertThatThrownBy(() -> cluster.join(gone.name()))
                .cause()
                .hasMessageContaining("has already been bootstrapped: its data is gone");
    }

    /** For example, the disk with the Raft files was not mounted. */
    @Test
    void memberKeepsItsIdentityWhenItsRaftFilesReappear() throws Exception {
        cluster = new LocalCluster(directory, 3, Map.of(Flag.STORAGE_ENGINE, "rocksdb"));
        LocalMember member = cluster.awaitFollower();
        cluster.stop(member);
        Path raft = directory.resolve(member.name()).resolve("member/raft");
        Path elsewhere = directory.resolve("elsewhere");
        Files.move(raft, elsewhere);
        assertThatThrownBy(() -> cluster.join(member.name())).cause().hasMessageContaining("raft log is missing");

        Files.move(raft, directory.resolve("empty"));
        Files.move(elsewhere, raft);

        cluster.join(member.name()).put("by a member that the others have known all along");
    }

    /** The member's flags still describe a single-member cluster, so it contacts no peer and becomes leader at once. */
    @Test
    void soleInitialMemberThatLostItsDataCannotRejoin() throws Exception {
        start(1);
        LocalMember initial = cluster.awaitLeader();
        add(initial, "m2");
        LocalMember other = cluster.join("m2");
        other.put("so it knows that the founder has served");
        cluster.stop(initial);
        Files.move(directory.resolve("m1"), directory.resolve("lost"));
        String alone = "m1=" + initial.peerUrl();
        Map<Flag, String> originalFlags = Map.of(Flag.INITIAL_CLUSTER, alone, Flag.INITIAL_CLUSTER_STATE, "new");

        // The member fails either during startup or just after it.
        assertThatThrownBy(() -> cluster.join("m1", originalFlags)
                        .server()
                        .whenTerminated()
                        .get(30, TimeUnit.SECONDS))
                .cause()
                .hasMessageContaining("its data is gone");

        // The other member stops too if it meets the history that the empty one has begun.
        List.copyOf(cluster.members()).forEach(cluster::stop);
        assertThatThrownBy(() -> cluster.join("m1", originalFlags))
                .as("data written since the loss does not allow a rejoin")
                .cause()
                .hasMessageContaining("its data is gone");
        closeIgnoringFailures();
    }

    @Test
    void soleInitialMemberThatLostItsDataStopsEvenIfItHasBegunAnotherHistory() throws Exception {
        start(1);
        LocalMember initial = cluster.awaitLeader();
        add(initial, "m2");
        LocalMember other = cluster.join("m2");
        other.put("so it knows that the founder has served");
        MemberControl links = new MemberControl(other.server());
        links.blockPeers(Set.of(URI.create(initial.peerUrl())));
        cluster.stop(initial);
        Files.move(directory.resolve("m1"), directory.resolve("lost"));
        LocalMember empty = cluster.join(
                "m1", Map.of(Flag.INITIAL_CLUSTER, "m1=" + initial.peerUrl(), Flag.INITIAL_CLUSTER_STATE, "new"));
        empty.put("in another history");

        links.blockPeers(Set.of());

        assertThatThrownBy(() -> empty.server().whenTerminated().get(30, TimeUnit.SECONDS))
                .cause()
                .hasMessageContaining("its data is gone");
        closeIgnoringFailures();
    }

    /** The member's state is empty after the restart, so only its log shows that it has peers. */
    @Test
    void soleInitialMemberRejoinsMembersAddedLater() throws Exception {
        start(1);
        LocalMember initial = cluster.awaitLeader();
        add(initial, "m2");
        cluster.join("m2").put("so it knows that the founder has served");
        cluster.stop(initial);

        cluster.join("m1").put("after");
    }

    @Test
    void aMemberThatIsRemovedStops() throws Exception {
        start(3);
        LocalMember leader = cluster.awaitLeader();
        LocalMember gone = cluster.awaitFollower();
        long id = gone.id();

        assertThat(remove(leader, id)).hasSize(2).noneMatch(member -> member.getID() == id);

        gone.server().whenTerminated().get(20, TimeUnit.SECONDS);
        leader.put("after");
        assertThatThrownBy(() -> remove(leader, id)).hasMessageContaining(EtcdError.MEMBER_NOT_FOUND.text());
        assertThat(leader.cluster()
                        .memberList(MemberListRequest.newBuilder()
                                .setLinearizable(true)
                                .build())
                        .getMembersCount())
                .isEqualTo(2);
    }

    /** The leader stops replicating to the member once the removal is committed, so it must be notified. */
    @Test
    void memberRespondsToItsOwnRemoval() throws Exception {
        start(3);
        LocalMember gone = cluster.awaitFollower();
        long id = gone.id();

        assertThat(remove(gone, id)).hasSize(2);

        gone.server().whenTerminated().get(20, TimeUnit.SECONDS);
        cluster.stop(gone);
        cluster.awaitLeader().put("after");
    }

    @Test
    void leaderContinuesAloneAfterItsOnlyPeerIsRemoved() throws Exception {
        start(2);
        removeFrom(cluster.awaitLeader(), cluster.awaitFollower());
    }

    @Test
    void followerContinuesAloneAfterItsOnlyPeerIsRemoved() throws Exception {
        start(2);
        removeFrom(cluster.awaitFollower(), cluster.awaitLeader());
    }

    private static void removeFrom(LocalMember left, LocalMember gone) throws Exception {
        remove(left, gone.id());
        gone.server().whenTerminated().get(20, TimeUnit.SECONDS);

        left.put("after");
        assertThat(left.has("after")).isTrue();
    }

    /** As the stop hooks of three pods do. Even without the strict check, one member must remain. */
    @Test
    void membersThatRemoveThemselvesAtOnceLeaveOneThatServes() throws Exception {
        start(3);
        Map<LocalMember, Future<MemberRemoveResponse>> removals = new HashMap<>();
        Map<LocalMember, Long> ids = new HashMap<>();
        cluster.members().forEach(member -> ids.put(member, member.id()));
        ids.forEach((member, id) -> removals.put(
                member,
                ClusterGrpc.newFutureStub(member.channel())
                        .memberRemove(MemberRemoveRequest.newBuilder().setID(id).build())));

        List<LocalMember> refused = new ArrayList<>();
        for (var removal : removals.entrySet()) {
            try {
                removal.getValue().get(30, TimeUnit.SECONDS);
            } catch (ExecutionException failure) {
                assertThat(failure).hasMessageContaining(EtcdError.MEMBER_NOT_ENOUGH_STARTED.text());
                refused.add(removal.getKey());
            }
        }

        assertThat(refused).hasSize(1);
        for (LocalMember member : ids.keySet()) {
            if (!refused.contains(member)) {
                member.server().whenTerminated().get(20, TimeUnit.SECONDS);
            }
        }
        List.copyOf(cluster.members()).forEach(cluster::stop);
        cluster.join(refused.get(0).name()).put("after");
    }

    /** This holds even if the other reconfiguration checks are off. */
    @Test
    void onlyMemberWithTheDataIsNotRemovedUntilAnotherCatchesUp() throws Exception {
        start(1);
        LocalMember only = cluster.awaitLeader();
        add(only, "m2");

        assertThatThrownBy(() -> remove(only, only.id()))
                .hasMessageContaining(EtcdError.MEMBER_NOT_ENOUGH_STARTED.text());

        only.put("after");
    }

    @Test
    void changesThatCouldCostTheQuorumAreRefused() throws Exception {
        cluster = new LocalCluster(directory, 1, Map.of());
        LocalMember only = cluster.awaitLeader();
        assertThatThrownBy(() -> only.cluster().memberAdd(MemberAddRequest.getDefaultInstance()))
                .hasMessageContaining(EtcdError.MEMBER_BAD_URLS.text());
        assertThatThrownBy(() -> remove(only, only.id()))
                .hasMessageContaining(EtcdError.MEMBER_NOT_ENOUGH_STARTED.text());
        add(only, "m2");
        assertThatThrownBy(() -> add(only, "m3")).hasMessageContaining(EtcdError.MEMBER_NOT_ENOUGH_STARTED.text());
        assertThatThrownBy(() -> remove(only, 9)).hasMessageContaining(EtcdError.MEMBER_NOT_ENOUGH_STARTED.text());
        only.put("still writes: the other has no vote before it is there");
    }
}
