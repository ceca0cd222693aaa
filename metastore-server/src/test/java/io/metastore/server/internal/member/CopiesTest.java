package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.api.rpc.Member;
import io.metastore.api.rpc.MemberAddRequest;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.api.rpc.MemberUpdateRequest;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.replication.cluster.LocalCluster;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Data directories that start at other peer URLs than their cluster has for them. */
@Tag("long")
@Timeout(180)
class CopiesTest extends VolumeScenario {

    @Test
    void copiesOfAllVolumesWaitWhileTheOriginalsRestart() throws Exception {
        startAll("auto");
        initial.forEach(Node::kill);
        List<Node> originals = initial;
        List<Node> copies = List.of(a.copy(), b.copy(), c.copy());
        initial = copies;
        copies.forEach(copy -> copy.launch("auto").awaitPlacement());

        initial = originals;
        startAll("auto");
        for (Node node : originals) {
            node.kill();
            node.launch("auto").put("through " + node.name);
        }

        copies.forEach(Node::awaitPlacement);
        assertThat(copies).noneMatch(copy -> copy.started.isDone());
    }

    @Test
    void memberThatMovedFirstServesAfterItsUpdate() throws Exception {
        startAll("new");
        long id = c.voter().id();
        c.kill();
        c.peerUrl = new Node("c").peerUrl;
        c.launch("new").awaitPlacement();
        a.put("meanwhile");

        update(id, c.peerUrl);

        assertThat(c.has("meanwhile")).isTrue();
        assertThat(c.voter().id()).isEqualTo(id);
    }

    @Test
    void updatedMemberWaitsUntilItsOriginalHasStopped() throws Exception {
        startAll("new");
        long id = c.voter().id();
        c.kill();
        Node moved = c.copy();
        c.launch("new").voter();
        moved.launch("new").awaitPlacement();

        update(id, moved.peerUrl);

        assertThat(Eventually.holds(Duration.ofSeconds(3), moved.started::isDone))
                .isFalse();
        moved.awaitPlacement();
        moved.kill();
    }

    /** The directory that was left behind lacks the update, so only its peers know that it is a copy. */
    @Test
    void directoryThatAMoveLeftBehindTakesNoPart() throws Exception {
        startAll("new");
        long id = c.voter().id();
        c.kill();
        Node moved = c.copy();
        update(id, moved.peerUrl);
        moved.launch("new").put("moved");
        moved.kill();
        assertThat(b.has("moved")).isTrue();

        c.launch("new");
        Eventually.await(
                LocalCluster.BOUND,
                () -> "c runs Raft",
                () -> LocalCluster.get(c.metrics, "/livez").startsWith("200"));

        assertThat(Eventually.holds(Duration.ofSeconds(3), c.started::isDone)).isFalse();
        c.kill();
        assertThat(moved.launch("new").has("moved")).isTrue();
    }

    /** The clone has the longest log, and the peer that it needs for a quorum does not campaign. */
    @Test
    void cloneWithTheOriginalsFlagsDoesNotLeadWhileTheOriginalIsDown() throws Exception {
        startAll("new");
        b.kill();
        a.put("without b");
        Stream.of(a, c).forEach(Node::kill);
        Node clone = a.copy();
        b.launch("new", Map.of(Flag.ELECTION_TIMEOUT, "50000"));

        clone.launch("new", Map.of(Flag.INITIAL_ADVERTISE_PEER_URLS, a.peerUrl));

        Eventually.await(
                LocalCluster.BOUND,
                () -> "the clone runs Raft",
                () -> LocalCluster.get(clone.metrics, "/livez").startsWith("200"));
        assertThat(Eventually.holds(Duration.ofSeconds(4), clone.started::isDone))
                .isFalse();
        clone.kill();
    }

    @Test
    void cloneThatSharesOneOfTwoUrlsIsNotDialedAtItsOwn() throws Exception {
        startAll("new");
        MemberUpdateRequest two = MemberUpdateRequest.newBuilder()
                .setID(c.voter().id())
                .addPeerURLs(c.peerUrl)
                .addPeerURLs(new Node("c").peerUrl)
                .build();
        a.voter().cluster().memberUpdate(two);
        Eventually.await(
                LocalCluster.BOUND,
                () -> "c has stored both URLs",
                () -> Files.readString(c.dataDir().resolve("member/peers"), StandardCharsets.ISO_8859_1)
                        .contains(two.getPeerURLs(1)));
        c.kill();
        Node clone = c.copy();

        clone.launch("new", Map.of(Flag.INITIAL_ADVERTISE_PEER_URLS, c.peerUrl + "," + clone.peerUrl));

        Eventually.await(
                LocalCluster.BOUND,
                () -> "the clone runs Raft",
                () -> LocalCluster.get(clone.metrics, "/livez").startsWith("200"));
        assertThat(Eventually.holds(Duration.ofSeconds(3), clone.started::isDone))
                .isFalse();
    }

    @Test
    void copyThatAddsItsUrlToTheListedOneIsNotDialedWhileTheClusterHasAQuorum() throws Exception {
        startAll("new");
        c.kill();
        a.put("without c");
        Node copy = c.copy();

        copy.launch("new", Map.of(Flag.INITIAL_ADVERTISE_PEER_URLS, c.peerUrl + "," + copy.peerUrl));

        assertThat(Eventually.holds(Duration.ofSeconds(4), copy.started::isDone))
                .isFalse();
        update(idOf(c), copy.peerUrl);
        assertThat(copy.has("without c")).isTrue();
    }

    private long idOf(Node node) throws Exception {
        return a.members().stream()
                .filter(member -> member.getName().equals(node.name))
                .findFirst()
                .orElseThrow()
                .getID();
    }

    /** As behind a Service or a proxy, or after a restart without the flags that only the first start needs. */
    @Test
    void memberWhoseListedUrlLeadsToItNeedsNoUpdate() throws Exception {
        startAll("new");
        c.kill();
        String alias = "http://localhost:" + URI.create(c.peerUrl).getPort();
        initial = List.of(a, b);

        c.launch("new", Map.of(Flag.INITIAL_ADVERTISE_PEER_URLS, alias)).put("under another name");

        assertThat(a.has("under another name")).isTrue();
    }

    @Test
    void forcedCopyTakesItsOwnUrlAndGrowsBesideTheOriginal() throws Exception {
        startAll("auto");
        a.kill();
        Node copy = a.copy();
        Node joiner = new Node("b");
        joiner.volume = "joiner";

        initial = List.of(copy, joiner);
        copy.launch("auto", FORCE).put("in the copy");
        assertThat(joiner.launch("auto").has("in the copy")).isTrue();

        assertThat(copy.members())
                .flatExtracting(Member::getPeerURLsList)
                .containsExactlyInAnyOrder(copy.peerUrl, joiner.peerUrl);
        b.put("in the original");
        assertThat(c.has("in the copy")).isFalse();
        assertThat(joiner.has("in the original")).isFalse();
        assertThat(Stream.of(b, c)).noneMatch(node -> node.isMarked("removed"));
    }

    @Test
    void joinerIgnoresAForcedCopyAtTheUrlOfAMemberThatHasNotStarted() throws Exception {
        startAll("new");
        c.kill();
        Node copy = c.copy();
        initial = List.of(copy);
        copy.launch("new", FORCE).put("in the copy");
        Node unstarted = new Node("d");
        unstarted.peerUrl = copy.peerUrl;
        Node joiner = new Node("e");
        a.voter().cluster().memberAdd(Requests.addMember(unstarted.peerUrl, true));
        a.voter().cluster().memberAdd(Requests.addMember(joiner.peerUrl, false));

        initial = List.of(a, b, c, unstarted, joiner);
        joiner.launch("existing").put("through the joiner");

        assertThat(a.has("through the joiner")).isTrue();
    }

    @Test
    void clusterOfOneRunsAnywhereButGrowsOnlyAfterItsUpdate() throws Exception {
        initial = List.of(a);
        startAll("new");
        a.kill();
        a.peerUrl = new Node("a").peerUrl;
        a.launch("new").put("elsewhere");
        MemberAddRequest add = Requests.addMember(b.peerUrl, false);

        assertThatThrownBy(() -> a.voter().cluster().memberAdd(add)).hasMessageContaining("member update");

        update(a.voter().id(), a.peerUrl);
        assertThat(a.voter().cluster().memberAdd(add).getMembersCount()).isEqualTo(2);
    }

    @Test
    void clusterOfOneGrowsIfItListensAtItsListedUrl() throws Exception {
        initial = List.of(a);
        startAll("new");
        a.kill();
        String alias = "http://localhost:" + URI.create(a.peerUrl).getPort();
        a.launch("new", Map.of(Flag.INITIAL_ADVERTISE_PEER_URLS, alias));

        MemberAddRequest add = Requests.addMember(b.peerUrl, false);

        assertThat(a.voter().cluster().memberAdd(add).getMembersCount()).isEqualTo(2);
    }

    @Test
    void movedMemberFormsAQuorumWithAPeerThatHasNotReplayedItsUpdate() throws Exception {
        startAll("new");
        long id = c.voter().id();
        c.kill();
        c.peerUrl = new Node("c").peerUrl;
        update(id, c.peerUrl);
        awaitStored(a, c.peerUrl);
        Stream.of(a, b).forEach(Node::kill);

        Stream.of(a, c).forEach(node -> node.launch("new"));

        assertThat(c.has("old")).isTrue();
    }

    @Test
    void onlyVoterMovesAndReachesItsLearnerOnlyAfterItsUpdate() throws Exception {
        initial = List.of(a);
        startAll("new");
        a.voter().cluster().memberAdd(Requests.addMember(b.peerUrl, true));
        initial = List.of(a, b);
        b.launch("existing").started.get(60, TimeUnit.SECONDS);
        awaitStored(a, b.peerUrl);
        a.kill();
        b.kill();
        a.peerUrl = new Node("a").peerUrl;

        b.launch("existing");
        a.launch("new").put("moved");
        assertThat(Eventually.holds(Duration.ofSeconds(2), b.started::isDone)).isFalse();

        update(a.voter().id(), a.peerUrl);
        b.started.get(60, TimeUnit.SECONDS);
    }

    @Test
    void removedMemberSaysSoAtANewUrl() throws Exception {
        startAll("new");
        MemberRemoveRequest removal =
                MemberRemoveRequest.newBuilder().setID(c.voter().id()).build();
        c.kill();
        a.put("without c");
        Eventually.answer(LocalCluster.BOUND, () -> a.voter().cluster().memberRemove(removal));

        c.peerUrl = new Node("c").peerUrl;

        c.launch("new").assertRefused("permanently removed");
    }

    private static void awaitStored(Node node, String peerUrl) {
        Eventually.await(
                LocalCluster.BOUND,
                () -> node.name + " has stored " + peerUrl,
                () -> Files.readString(node.dataDir().resolve("member/peers"), StandardCharsets.ISO_8859_1)
                        .contains(peerUrl));
    }

    private void update(long id, String url) throws Exception {
        MemberUpdateRequest request = Requests.updateMember(id, url);
        Eventually.answer(LocalCluster.BOUND, () -> a.voter().cluster().memberUpdate(request));
    }
}
