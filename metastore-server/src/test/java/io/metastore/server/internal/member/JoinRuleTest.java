package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.metastore.server.config.InitialCluster;
import io.metastore.storage.cluster.Member;
import java.util.List;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Tests joins without a peer certificate, in a cluster whose clients need a login or a certificate. */
class JoinRuleTest {
    private static final JoinRule RULE = rule(false, false, member -> true);
    private static final List<Member> MEMBERS = List.of(
            new Member(1, "a", List.of("http://a:1"), List.of("https://a:2"), false),
            new Member(2, "b", List.of("http://b:1"), List.of("https://b:2"), false),
            new Member(3, "", List.of("http://c:1"), List.of(), true));

    @Test
    void newNameIsRefused() {
        assertThat(join("d"))
                .isInstanceOfSatisfying(
                        JoinRule.Refuse.class,
                        refusal -> assertThat(refusal.reason()).contains("etcdctl member add"));
    }

    @Test
    void listedMemberIsReplacedAndAnAddedOneJoins() {
        assertThat(join("b")).isEqualTo(new JoinRule.Add(2));
        assertThat(join("c")).isEqualTo(new JoinRule.Reuse(3));
    }

    @Test
    void onlyTheServerAtAMembersUrlReplacesItEvenInAnOpenCluster() {
        assertThat(rule(false, true, member -> false).decide(MEMBERS, joiner("b")))
                .isInstanceOf(JoinRule.Refuse.class);
        assertThat(rule(true, false, member -> false).decide(MEMBERS, joiner("b")))
                .isEqualTo(new JoinRule.Add(2));
    }

    @Test
    void nameFromTheFlagsJoinsOnlyAtItsUrl() {
        assertThat(join("flagged")).isEqualTo(new JoinRule.Add(0));
        assertThat(rule(false, false, member -> false).decide(MEMBERS, joiner("flagged")))
                .isInstanceOf(JoinRule.Refuse.class);
    }

    @Test
    void urlOfTheCallersChoiceIsNotPolled() {
        JoinRule rule = rule(false, false, member -> fail("polled " + member));

        assertThat(rule.decide(MEMBERS, joiner("d"))).isInstanceOf(JoinRule.Refuse.class);
        assertThat(rule.decide(MEMBERS, joiner("b").withPeerUrls(List.of("http://b:1", "http://d:1"))))
                .isInstanceOf(JoinRule.Refuse.class);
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
        return RULE.decide(MEMBERS, joiner(name));
    }

    private static Member joiner(String name) {
        return new Member(0, name, List.of("http://" + name + ":1"), List.of(), true);
    }

    private static JoinRule rule(boolean verified, boolean open, Predicate<Member> waitsAtItsUrl) {
        return new JoinRule(
                true,
                verified,
                open,
                member -> member.name().equals("flagged"),
                waitsAtItsUrl,
                1,
                id -> id == 1,
                id -> true);
    }
}
