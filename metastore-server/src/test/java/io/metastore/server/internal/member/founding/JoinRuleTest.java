package io.metastore.server.internal.member.founding;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.storage.cluster.Member;
import java.util.List;
import org.junit.jupiter.api.Test;

class JoinRuleTest {
    private static final List<Member> MEMBERS = List.of(
            new Member(1, "a", List.of("http://a:1"), List.of("https://a:2"), false),
            new Member(2, "b", List.of("http://b:1"), List.of("https://b:2"), false),
            new Member(3, "", List.of("http://c:1"), List.of(), true));

    @Test
    void verifiedServerJoinsOrReplacesAStoppedMember() {
        assertThat(rule(true, false).decide(MEMBERS, joiner("d"))).isEqualTo(new JoinRule.Add(0));
        assertThat(rule(true, false).decide(MEMBERS, joiner("b"))).isEqualTo(new JoinRule.Add(2));
        assertRefused(rule(true, false).decide(MEMBERS, joiner("a")), "still running");
    }

    @Test
    void unverifiedServerJoinsOnlyAfterMemberAdd() {
        assertRefused(rule(false, false).decide(MEMBERS, joiner("d")), "etcdctl member add");
        assertRefused(rule(false, false).decide(MEMBERS, joiner("b")), "--peer-secret-file");
        assertThat(rule(false, false).decide(MEMBERS, joiner("c"))).isEqualTo(new JoinRule.Reuse(3));
    }

    @Test
    void certificateAdmitsOnlyHttpsUrls() {
        Member mixed = joiner("d").withPeerUrls(List.of("https://d:1", "http://d:2"));

        assertRefused(rule(true, true).decide(MEMBERS, mixed), "use https");
        assertThat(rule(true, true).decide(MEMBERS, mixed.withPeerUrls(List.of("https://d:1"))))
                .isEqualTo(new JoinRule.Add(0));
    }

    private static void assertRefused(JoinRule.Decision decision, String reason) {
        assertThat(decision)
                .isInstanceOfSatisfying(
                        JoinRule.Refuse.class,
                        refusal -> assertThat(refusal.reason()).contains(reason));
    }

    private static Member joiner(String name) {
        return new Member(0, name, List.of("http://" + name + ":1"), List.of(), true);
    }

    private static JoinRule rule(boolean verified, boolean needsHttps) {
        return new JoinRule(true, verified, needsHttps, 1, id -> id == 1, id -> true);
    }
}
