package io.metastore.raft;

import static io.metastore.raft.LocalGroup.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests configuration changes in a running group. */
@Timeout(90)
@Tag("long")
class MembershipChangeTest {

    @TempDir
    Path dir;

    private LocalGroup group;

    /** Creates a group with a long election timeout, so that a busy machine causes no leader change. */
    private LocalGroup groupWithLongTimeout(int members) {
        LocalGroup created = new LocalGroup(dir, members);
        created.electionTimeout = Duration.ofSeconds(2);
        return created;
    }

    @AfterEach
    void close() {
        group.close();
        assertThat(group.fatal).isEmpty();
    }

    /** jraft starts the election timer neither for a learner nor on its promotion. */
    @Test
    void restartedLearnerCanBeElectedAfterPromotion() throws Exception {
        group = groupWithLongTimeout(3);
        group.start(1);
        group.start(2);
        long leader = group.awaitLeader();
        long other = 3 - leader;
        group.change(leader, Set.of(1L, 2L), Set.of());
        group.start(3);
        group.change(leader, Set.of(1L, 2L), Set.of(3L));
        eventually("a learner", () -> group.node(3).members().learners().contains(3L));
        group.stop(3);
        group.start(3);
        assertThat(group.awaitLeader()).isEqualTo(leader);
        group.change(leader, Set.of(1L, 2L, 3L), Set.of());

        group.network.cut((from, to) -> from == other || to == other);
        group.add(leader, 1);
        // Of the remaining members, only member 3 has the whole log and can be elected.
        group.network.cut((from, to) -> from == leader || to == leader);

        eventually("a new leader", () -> group.node(3).leadership().self());
    }

    @Test
    void removedMemberIsNeededUntilItsRemovalIsCommitted() throws Exception {
        group = groupWithLongTimeout(2).startAll();
        long leader = group.awaitLeader();
        long leaving = 3 - leader;
        RaftNode left = group.node(leader);
        group.network.cut((from, to) -> from == leaving);

        var unused = left.changeMembers(RaftMembers.ofVoters(Set.of(leader)));
        assertThat(left.members().contains(leaving)).isFalse();
        assertThat(left.isNeeded(leaving)).isTrue();
        group.network.cut((from, to) -> false);

        eventually("the removed member is no longer needed", () -> !left.isNeeded(leaving));
        assertThat(left.isSoleVoter()).isTrue();
        assertThat(left.isNeeded(leader)).isFalse();
    }

    /** If the leader crashed with the only copy of the entry that removes it, neither member could be elected. */
    @Test
    void leaderOfTwoTransfersLeadershipInsteadOfRemovingItself() throws Exception {
        group = groupWithLongTimeout(2).startAll();
        long leader = group.awaitLeader();
        long other = 3 - leader;

        assertThat(group.node(leader).changeMembers(RaftMembers.ofVoters(Set.of(other))))
                .isCompletedExceptionally();

        eventually(
                "the other member is leader",
                () -> group.node(other).leadership().ready());
        assertThat(group.node(other).members().voters()).containsExactlyInAnyOrder(leader, other);
        group.change(other, Set.of(other), Set.of());
        assertThat(group.node(other).isSoleVoter()).isTrue();
    }

    /** The new leader may lose leadership before it changes the configuration. */
    @Test
    void reelectedLeaderOfTwoStillDoesNotRemoveItself() throws Exception {
        group = groupWithLongTimeout(2).startAll();
        long leader = group.awaitLeader();
        long other = 3 - leader;
        RaftMembers withoutLeader = RaftMembers.ofVoters(Set.of(other));
        assertThat(group.node(leader).changeMembers(withoutLeader)).isCompletedExceptionally();
        eventually(
                "the other member is leader",
                () -> group.node(other).leadership().ready());
        long term = group.node(other).leadership().term();
        group.node(other).transferLeadership(leader);
        eventually("the first member is leader again", () -> {
            Leadership now = group.node(leader).leadership();
            return now.ready() && now.term() > term;
        });

        assertThat(group.node(leader).changeMembers(withoutLeader)).isCompletedExceptionally();

        eventually(
                "the other member is leader again",
                () -> group.node(other).leadership().ready());
        assertThat(group.node(other).members().voters()).containsExactlyInAnyOrder(leader, other);
    }

    @Test
    void followerLearnsThatARemovedMemberIsNoLongerNeeded() throws Exception {
        group = groupWithLongTimeout(3).startAll();
        long leader = group.awaitLeader();
        long remaining = leader % 3 + 1;
        long leaving = remaining % 3 + 1;

        group.change(leader, Set.of(leader, remaining), Set.of());

        assertThat(group.node(leader).isNeeded(leaving)).isFalse();
        eventually(
                "the follower learns that the removal is committed",
                () -> !group.node(remaining).isNeeded(leaving));
    }

    @Test
    void aVoterThatMissedAPromotionElectsThePromotedMember() throws Exception {
        group = groupWithLongTimeout(4).startAll();
        long a = group.awaitLeader();
        long b = a % 4 + 1;
        long c = b % 4 + 1;
        long d = c % 4 + 1;
        group.change(a, Set.of(a, b, c), Set.of());
        group.change(a, Set.of(a, b, c), Set.of(d));
        group.awaitAgreement();
        group.stop(c);
        group.change(a, Set.of(a, b, c, d), Set.of());
        group.change(a, Set.of(a, c, d), Set.of());
        group.network.cut((from, to) -> from == a); // prevents a leadership transfer
        group.stop(b);
        group.stop(a);

        group.start(c);

        assertThat(group.awaitLeader()).isEqualTo(d);
        group.awaitAgreement();
    }

    @Test
    void aRestartedLearnerOfASoleVoterAppliesItsLogWithoutNewWrites() throws Exception {
        group = groupWithLongTimeout(2).startAll();
        long leader = group.awaitLeader();
        long learner = 3 - leader;
        group.change(leader, Set.of(leader), Set.of());
        group.change(leader, Set.of(leader), Set.of(learner));
        group.awaitAgreement();
        group.stop(learner);
        group.forget(learner);

        group.start(learner).reads().catchUp().get(20, TimeUnit.SECONDS);

        assertThat(group.machine(learner).sum()).isEqualTo(group.acknowledged);
    }

    @Test
    void aJointConfigurationHasNoCommittedVoters() throws Exception {
        group = groupWithLongTimeout(2).startAll();
        long leader = group.awaitLeader();
        RaftNode node = group.node(leader);
        assertThat(node.isCommittedVoter(leader)).isTrue();
        group.network.cut((from, to) -> true);

        var unused = node.changeMembers(RaftMembers.ofVoters(Set.of(leader)));

        assertThat(node.isCommittedVoter(leader)).isFalse();
    }
}
