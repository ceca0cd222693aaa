package io.metastore.server.internal.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.base.metrics.RequestMetrics;
import io.metastore.storage.state.EntryOrigin;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class OwnProposalsTest {
    private static final long SELF = 1;

    private final OwnProposals own = new OwnProposals(SELF, 64L << 20);
    private final List<CommandProposal> lost = new ArrayList<>();
    private final List<CommandProposal> unknown = new ArrayList<>();
    private final List<CommandProposal> perhapsInSnapshot = new ArrayList<>();
    private long sequence;

    @BeforeEach
    void recordSettlements() {
        own.settleWith(new OwnProposals.Settler() {
            @Override
            public void lost(List<CommandProposal> proposals) {
                lost.addAll(proposals);
            }

            @Override
            public void unknown(List<CommandProposal> proposals) {
                unknown.addAll(proposals);
            }

            @Override
            public void perhapsInSnapshot(List<CommandProposal> proposals) {
                perhapsInSnapshot.addAll(proposals);
            }
        });
    }

    @Test
    void proposalIsLostOnlyOnceALaterTermIsAppliedWithoutIt() {
        CommandProposal committed = sent(5);
        CommandProposal missing = sent(5);
        sent(6);

        own.applied(5);
        assertThat(lost).isEmpty();

        assertThat(own.take(new EntryOrigin(SELF, committed.sequence()))).isSameAs(committed);
        own.applied(6);
        assertThat(lost).containsExactly(missing);
        assertThat(unknown).isEmpty();
    }

    /** Both the refusal and the new term would otherwise lead to another attempt. */
    @Test
    void refusalAndEndOfTermAllowOneFurtherAttemptInEitherOrder() {
        CommandProposal refusedEarly = sent(5);
        CommandProposal refusedLate = sent(5);

        own.add(refusedEarly);
        own.applied(6);
        own.add(refusedLate);

        assertThat(lost).containsExactly(refusedLate);
        assertThat(own.send(refusedLate, 6)).isFalse();
        assertThat(own.send(refusedEarly, 5)).as("the term has ended").isFalse();
        assertThat(own.send(refusedEarly, 6)).isTrue();
    }

    @Test
    void proposalThatASnapshotMayContainIsNeverLost() {
        CommandProposal earlier = sent(4);
        CommandProposal current = sent(5);

        own.snapshotLoaded(5);
        assertThat(unknown).containsExactly(earlier);
        assertThat(perhapsInSnapshot).contains(current);

        CommandProposal afterSnapshot = sent(5);
        own.applied(6);
        assertThat(unknown).containsExactly(earlier, current);
        assertThat(lost).containsExactly(afterSnapshot);
    }

    @Test
    void entryAfterASnapshotStillCompletesItsProposal() {
        CommandProposal proposal = sent(5);
        own.snapshotLoaded(5);

        assertThat(own.take(new EntryOrigin(SELF, proposal.sequence()))).isSameAs(proposal);
        assertThat(own.isSkipped(proposal)).isFalse();
        assertThat(own.settles(proposal))
                .as("a late failure from Raft must not fail it")
                .isTrue();
    }

    private CommandProposal sent(long term) {
        CommandProposal proposal = new CommandProposal(
                ByteBuffer.allocate(1),
                sequence++,
                List.of(),
                List.of(),
                LoopContext.shared(Runnable::run),
                0,
                () -> 0,
                (failed, why) -> {},
                new LongAdder(),
                new RequestMetrics(new Metrics()));
        own.add(proposal);
        assertThat(own.send(proposal, term)).isTrue();
        return proposal;
    }
}
