package io.metastore.server.internal.member.copies;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.peer.MembersResponse;
import io.metastore.server.internal.member.BootstrapFlags;
import io.metastore.server.internal.member.BootstrapStep;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.BootstrapStep.Run;
import io.metastore.server.internal.member.MemberReport;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** A server starts on the data of member c, and advertises a new URL beside the listed one. */
class PlacementTest {
    private static final long PROCESS = 99;
    private static final Member A = member(1);
    private static final Member B = member(2);
    private static final Member C = member(3);
    private static final URI NEW_URL = URI.create("http://10.0.1.3:2380");
    private static final List<URI> BOTH = List.of(url(C), NEW_URL);

    private static final Run CLAIMS = new Run(List.of(url(C)), List.of(url(C)));
    private static final Run WITHHOLDS = CLAIMS.asCopy();

    private final Placement placement = new Placement(
            new BootstrapFlags(C, List.of(A, B, C), 7, "token", false, true, false, true, () -> false),
            new Placement.Flagged(BOTH, BOTH, BOTH, List.of()),
            running(C),
            0,
            false,
            PROCESS);

    private BootstrapStep after(Map<URI, MemberReport> responses) {
        assertThat(placement.open(0)).isInstanceOf(Poll.class);
        return placement.polled(responses, 1);
    }

    @Test
    void claimsTheUrlIfTheOthersAreNoQuorum() {
        assertThat(after(Map.of(url(A), running(A)))).isEqualTo(CLAIMS);
    }

    @Test
    void withholdsItWhileAQuorumElectsALeader() {
        assertThat(after(Map.of(url(A), running(A), url(B), running(B)))).isEqualTo(WITHHOLDS);
    }

    @Test
    void waitsWhileAMemberServesAndThePollShowsNoQuorum() {
        assertThat(after(Map.of(url(A), serving(A)))).isInstanceOf(Poll.class);
        assertThat(placement.polled(Map.of(url(A), running(A)), 2)).isEqualTo(CLAIMS);
    }

    @Test
    void doesNotWaitIfTheListedUrlLeadsToIt() {
        assertThat(after(Map.of(url(A), serving(A), url(C), placement.describe(0))))
                .isEqualTo(WITHHOLDS);
    }

    @Test
    void aVoterThatWithholdsItsOwnNewUrlIsNoPartOfAQuorum() {
        assertThat(after(Map.of(url(A), running(A), URI.create("http://10.0.1.2:2380"), running(B))))
                .isEqualTo(CLAIMS);
    }

    @Test
    void callsItselfACopyWhileTheOriginalRuns() {
        assertThat(after(Map.of(url(C), serving(C))))
                .isInstanceOfSatisfying(
                        Poll.class,
                        poll -> assertThat(poll.reason()).contains("this server is a copy", "--force-new-cluster"));
    }

    @Test
    void takesNoMemberListFromAMereCaller() {
        Member stranger = member(9);
        Member elsewhere =
                C.withPeerUrls(List.of(url(C).toString(), url(stranger).toString()));
        MemberReport invented = running(stranger)
                .with(message -> message.setAppliedIndex(1000)
                        .clearMembers()
                        .addAllMembers(MemberReport.encode(List.of(A, B, elsewhere, stranger))));

        assertThat(after(Map.of(url(stranger), invented))).isEqualTo(CLAIMS);
    }

    @Test
    void forceIsRefusedBesideAMemberWhoseSecretItLacks() {
        placement.lacksSecretOf(Set.of(url(member(9))));
        assertThat(placement.guardForce(CLAIMS, List.of())).isEqualTo(CLAIMS);

        placement.lacksSecretOf(Set.of(url(A)));
        assertThat(placement.guardForce(CLAIMS, List.of()))
                .isInstanceOfSatisfying(
                        BootstrapStep.Exit.class,
                        exit -> assertThat(exit.reason()).contains("cannot force", "--peer-secret-file"));
    }

    private static Member member(long id) {
        return new Member(id, "m" + id, List.of("http://10.0.0." + id + ":2380"), List.of(), false);
    }

    private static URI url(Member member) {
        return URI.create(member.peerUrls().get(0));
    }

    private static MemberReport running(Member responder) {
        return MemberReport.of(MembersResponse.newBuilder()
                .setClusterId(7)
                .setAppliedIndex(10)
                .setResponder(responder.toProto())
                .addAllMembers(MemberReport.encode(List.of(A, B, C)))
                .build());
    }

    private static MemberReport serving(Member responder) {
        return running(responder).with(message -> message.setServingMillis(1));
    }
}
