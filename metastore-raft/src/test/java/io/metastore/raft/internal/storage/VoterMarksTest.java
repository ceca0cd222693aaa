package io.metastore.raft.internal.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.raft.internal.storage.VoterMarks.Position;
import io.metastore.raft.internal.storage.VoterMarks.Report;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class VoterMarksTest {
    private static final Set<Long> THREE = Set.of(1L, 2L, 3L);
    private static final Set<Long> FIVE = Set.of(1L, 2L, 3L, 4L, 5L);
    private static final long LIFE = 100;

    private final Map<Long, Position> logs = new HashMap<>();

    @Test
    void memberBelowItsMarkVotesOnlyAfterItHasAllOfALeadersLog() {
        VoterMarks m2 = member(2, at(5), Map.of());
        Report m3 = new Report(at(20), false, false, Map.of(2L, at(20)));
        m2.hear(3, m3, 0);
        assertThat(m2.mayVoteFor(3, m3)).isFalse();

        m2.follow(Report.of(new Position(2, 22)));
        logs.put(2L, at(20));
        assertThat(m2.mayVoteFor(3, m3)).as("at its mark").isFalse();
        assertThat(new VoterMarks(2, m2.stored(), () -> at(20), LIFE).mayVoteFor(3, m3))
                .as("after a restart")
                .isFalse();
        logs.put(2L, new Position(2, 22));
        assertThat(m2.mayVoteFor(3, m3)).isTrue();
    }

    @Test
    void longUncommittedTailDoesNotHideThatAMemberWentBack() {
        VoterMarks m3 = member(3, new Position(2, 20), Map.of(2L, new Position(2, 20)));
        assertThat(m3.mayVoteFor(2, Report.of(at(90)))).isFalse();
        assertThat(m3.mayVoteFor(1, Report.of(at(90)))).isTrue();
    }

    @Test
    void candidateThatWentBackIgnoresTheVoteOfAPeerWithoutMarks() {
        VoterMarks m2 = member(2, at(5), Map.of(2L, at(20)));
        assertThat(m2.mayCount(3, Report.of(at(5)), 7, false, THREE, 0)).isFalse();
    }

    @Test
    void laterResponseCanVoidAnEarlierVote() {
        VoterMarks m4 = member(4, at(20), Map.of());
        Report m2 = Report.of(at(5));
        Report m3 = new Report(at(20), false, false, Map.of(2L, at(20)));
        m4.hear(2, m2, 0);
        assertThat(m4.mayCount(2, m2, 7, false, FIVE, 0)).isTrue();
        m4.hear(3, m3, 0);
        assertThat(m4.mayCount(3, m3, 7, false, FIVE, 0)).isFalse();
        assertThat(m4.mayCount(3, m3, 8, false, FIVE, 0)).as("in the next term").isTrue();
    }

    @Test
    void candidateIsNewestOnlyWhileItKnowsTheLogsOfAllVoters() {
        VoterMarks m3 = member(3, at(20), Map.of());
        m3.hear(2, Report.of(at(5)), 0);
        assertThat(m3.campaign(THREE, 0).newest()).isFalse();
        m3.hear(1, Report.of(at(21)), 0);
        assertThat(m3.campaign(THREE, 0).newest()).isFalse();
        m3.hear(1, Report.of(at(20)), 0);
        assertThat(m3.campaign(THREE, LIFE).newest()).isTrue();
        assertThat(m3.campaign(THREE, LIFE + 1).newest()).isFalse();
        m3.hear(1, Report.of(at(20)), 0);
        m3.hear(2, Report.of(at(5)), 0);
        logs.put(3L, at(21));
        assertThat(m3.campaign(THREE, 0).newest())
                .as("after a leader has appended")
                .isFalse();
    }

    @Test
    void candidateIsNotNewestBesideAVoterThatItsCopyLacks() {
        VoterMarks m1 = member(1, at(10), Map.of());
        m1.hear(2, Report.of(at(5)), 0);
        m1.hear(3, Report.of(at(20)), 0);
        assertThat(m1.campaign(Set.of(1L, 2L), 0).newest()).isFalse();
    }

    @Test
    void delayedRequestNeedsNoRecoveryEntryButAnOlderCopyDoes() {
        VoterMarks m1 = member(1, at(20), Map.of(2L, at(20)));
        m1.hear(2, Report.of(at(5)), 0);
        assertThat(m1.mayCount(3, Report.of(at(20)), 7, false, THREE, 0)).isTrue();
        assertThat(m1.recoveryIndex(7)).isZero();

        VoterMarks m2 = member(2, at(5), Map.of());
        m2.hear(1, m1.campaign(THREE, 0), 0);
        m1.hear(2, m2.respond(), 0);
        assertThat(m1.mayCount(3, Report.of(at(20)), 8, false, THREE, 0)).isTrue();
        assertThat(m1.recoveryIndex(8)).isEqualTo(22);
    }

    @Test
    void forcedMemberForgetsMarksThatItCanNeverReach() {
        VoterMarks m2 = member(2, at(5), Map.of(2L, new Position(9, 100)));
        assertThat(m2.respond().wentBack()).isTrue();
        assertThat(m2.lead(Map.of())).isEqualTo(Report.of(at(5)));
    }

    @Test
    void keepsTheNewestMarksAndEncodesThem() {
        VoterMarks leader = member(1, at(100), Map.of());
        LongStream.rangeClosed(1, 100).forEach(member -> leader.lead(Map.of(member, at(member))));
        Report report = leader.campaign(Set.of(1L), 0);
        assertThat(report.marks()).hasSize(VoterMarks.MAX_MARKS).containsEntry(100L, at(100));
        assertThat(MarksFile.decode(ByteBuffer.wrap(MarksFile.encode(report)))).contains(report);
    }

    private VoterMarks member(long id, Position last, Map<Long, Position> marks) {
        logs.put(id, last);
        return new VoterMarks(id, new Report(Position.NONE, false, false, marks), () -> logs.get(id), LIFE);
    }

    private static Position at(long index) {
        return new Position(1, index);
    }
}
