package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.config.ConfigException;
import io.metastore.server.config.InitialCluster;
import io.metastore.server.config.PeerDoor;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.BootstrapStep.Start;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The contacts that a starting member takes, and so may send the cluster key to. The member is a. */
class KeyRecipientsTest {
    private static final String THREE = "a=http://10.0.0.1:1,b=http://10.0.0.2:1,c=http://10.0.0.3:1";
    private static final URI B = URI.create("http://10.0.0.2:1");
    /** Sorts before all members. */
    private static final URI CALLER = URI.create("http://1.0.0.1:1");

    private static final Member UNLISTED = new Member(9, "x", List.of(CALLER.toString()), List.of(), false);

    private PeerDoor.Access access = PeerDoor.Access.ANY;
    private BootstrapFlags flags;
    private BootstrapMachine machine;

    @Test
    void emptyMemberNeitherFoundsNorJoinsAMereCaller() throws Exception {
        startEmpty(THREE, null);

        Poll next = poll(Map.of(CALLER, report(true, List.of(UNLISTED))));

        assertThat(next.request().hasJoin()).isFalse();
        assertThat(next.reason()).contains("add a running member to that flag");
        assertThat(machine.describe(0).noData()).isFalse();
    }

    @Test
    void callerThatLeadsIsJoinedOnlyOnceAKnownMemberListsIt() throws Exception {
        startEmpty(THREE, null);
        List<Member> grown = ClusterPeers.union(flags.initial(), List.of(UNLISTED));

        Poll next = poll(Map.of(B, report(false, flags.initial()), CALLER, report(true, grown)));
        assertThat(next.request().hasJoin()).isFalse();

        assertJoins(CALLER, poll(Map.of(B, report(false, grown), CALLER, report(true, grown))));
    }

    @Test
    void callerThatRepeatsTheLeadersResponseGetsNoJoinRequest() throws Exception {
        startEmpty(THREE, null);
        MemberReport leader = report(true, flags.initial());

        assertJoins(B, poll(Map.of(B, leader, CALLER, leader)));
    }

    @ParameterizedTest
    @CsvSource({"VERIFIED, true", "LOCAL, true", "ANY, false"})
    void soleInitialMemberJoinsItsCallerOnlyIfNoOtherHostCanPoseAsOne(PeerDoor.Access callers, boolean joins)
            throws Exception {
        access = callers;
        startEmpty("a=http://10.0.0.1:1", null);

        Poll next = poll(Map.of(CALLER, report(true, List.of(UNLISTED))));

        assertThat(next.request().hasJoin()).isEqualTo(joins);
        assertThat(machine.describe(0).noData()).isFalse();
    }

    @Test
    void soleInitialMemberThatCannotTrustItsCallersFoundsNoClusterWhenTheyFallSilent() throws Exception {
        startEmpty("a=http://10.0.0.1:1", null);
        var unused = poll(Map.of(CALLER, report(true, List.of(UNLISTED))));

        assertThat(machine.polled(Map.of(), 2 * BootstrapMachine.REDIAL)).isInstanceOf(Poll.class);
    }

    @Test
    void memberWithAnUnusedIdTakesNoContactsFromACaller() throws Exception {
        Member added = new Member(7, "", List.of("http://10.0.0.1:1"), List.of(), true);
        startEmpty(THREE, added);
        List<Member> listed = ClusterPeers.union(flags.otherInitialMembers(), List.of(added));
        List<Member> invented = ClusterPeers.union(listed, List.of(UNLISTED));

        BootstrapStep step = machine.polled(Map.of(B, report(false, listed), CALLER, report(false, invented)), 0);

        assertThat(((Start) step).bootstrap().contacts()).isEqualTo(listed);
    }

    @Test
    void storedPeersReplaceTheFlagsButNotThePolledList() throws Exception {
        startEmpty(THREE, null);
        Identity identity = new Identity(flags.clusterId(), flags.self().id());
        Bootstrap initial = new Bootstrap(identity, flags.initial(), flags.initial());
        List<Member> stored = flags.initial().subList(0, 2);

        assertThat(ClusterPeers.contactsOf(initial, List.of())).isEqualTo(flags.initial());
        assertThat(ClusterPeers.contactsOf(initial, stored)).isEqualTo(stored);
        assertThat(ClusterPeers.contactsOf(new Bootstrap(identity, List.of(), flags.initial()), stored))
                .containsAll(flags.initial());
    }

    private void startEmpty(String list, Member storedAs) throws ConfigException {
        InitialCluster cluster = InitialCluster.of(list, "token");
        flags = BootstrapFlags.of("a", cluster.requireMember("a"), cluster, true, false, false, true, () -> access);
        Identity identity = storedAs == null ? null : new Identity(flags.clusterId(), storedAs.id());
        machine = new BootstrapMachine(
                flags, new BootstrapMachine.Disk(identity, false, StopMark.NONE, false, List.of()));
        assertThat(machine.open()).isInstanceOf(Poll.class);
        machine.called(List.of(CALLER), 0);
    }

    private MemberReport report(boolean leader, List<Member> members) {
        return flags.describe(members.get(members.size() - 1).id(), List.of())
                .cluster(flags.clusterId())
                .members(members)
                .join(new MemberReport.Join(leader, 0, ""))
                .build();
    }

    private Poll poll(Map<URI, MemberReport> responses) {
        return (Poll) machine.polled(responses, 0);
    }

    private static void assertJoins(URI url, Poll poll) {
        assertThat(poll.request().hasJoin()).isTrue();
        assertThat(poll.contacts()).containsExactly(url);
    }
}
