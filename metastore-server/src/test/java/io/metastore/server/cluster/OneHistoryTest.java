package io.metastore.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.config.Flag;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Operator actions that could mix two histories, or leave two clusters writable. */
@Tag("member")
@Timeout(180)
class OneHistoryTest extends VolumeScenario {
    private static final Map<Flag, String> FORCE = Map.of(Flag.FORCE_NEW_CLUSTER, "true");

    @Test
    void newClusterAtAReusedAddressIgnoresTheClusterThatCallsIt() throws Exception {
        startAll("auto");
        c.kill();
        Node x = new Node("x");
        Node y = new Node("y");
        x.peerUrl = c.peerUrl;
        initial = List.of(x, y);

        startAll("auto");
        x.put("new");

        assertThat(y.has("new")).isTrue();
        assertThat(a.has("new")).isFalse();
    }

    @Test
    void removedMembersStayOutWhileTheSurvivorIsDownUnlessForced() throws Exception {
        startAll("auto");
        initial.forEach(Node::kill);
        b.launch("auto", FORCE).put("forced");
        for (Node node : List.of(a, c)) {
            node.launch("auto").assertRefused("permanently removed");
        }
        b.kill();

        Stream.of(a, c).forEach(node -> node.launch("auto"));
        Stream.of(a, c).forEach(node -> node.assertRefused("permanently removed"));

        assertThat(a.launch("auto", FORCE).has("old")).isTrue();
        assertThat(a.isMarked("removed")).isFalse();
    }

    @Test
    void leftoverForceFlagEvictsNobodyEvenIfAllMembersRestart() throws Exception {
        startAll("auto");
        Stream.of(a, c).forEach(Node::wipe);
        b.kill();
        b.launch("auto", FORCE).voter();
        a.launch("auto").put("joint");
        c.launch("auto").put("final");
        Eventually.await(LocalCluster.BOUND, () -> "c is ready", () -> LocalCluster.get(c.metrics, "/readyz")
                .startsWith("200"));
        b.kill();
        a.put("without b");
        Stream.of(a, c).forEach(Node::kill);

        b.launch("auto", FORCE);
        Eventually.await(LocalCluster.BOUND, () -> "b runs Raft", () -> LocalCluster.get(b.metrics, "/livez")
                .startsWith("200"));
        Stream.of(a, c).forEach(node -> node.launch("auto"));

        for (Node node : initial) {
            assertThat(node.has("without b")).isTrue();
        }
    }

    @Test
    void forceIsRefusedBesideALeaderButWorksOnACopy() throws Exception {
        startAll("auto");
        c.kill();
        a.put("without c");
        Node copy = new Node("copy");
        FileTrees.copy(c.dataDir(), copy.dataDir());

        c.launch("auto", FORCE).assertRefused("the other members have a leader");
        copy.launch("auto", FORCE).put("in the copy");

        assertThat(copy.has("old")).isTrue();
        copy.kill(); // one JVM cannot run the same member twice
        assertThat(c.launch("auto").has("without c")).isTrue();
        assertThat(a.has("in the copy")).isFalse();
    }

    @Test
    void retainedVolumesYieldToTheRestoredClusterAndStayOut() throws Exception {
        startAll("auto");
        Path snapshot = saveSnapshot();
        initial.forEach(Node::kill);
        initial = List.of(a);
        restore(snapshot, a.wipe(), "restored");
        a.launch("auto").put("restored");

        initial = List.of(a, b, c);
        Stream.of(b, c).forEach(node -> node.launch("auto"));
        Eventually.await(
                LocalCluster.BOUND, () -> "one yields", () -> b.isMarked("superseded") || c.isMarked("superseded"));
        assertThat(a.has("restored")).isTrue();

        initial.forEach(Node::kill);
        (b.isMarked("superseded") ? b : c).launch("auto").assertOtherHistory();
    }

    @Test
    void memberWithWritesThatTheLeaderLacksStaysOutAndCanBeForced() throws Exception {
        startAll("new");
        b.kill();
        Path older = directory.resolve("older");
        FileTrees.copy(b.dataDir(), older);
        b.launch("new").put("joined");
        c.kill();
        for (int i = 0; i < 10; i++) {
            a.put("only on a and b");
        }
        b.wipe();
        a.server.close();
        Files.move(older, b.dataDir());
        b.launch("new");
        c.launch("new").put("later");

        // With its longer log, a could also win an election. Then b and c would stay out instead.
        a.launch("new", Map.of(Flag.ELECTION_TIMEOUT, "50000"));
        Eventually.await(LocalCluster.BOUND, () -> "a stays out", () -> a.isMarked("superseded"));
        initial.forEach(Node::kill);
        a.launch("new").assertOtherHistory();

        assertThat(a.launch("new", FORCE).has("only on a and b")).isTrue();
        assertThat(a.has("later")).isFalse();
    }
}
