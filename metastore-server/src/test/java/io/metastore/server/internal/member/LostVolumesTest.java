package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.api.peer.MembersRequest;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.Requests;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Members that start without their data, with and without {@code --initial-cluster-state=auto}. */
@Tag("long")
@Timeout(180)
class LostVolumesTest extends VolumeScenario {
    private static final Map<Flag, String> UNCHECKED = Map.of(Flag.MEMBERSHIP_CHECKS, "false");

    @Test
    void twoEmptyMembersFoundNoClusterWithoutTheThird() throws Exception {
        startAll("new");
        initial.forEach(Node::kill);
        Stream.of(a, b).forEach(node -> node.wipe().launch("new"));
        Stream.of(a, b).forEach(Node::awaitFounding);
        assertThat(LocalCluster.get(a.metrics, "/health?serializable=true")).startsWith("200");
        assertThat(LocalCluster.get(a.metrics, "/health")).startsWith("503");

        c.launch("new");

        Eventually.await(
                LocalCluster.BOUND,
                () -> "a has met c",
                () -> !a.poll(MembersRequest.getDefaultInstance()).getNoData());
        assertThat(List.of(a, b, c)).noneMatch(node -> node.started.isDone());
    }

    @Test
    void firstMemberThatReturnsEmptyExitsAlthoughItWasRemoved() throws Exception {
        initial = List.of(a);
        a.launch("auto").put("old");
        b.launch("auto").put("joint");
        c.launch("auto").put("final");
        MemberRemoveRequest removal =
                MemberRemoveRequest.newBuilder().setID(a.voter().id()).build();
        Eventually.answer(LocalCluster.BOUND, () -> b.voter().cluster().memberRemove(removal));
        Eventually.await(LocalCluster.BOUND, () -> "a has left", () -> a.isMarked("removed"));
        initial = List.of(a, b, c);
        Stream.of(b, c).forEach(Node::kill);
        Stream.of(b, c).forEach(node -> node.launch("existing"));
        b.put("restarted");

        initial = List.of(a);
        a.wipe().launch("new");

        assertThatThrownBy(() -> a.started.get(60, TimeUnit.SECONDS))
                .hasMessageContaining("has belonged to the cluster");
        assertThat(a.isMarked("lost")).isTrue();
        assertThat(a.launch("new", UNCHECKED).has("old")).isFalse();
    }

    @Test
    void copyFromWhenAMemberWasAloneExitsBesideItsCluster() throws Exception {
        initial = List.of(a);
        a.launch("auto").put("old");
        a.kill();
        Path older = directory.resolve("older");
        FileTrees.copy(a.dataDir(), older);
        a.launch("auto").put("restarted");
        b.launch("auto").put("joined");
        a.wipe();
        Files.move(older, a.dataDir());

        a.launch("auto").assertRefused("an older copy of its data");

        assertThat(a.isMarked("superseded")).isTrue();
        assertThat(b.isMarked("superseded")).isFalse();
    }

    @Test
    void secondRestoreOfASnapshotWaitsForTheClusterOfTheFirst() throws Exception {
        startAll("new");
        Path snapshot = saveSnapshot();
        initial.forEach(node -> restore(snapshot, node.wipe(), "first"));
        startAll("new");
        initial = List.of(a);
        restore(snapshot, a.wipe(), "second");

        a.launch("new").awaitPlacement();
        b.put("on the first");
        assertThat(a.started).isNotDone();

        Stream.of(b, c).forEach(Node::kill);
        assertThat(a.has("on the first")).isFalse();
    }

    @Test
    void restoredMemberWaitsUntilTheOldMembersHaveStopped() throws Exception {
        startAll("new");
        Path snapshot = saveSnapshot();
        initial = List.of(a);
        restore(snapshot, a.wipe());
        a.launch("new").awaitPlacement();
        b.put("on the old cluster");
        assertThat(a.started).isNotDone();

        Stream.of(b, c).forEach(Node::kill);

        assertThat(a.has("old")).isTrue();
        a.put("restored");
    }

    @Test
    void lastCopyRefusesTheClusterThatTwoEmptyMembersFormedAndCanTakeThemBack() throws Exception {
        startAll("new");
        assertThat(a.file("history")).startsWith("committed").isEqualTo(c.file("history"));
        initial.forEach(Node::kill);
        String history = c.file("history");
        Stream.of(a, b).forEach(node -> node.wipe().launch("new", UNCHECKED));
        a.put("new");
        b.put("new");

        c.launch("new").assertOtherHistory();
        assertThat(c.file("history")).isEqualTo(history);
        assertThat(a.has("old")).isFalse();

        Stream.of(a, b).forEach(node -> node.wipe().launch("auto"));
        c.launch("auto", Map.of(Flag.FORCE_NEW_CLUSTER, "true"));
        for (Node node : initial) {
            assertThat(node.has("old")).isTrue();
            assertThat(node.has("new")).isFalse();
            assertThat(node.file("history")).isEqualTo(c.file("history")).isNotEqualTo(history);
        }
    }

    @Test
    void clusterWithoutKeysGivesWayToTheLastCopy() throws Exception {
        startAll("new");
        initial.forEach(Node::kill);
        Stream.of(a, b).forEach(node -> node.wipe().launch("new", UNCHECKED));
        a.voter();
        b.voter();

        c.launch("new");

        Eventually.await(
                LocalCluster.BOUND, () -> "both give way", () -> a.isMarked("superseded") && b.isMarked("superseded"));
        assertThat(c.started).isNotDone();
    }

    @Test
    void removedFirstMemberReturnsEmptyAndFoundsNoSecondCluster() throws Exception {
        initial = List.of(a);
        a.launch("auto").put("old");
        b.launch("auto").put("joint");
        c.launch("auto").put("final");
        MemberRemoveRequest removal =
                MemberRemoveRequest.newBuilder().setID(a.voter().id()).build();
        Eventually.answer(LocalCluster.BOUND, () -> b.voter().cluster().memberRemove(removal));
        Eventually.await(LocalCluster.BOUND, () -> "a has left", () -> a.isMarked("removed"));

        assertThat(a.wipe().launch("auto").has("old")).isTrue();
    }

    @Test
    void restoredMembersShareANewHistoryThatTheOriginalCannotEnter() throws Exception {
        startAll("new");
        Path snapshot = saveSnapshot();
        c.put("after the snapshot");
        initial.forEach(Node::kill);
        restore(snapshot, a.wipe());
        restore(snapshot, b.wipe());

        a.launch("new");
        b.launch("new");
        a.put("restored");
        c.launch("new").assertOtherHistory();

        restore(snapshot, c.wipe());
        assertThat(c.launch("new").has("restored")).isTrue();
        assertThat(c.has("after the snapshot")).isFalse();
        assertThat(c.file("history")).isEqualTo(a.file("history"));
    }

    /** Earlier releases mark a restored directory with different levels. */
    @ParameterizedTest
    @ValueSource(ints = {2, 3})
    void restoreThatIsRepeatedOnOneMemberIsRefused(int level) throws Exception {
        startAll("new");
        Path snapshot = saveSnapshot();
        initial.forEach(node -> restore(snapshot, node.wipe()));
        startAll("new");
        // After a linearizable read, both know that c has served.
        assertThat(a.has("old")).isTrue();
        assertThat(b.has("old")).isTrue();

        restore(snapshot, c.wipe());
        try (DataDirectory data = DataDirectory.open(c.dataDir())) {
            Identity.read(data).write(data, level);
        }
        c.launch("new");

        assertThatThrownBy(() -> c.started.get(60, TimeUnit.SECONDS)).hasMessageContaining("its data is gone");
    }

    @Test
    void onlyInitialMemberRejoinsThroughMembersThatWereAddedLater() throws Exception {
        initial = List.of(a);
        b.launch("auto");
        Eventually.await(
                LocalCluster.BOUND,
                () -> "b is alive",
                () -> LocalCluster.get(b.metrics, "/livez").startsWith("200"));
        assertThat(LocalCluster.get(b.metrics, "/readyz")).startsWith("503 waiting to found or join");
        c.launch("auto");
        a.launch("auto").put("old");
        b.voter();
        c.voter();
        // The first write follows the joint configuration, and the second the final one.
        a.put("joint");
        a.put("final");
        assertThat(leadersRefusalOf(b.name, b.peerUrl)).contains("is still running");
        assertThat(leadersRefusalOf(b.name, "http://127.0.0.1:1")).contains("but not both");
        long lost = a.voter().id();

        a.wipe().launch("auto");
        assertThat(a.has("old")).isTrue();
        assertThat(a.voter().id()).isNotEqualTo(lost);
    }

    @Test
    void replacementBesideADeadLearnerIsReadyOnlyAsAVoter() throws Exception {
        startAll("auto");
        a.voter().cluster().memberAdd(Requests.addMember(new Node("d").peerUrl, true));

        c.wipe().launch("auto");
        Eventually.await(
                LocalCluster.BOUND,
                () -> "c is ready",
                () -> LocalCluster.get(c.metrics, "/readyz").startsWith("200"));
        a.kill();

        c.put("with b alone");
        assertThat(b.has("with b alone")).isTrue();
    }

    @Test
    void soleFounderThatMeetsItsFormerPeersSetsItsFilesAsideAndRejoins() throws Exception {
        initial = List.of(a);
        a.launch("auto").put("old");
        b.launch("auto").put("joint");
        c.launch("auto").put("final");
        assertThat(b.has("final")).isTrue();
        Stream.of(b, c).forEach(Node::kill);
        a.wipe().launch("auto").put("new");

        b.launch("auto");
        c.launch("auto").put("meanwhile");
        assertThatThrownBy(() -> a.server.whenTerminated().get(60, TimeUnit.SECONDS))
                .isInstanceOf(ExecutionException.class);
        assertThat(a.isMarked("lost")).isTrue();

        assertThat(a.launch("auto").has("old")).isTrue();
        assertThat(a.has("new")).isFalse();
        assertThat(a.dataDir().resolve("member.old-1/raft/log")).isNotEmptyDirectory();
    }

    @Test
    void keyIsStoredWithoutAPeerAndNoForceKeepsIt() throws Exception {
        initial = List.of(a);
        startAll("new");
        String first = a.file("cluster-key");
        a.kill();
        a.launch("new", FORCE).put("forced");
        assertThat(a.file("cluster-key")).isNotEqualTo(first);

        a.kill();
        Files.delete(a.dataDir().resolve("member/forced"));
        FileTrees.delete(a.dataDir().resolve("member/raft/log"));
        a.launch("new", FORCE).assertRefused("log");

        assertThat(a.isMarked("cluster-key")).as("after an unfinished force").isFalse();
    }

    private String leadersRefusalOf(String name, String peerUrl) throws Exception {
        return Eventually.answer(LocalCluster.BOUND, () -> {
            for (Node node : List.of(a, b, c)) {
                String refusal = node.refusalOf(name, peerUrl);
                if (!refusal.startsWith("the leader ")) {
                    return refusal;
                }
            }
            throw new AssertionError("no leader");
        });
    }

    @Test
    void clusterThatHasNotOptedInTakesOnlyMembersThatAnOperatorAdded() throws Exception {
        secret = SECRET;
        initial = List.of(a);
        startAll("new");
        assertThat(a.refusalOf(b.name, b.peerUrl)).contains("must use --initial-cluster-state=auto too");

        b.launch("auto");
        a.voter().cluster().memberAdd(Requests.addMember(b.peerUrl, false));
        assertThat(b.has("old")).isTrue();
    }
}
