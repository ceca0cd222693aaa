package io.metastore.server.internal.member.timeline;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.peer.MembersResponse;
import io.metastore.server.internal.member.BootstrapFlags;
import io.metastore.server.internal.member.BootstrapStep;
import io.metastore.server.internal.member.BootstrapStep.Exit;
import io.metastore.server.internal.member.BootstrapStep.RefuseWrites;
import io.metastore.server.internal.member.MemberReport;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Member a was forced below feature level 4. So no history ID tells it from b and c, which it has dropped. */
class RelatedClustersTest {
    private static final Member A = member(1);
    private static final Member B = member(2);
    private static final Member C = member(3);

    private static final MembersResponse FORCED = serving(7, A, A).toBuilder()
            .addFormerMembers(B.toProto())
            .addFormerMembers(C.toProto())
            .build();

    private final RelatedClusters related = new RelatedClusters(
            new BootstrapFlags(A, List.of(A), 7, "token", false, true, false, true, () -> false),
            List.of(B, C),
            false,
            List.of());

    @Test
    void forcedMemberGivesWayToADroppedMemberThatServes() {
        Map<URI, MembersResponse> responses = Map.of(url(B), serving(7, B, A, B, C));

        assertThat(compare(false, responses)).containsInstanceOf(Exit.class);
        assertThat(compare(true, responses)).containsInstanceOf(RefuseWrites.class);
    }

    @Test
    void droppedMemberThatDoesNotServeIsNoSecondCluster() {
        MembersResponse leaderless =
                serving(7, B, A, B, C).toBuilder().clearServingMillis().build();

        assertThat(compare(true, Map.of(url(A), FORCED, url(B), leaderless))).isEmpty();
    }

    @Test
    void anotherClusterAtTheirUrlsIsIgnored() {
        assertThat(compare(true, Map.of(url(B), serving(8, B, B, C), url(C), serving(8, C, B, C))))
                .isEmpty();
    }

    @Test
    void severalVotersDialNoUrlThatOnlyAnUnverifiedCallerNames() {
        URI stranger = url(member(9));
        related.met(List.of(stranger, url(C)), 0);
        MembersResponse several = serving(7, A, A, B);

        assertThat(polled(several)).contains(url(C)).doesNotContain(stranger);
        assertThat(polled(several.toBuilder().setProvisional(true).build())).contains(stranger);
        assertThat(polled(FORCED)).contains(stranger);
    }

    private List<URI> polled(MembersResponse own) {
        return related.polls(MemberReport.of(own), false, 0).stream()
                .flatMap(poll -> poll.contacts().stream())
                .toList();
    }

    private Optional<BootstrapStep> compare(boolean hasServed, Map<URI, MembersResponse> responses) {
        MemberReport own = MemberReport.of(FORCED);
        return related.compare(own, hasServed, false, MemberReport.of(responses));
    }

    private static Member member(long id) {
        return new Member(id, "m" + id, List.of("http://10.0.0." + id + ":2380"), List.of(), false);
    }

    private static URI url(Member member) {
        return URI.create(member.peerUrls().get(0));
    }

    private static MembersResponse serving(long cluster, Member responder, Member... members) {
        MembersResponse.Builder response = MembersResponse.newBuilder()
                .setClusterId(cluster)
                .setResponder(responder.toProto())
                .setAppliedIndex(10)
                .setServingMillis(1);
        List.of(members).forEach(member -> response.addMembers(member.toProto()));
        return response.build();
    }
}
