package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.server.config.Flag;
import io.metastore.server.process.Requests;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Members of a tool that manages the membership, and so sets {@code --membership-checks=false}. */
@Timeout(180)
@Tag("long")
class MembershipChecksTest extends VolumeScenario {
    private static final Map<Flag, String> UNCHECKED = Map.of(Flag.MEMBERSHIP_CHECKS, "false");

    @Test
    void movedMemberServesAndTakesItsOwnUpdate() throws Exception {
        startAll("new");
        long id = c.voter().id();
        c.kill();
        a.put("meanwhile");
        c.peerUrl = new Node("c").peerUrl;

        assertThat(c.launch("new", UNCHECKED).has("meanwhile")).isTrue();
        c.voter().cluster().memberUpdate(Requests.updateMember(id, c.peerUrl));

        c.kill();
        c.launch("new").put("with the checks");
    }

    @Test
    void forceActsAfterARefusedOne() throws Exception {
        startAll("new");
        b.kill();
        c.kill();
        c.launch("new", FORCE).assertRefused("--membership-checks=false");
        a.kill();

        c.launch("new", Map.of(Flag.MEMBERSHIP_CHECKS, "false", Flag.FORCE_NEW_CLUSTER, "true"));

        assertThat(c.members()).hasSize(1);
        assertThat(c.has("old")).isTrue();
    }

    @Test
    void forceOnASparePortKeepsTheListedUrl() throws Exception {
        initial = List.of(a);
        startAll("new");
        a.kill();
        String listed = a.peerUrl;
        a.peerUrl = b.peerUrl;

        a.launch("new", Map.of(Flag.MEMBERSHIP_CHECKS, "false", Flag.FORCE_NEW_CLUSTER, "true"));

        assertThat(a.members().getFirst().getPeerURLsList()).containsExactly(listed);
    }

    @Test
    void autoRefusesTheFlag() {
        assertThatThrownBy(() -> a.launch("auto", UNCHECKED))
                .hasMessageContaining("--membership-checks=false cannot be used");
    }
}
