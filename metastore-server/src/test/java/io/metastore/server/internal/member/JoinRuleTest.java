package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.config.InitialCluster;
import io.metastore.storage.cluster.Member;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests joins without a peer certificate, in a cluster whose clients need certificates. */
class JoinRuleTest {
    private static final JoinRule RULE = new JoinRule(true, true, false, 1, id -> id == 1, id -> true);
    private static final List<Member> MEMBERS = List.of(
            new Member(1, "a", List.of("http://a:1"), List.of("https://a:2"), false),
            new Member(2, "b", List.of("http://b:1"), List.of("https://b:2"), false),
            new Member(3, "", List.of("http://c:1"), List.of(), true));

    @Test
    void newNameIsRefused() {
        assertThat(join("d")).isInstanceOfSatisfying(JoinRule.Refuse.class, refusal -> assertThat(refusal.reason())
                .contains("etcdctl member add"));
    }

    @Test
    void listedMemberIsReplacedAndAnAddedOneJoins() {
        assertThat(join("b")).isEqualTo(new JoinRule.Add(2));
        assertThat(join("c")).isEqualTo(new JoinRule.Reuse(3));
    }

    @Test
    void flagsVouchOnlyForANameAtItsOwnUrl() throws Exception {
        InitialCluster flags = InitialCluster.of("a=http://a:1,d=http://d:1", "token");

        assertThat(JoinRule.isListedIn(flags, new Member(0, "d", List.of("http://d:1"), List.of(), true)))
                .isTrue();
        assertThat(JoinRule.isListedIn(flags, new Member(0, "d", List.of("http://e:1"), List.of(), true)))
                .isFalse();
        assertThat(JoinRule.isListedIn(flags, new Member(0, "e", List.of("http://d:1"), List.of(), true)))
                .isFalse();
    }

    private static JoinRule.Decision join(String name) {
        return RULE.decide(MEMBERS, new Member(0, name, List.of("http://" + name + ":1"), List.of(), true));
    }
}
