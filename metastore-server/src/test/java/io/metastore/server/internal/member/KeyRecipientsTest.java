package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.config.ConfigException;
import io.metastore.server.config.InitialCluster;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.founding.BootstrapMachine;
import io.metastore.server.internal.member.running.ClusterPeers;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The contacts that a starting member takes, and so may send the cluster key to. The member is a. */
class KeyRecipientsTest {
    private static final String THREE = "a=http://10.0.0.1:1,b=http://10.0.0.2:1,c=http://10.0.0.3:1";
    private static final URI CALLER = URI.create("http://1.0.0.1:1");

    private static final Member UNLISTED = new Member(9, "x", List.of(CALLER.toString()), List.of(), false);

    private BootstrapFlags flags;
    private BootstrapMachine machine;

    @Test
    void soleInitialMemberJoinsItsCaller() throws Exception {
        startEmpty("a=http://10.0.0.1:1");

        assertJoins(CALLER, poll(Map.of(CALLER, leader(List.of(UNLISTED)))));
        assertThat(machine.describe(0).noData()).isFalse();
    }

    @Test
    void storedPeersReplaceTheFlagsButNotThePolledList() throws Exception {
        startEmpty(THREE);
        Identity identity = new Identity(flags.clusterId(), flags.self().id());
        Bootstrap initial = new Bootstrap(identity, flags.initial(), flags.initial());
        List<Member> stored = flags.initial().subList(0, 2);

        assertThat(ClusterPeers.contactsOf(initial, List.of())).isEqualTo(flags.initial());
        assertThat(ClusterPeers.contactsOf(initial, stored)).isEqualTo(stored);
        assertThat(ClusterPeers.contactsOf(new Bootstrap(identity, List.of(), flags.initial()), stored))
                .containsAll(flags.initial());
    }

    private void startEmpty(String list) throws ConfigException {
        InitialCluster cluster = InitialCluster.of(list, "token");
        flags = BootstrapFlags.of("a", cluster.requireMember("a"), cluster, true, false, false, true, () -> true);
        machine = new BootstrapMachine(flags, new BootstrapMachine.Disk(null, false, StopMark.NONE, false, List.of()));
        assertThat(machine.open()).isInstanceOf(Poll.class);
        machine.called(List.of(CALLER), 0);
    }

    private MemberReport leader(List<Member> members) {
        return MemberReport.of(flags.describe(members.get(members.size() - 1).id(), List.of())
                .setClusterId(flags.clusterId())
                .addAllMembers(MemberReport.encode(members))
                .setLeader(true)
                .build());
    }

    private Poll poll(Map<URI, MemberReport> responses) {
        return (Poll) machine.polled(responses, 0);
    }

    private static void assertJoins(URI url, Poll poll) {
        assertThat(poll.request().hasJoin()).isTrue();
        assertThat(poll.contacts()).containsExactly(url);
    }
}
