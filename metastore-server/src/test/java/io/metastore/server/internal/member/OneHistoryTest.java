package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.raft.RaftConfig;
import io.metastore.raft.SoleVoter;
import io.metastore.server.MemberControl;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.base.metrics.RequestMetrics;
import io.metastore.server.internal.base.metrics.slowlog.SlowApplies;
import io.metastore.server.internal.replication.Applier;
import io.metastore.server.internal.replication.OfflinePeers;
import io.metastore.server.internal.replication.OwnProposals;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.internal.replication.cluster.LocalCluster.LocalMember;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.Requests;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandCodec;
import io.metastore.storage.state.StateMachine;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Operator actions that could mix two histories, or leave two clusters writable. */
@Tag("long")
@Timeout(180)
class OneHistoryTest extends VolumeScenario {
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

    @ParameterizedTest
    @ValueSource(strings = {"auto", "new"})
    void formerMembersStayOutWhileTheSurvivorIsDownUnlessForced(String state) throws Exception {
        startAll(state);
        initial.forEach(Node::kill);
        b.launch(state, FORCE).put("forced");
        for (Node node : List.of(a, c)) {
            node.launch(state).assertOtherHistory();
            assertThat(node.isMarked("removed")).isFalse();
        }
        b.put("still writable");

        b.kill();
        Stream.of(a, c).forEach(node -> node.launch(state));

        Stream.of(a, c).forEach(Node::assertOtherHistory);
        assertThat(a.launch(state, FORCE).has("old")).isTrue();
        assertThat(a.isMarked("superseded")).isFalse();
    }

    @Test
    void forcedMemberKeepsItsIdAndDataAndTakesNewMembers() throws Exception {
        Map<Flag, String> rocks = Map.of(Flag.STORAGE_ENGINE, "rocksdb");
        Map<Flag, String> force = Map.of(Flag.STORAGE_ENGINE, "rocksdb", Flag.FORCE_NEW_CLUSTER, "true");
        initial.forEach(node -> node.launch("new", rocks));
        for (Node node : initial) {
            node.put(node.name);
        }
        long id = c.voter().id();
        initial.forEach(Node::kill);

        List<String> keys = new ArrayList<>(List.of("a", "b", "c"));
        for (Map<Flag, String> flags : List.of(force, rocks)) {
            assertThat(c.launch("new", flags).members())
                    .extracting(member -> member.getID())
                    .containsExactly(id);
            keys.add("later" + keys.size());
            c.put(keys.getLast());
            assertThat(c.voter().client().range("a", "z").getCount()).isEqualTo(keys.size());
            c.kill();
        }

        Node added = new Node("added");
        c.launch("new", rocks).voter().cluster().memberAdd(Requests.addMember(added.peerUrl, false));
        initial = List.of(c, added);
        added.launch("existing", rocks).put("last");
        assertThat(added.voter().client().range("a", "z").getCount()).isEqualTo(keys.size() + 1);
        assertThat(added.members()).hasSize(2);
    }

    @Test
    void forceWithoutDataStartsNormally() throws Exception {
        initial = List.of(a);
        a.launch("new", FORCE).put("a");
        assertThat(a.members()).hasSize(1);
    }

    /** Without auto, only the calls of the other members tell the survivor of them. */
    @ParameterizedTest
    @ValueSource(strings = {"auto", "new"})
    void abandonedSurvivorStaysOutOfTheClusterThatWentOn(String state) throws Exception {
        startAll(state);
        initial.forEach(Node::kill);
        a.launch(state, FORCE).put("abandoned");
        a.kill();
        Stream.of(b, c).forEach(node -> node.launch(state));
        b.put("acknowledged");
        c.put("on both");

        a.launch(state).assertOtherHistory();

        b.put("later");
        assertThat(c.has("acknowledged")).isTrue();
        assertThat(a.isMarked("superseded")).isTrue();
    }

    /** Neither cluster lists a member of the other, so only the survivor's former members lead it there. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void survivorFindsTheOldClusterThatHasRemovedIt(boolean survivorServes) throws Exception {
        startAll("new");
        long id = a.voter().id();
        a.kill();
        Eventually.answer(
                LocalCluster.BOUND,
                () -> b.voter()
                        .cluster()
                        .memberRemove(MemberRemoveRequest.newBuilder().setID(id).build()));
        c.put("without a");
        Stream.of(b, c).forEach(Node::kill);
        a.launch("new", FORCE).put("forced");
        a.server.close();

        if (survivorServes) {
            a.launch("new").voter();
            Stream.of(b, c).forEach(node -> node.launch("new"));
            Eventually.await(
                    LocalCluster.BOUND,
                    () -> "the old cluster exits or refuses writes",
                    () -> Stream.of(b, c).anyMatch(node -> node.isMarked("superseded") || hasAlarm(node)));
        } else {
            Stream.of(b, c).forEach(node -> node.launch("new"));
            b.put("served");
            a.launch("new").assertOtherHistory();
            c.put("still writable");
        }
    }

    private static boolean hasAlarm(Node node) {
        try {
            return node.started.isDone() && node.voter().status().getErrorsCount() > 0;
        } catch (Exception exited) {
            return false;
        }
    }

    @Test
    void clustersThatHaveBothServedRefuseWritesUntilTheOperatorChooses() throws Exception {
        startAll("new");
        a.kill();
        Stream.of(b, c).forEach(node -> new MemberControl(node.server).blockPeers(Set.of(URI.create(a.peerUrl))));
        // Without them, the survivor's check of the force finds nobody.
        Files.delete(a.dataDir().resolve("member/peers"));
        List<Node> all = initial;
        initial = List.of(a);
        a.launch("new", FORCE).put("on a");
        initial = all;
        b.put("on b and c");

        Stream.of(b, c).forEach(node -> new MemberControl(node.server).blockPeers(Set.of()));

        for (Node node : initial) {
            LocalMember member = node.voter();
            Eventually.await(
                    LocalCluster.BOUND,
                    () -> node.name + " has the alarm",
                    () -> !member.status().getErrorsList().isEmpty());
            assertThatThrownBy(() -> member.put("refused")).hasMessageContaining(EtcdError.CORRUPT.text());
            assertThat(node.has("on a")).isEqualTo(node == a);
            assertThat(node.isMarked("superseded")).isFalse();
        }

        a.kill();
        LocalMember kept = b.voter();
        // A comparison that began before the stop can raise the alarm once more.
        Eventually.answer(LocalCluster.BOUND, () -> {
            MaintenanceGrpc.newBlockingStub(kept.channel())
                    .alarm(Requests.alarm(AlarmRequest.AlarmAction.DEACTIVATE, AlarmType.CORRUPT, 0));
            kept.put("chosen");
            return true;
        });
        assertThat(c.has("on b and c")).isTrue();
    }

    /** Release 3f7b0b58 commits the removal of all members if they request it at once. */
    @Test
    void forceRecoversADirectoryWithoutMembers() throws Exception {
        Map<Flag, String> wal = Map.of(Flag.WAL_DIR, directory.resolve("wal").toString());
        initial.forEach(node -> node.launch("new", wal));
        a.put("old");
        long id = a.voter().id();
        List<Command> removals = a.members().stream()
                .<Command>map(member -> new Command.RemoveMember(member.getID()))
                .toList();
        initial.forEach(Node::kill);
        append(a, id, removals);
        Map<Flag, String> force = new HashMap<>(wal);
        force.putAll(FORCE);

        // With the memory engine, only the replay of the log shows the removal.
        a.launch("new", force).assertRefused("permanently removed");
        a.kill();
        a.launch("new", force).put("forced");

        a.kill();
        assertThat(a.launch("auto", wal).has("old")).isTrue();
        assertThat(a.voter().id()).isNotEqualTo(id);
        assertThat(b.wipe().launch("auto").has("forced")).isTrue();
    }

    private static void append(Node stopped, long id, List<Command> commands) throws Exception {
        RaftConfig config =
                RaftConfig.of("any", id, List.of(), stopped.dataDir().resolve("member/raft"), new OfflinePeers());
        try (MemoryEngine engine = new MemoryEngine();
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
            Applier empty = new Applier(
                    state,
                    new OwnProposals(id, 0),
                    new SlowApplies(LocalCluster.BOUND),
                    new RequestMetrics(new Metrics()),
                    0);
            SoleVoter.force(config, empty, ByteBuffer.wrap(CommandCodec.encode(id, 0, commands)));
        }
    }

    @Test
    void refusedForceIsNotRepeatedWhileTheOthersRestart() throws Exception {
        startAll("auto");
        c.kill();
        a.put("acknowledged");
        b.kill(); // a member without a leader counts too

        c.launch("auto", FORCE).assertRefused("other members are running [a]");
        a.kill();
        c.launch("auto", FORCE);
        Eventually.await(
                LocalCluster.BOUND,
                () -> "c runs Raft",
                () -> LocalCluster.get(c.metrics, "/livez").startsWith("200"));
        Stream.of(a, b).forEach(node -> node.launch("auto"));

        assertThat(c.has("acknowledged")).isTrue();
        assertThat(c.members()).hasSize(3);
    }

    @Test
    void refusedForceIsNotRepeatedAtANewAddress() throws Exception {
        startAll("new");
        c.kill();
        c.launch("new", FORCE).assertRefused("other members are running");
        Stream.of(a, b).forEach(Node::kill);

        c.peerUrl = new Node("c").peerUrl;

        c.launch("new", FORCE).awaitPlacement();
        assertThat(Eventually.holds(Duration.ofSeconds(3), c.started::isDone)).isFalse();
    }

    @Test
    void forceWithDefaultUrlsIsNotTakenForThatOfACopy() throws Exception {
        startAll("new");
        c.kill();

        c.launch(
                        "new",
                        Map.of(
                                Flag.FORCE_NEW_CLUSTER,
                                "true",
                                Flag.INITIAL_ADVERTISE_PEER_URLS,
                                "http://localhost:2380",
                                Flag.LISTEN_PEER_URLS,
                                new Node("c").peerUrl))
                .assertRefused("other members are running");
    }

    @Test
    void leftoverForceFlagEvictsNobodyEvenIfAllMembersRestart() throws Exception {
        startAll("auto");
        Stream.of(a, c).forEach(Node::wipe);
        b.kill();
        b.launch("auto", FORCE).voter();
        a.launch("auto").put("joint");
        c.launch("auto").put("final");
        Eventually.await(
                LocalCluster.BOUND,
                () -> "c is ready",
                () -> LocalCluster.get(c.metrics, "/readyz").startsWith("200"));
        b.kill();
        a.put("without b");
        Stream.of(a, c).forEach(Node::kill);

        b.launch("auto", FORCE);
        Eventually.await(
                LocalCluster.BOUND,
                () -> "b runs Raft",
                () -> LocalCluster.get(b.metrics, "/livez").startsWith("200"));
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

        c.launch("auto", FORCE).assertRefused("other members are running");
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
        // The copy is taken after c has stopped, so c cannot tell that b has gone back.
        c.kill();
        b.kill();
        Path older = directory.resolve("older");
        FileTrees.copy(b.dataDir(), older);
        b.launch("new").put("joined");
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
