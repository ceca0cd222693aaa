package io.metastore.raft.internal.node;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.StateMachineAdapter;
import com.alipay.sofa.jraft.entity.LeaderChangeContext;
import com.alipay.sofa.jraft.error.RaftError;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import io.metastore.raft.CommittedEntry;
import io.metastore.raft.Leadership;
import io.metastore.raft.Proposal;
import io.metastore.raft.RaftException;
import io.metastore.raft.ReplicatedStateMachine;
import io.metastore.raft.internal.runtime.FatalErrors;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.snapshot.ReplayPrefetcher;
import io.metastore.raft.internal.snapshot.SnapshotFiles;
import io.metastore.raft.log.SegmentedLog;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Passes committed entries to the state machine. Runs on jraft's apply thread, the only writer of replicated state.
 *
 * <p>A quorum can commit an entry before it is durable locally. Apply waits for the local log, because a crash could
 * otherwise leave the state ahead of the log.
 *
 * <p>Entries that are already applied are skipped ({@code AppliedStateSnapshotReader}). Any exception from the state
 * machine is fatal, because the member would diverge.
 */
public final class ApplyLoop extends StateMachineAdapter {

    /**
     * Bounds one state machine write, and so the latency of its first entry: one batch's responses are sent while the
     * next is applied.
     */
    private static final int MAX_BATCH_ENTRIES = 1024;

    private static final int MAX_BATCH_BYTES = 32 << 10;

    /** Receives events on the apply thread. */
    public interface Listener {

        void applied(long index, int entries, long bytes);

        void leadershipChanged(Leadership leadership);
    }

    private final ReplicatedStateMachine machine;
    private final SnapshotFiles snapshots;
    private final SegmentedLog log;
    private final ReplayPrefetcher prefetcher;
    private final long self;
    private final FatalErrors fatal;
    private final Listener listener;

    private long applied;
    private long term;

    private record RecoveryEntry(long term, long index) {}

    private volatile RecoveryEntry recovery = new RecoveryEntry(0, 0);

    /** Whether this member leads, and has not reported that yet. */
    private boolean starting;

    /** Size of the current batch. */
    private long batchBytes;

    public ApplyLoop(
            ReplicatedStateMachine machine,
            SnapshotFiles snapshots,
            SegmentedLog log,
            ReplayPrefetcher prefetcher,
            long self,
            FatalErrors fatal,
            Listener listener) {
        this.machine = machine;
        this.snapshots = snapshots;
        this.log = log;
        this.prefetcher = prefetcher;
        this.self = self;
        this.fatal = fatal;
        this.listener = listener;
        this.applied = machine.appliedIndex();
    }

    @Override
    public void onApply(Iterator entries) {
        while (entries.hasNext()) {
            List<CommittedEntry> batch = new ArrayList<>();
            int taken = 0;
            try {
                long emptyIndex = 0;
                long lastTerm = 0;
                batchBytes = 0;
                while (entries.hasNext() && taken < MAX_BATCH_ENTRIES && batchBytes < MAX_BATCH_BYTES) {
                    CommittedEntry entry = next(entries);
                    taken++;
                    if (entry == null) {
                        continue;
                    }
                    if (entry.data().hasRemaining()) {
                        batch.add(entry);
                    } else {
                        emptyIndex = entry.index();
                    }
                    applied = entry.index();
                    lastTerm = entry.term();
                }

                // The term is 0 if all entries of the batch were already applied.
                if (lastTerm > 0) {
                    log.awaitDurable(applied, lastTerm);
                }
                if (!batch.isEmpty()) {
                    prefetcher.applying(applied);
                    machine.apply(batch);
                }
                if (emptyIndex == applied && emptyIndex != 0) {
                    machine.appliedEmpty(emptyIndex, lastTerm);
                }
            } catch (Throwable failure) {
                stop(entries, batch, Math.max(1, taken), failure);
                return;
            }
            listener.applied(applied, batch.size(), batchBytes);
            reportIfReady();
        }
    }

    /** Null if the entry is already applied. */
    private @Nullable CommittedEntry next(Iterator entries) {
        long index = entries.getIndex();
        CommittedEntry entry = null;
        if (index > applied) {
            ByteBuffer data = entries.getData().duplicate();
            batchBytes += data.remaining();
            entry = new CommittedEntry(index, entries.getTerm(), data, ProposalClosure.claim(entries.done()));
        }
        entries.next();
        return entry;
    }

    private void stop(Iterator entries, List<CommittedEntry> batch, int taken, Throwable failure) {
        fatal.report(String.format(Locale.ROOT, "entries up to %d cannot be applied", applied), failure);
        var unknown = new RaftException.OutcomeUnknown("the member failed while applying", failure);
        for (CommittedEntry entry : batch) {
            Proposal proposal = entry.proposal();
            if (proposal != null) {
                proposal.failed(unknown);
            }
        }
        // Otherwise jraft would offer the same entries again.
        entries.setErrorAndRollback(taken, new Status(RaftError.ESTATEMACHINE, "apply failed: %s", failure));
    }

    // ---- snapshots

    @Override
    public void onSnapshotSave(SnapshotWriter writer, Closure done) {
        snapshots.save(writer, done);
    }

    @Override
    public boolean onSnapshotLoad(SnapshotReader reader) {
        long before = machine.appliedIndex();
        boolean loaded = snapshots.load(reader);
        if (loaded) {
            if (machine.appliedIndex() > before) {
                prefetcher.start();
            }
            // Also reported when start-up keeps the existing state, whose entries are not replayed.
            applied = Math.max(applied, machine.appliedIndex());
            listener.applied(applied, 0, 0);
        }
        return loaded;
    }

    // ---- leadership

    /** Called after the first entry of the new term, a configuration, is applied, and so after all earlier entries. */
    @Override
    public void onLeaderStart(long newTerm) {
        term = newTerm;
        starting = true;
        reportIfReady();
    }

    /** Keeps the leader of that term from being ready until it has applied its recovery entry. Any thread may call it. */
    void awaitRecovery(long leaderTerm, long index) {
        recovery = new RecoveryEntry(leaderTerm, index);
    }

    private void reportIfReady() {
        if (starting && (recovery.term != term || applied >= recovery.index)) {
            changed(new Leadership(term, self, true, true));
        }
    }

    @Override
    public void onLeaderStop(Status status) {
        changed(following(0));
    }

    @Override
    public void onStartFollowing(LeaderChangeContext context) {
        term = context.getTerm();
        changed(following(PeerIds.memberId(context.getLeaderId())));
    }

    @Override
    public void onStopFollowing(LeaderChangeContext context) {
        term = Math.max(term, context.getTerm());
        changed(following(0));
    }

    private void changed(Leadership leadership) {
        starting = false;
        try {
            listener.leadershipChanged(leadership);
        } catch (Throwable failure) {
            fatal.report("change of leadership to " + leadership, failure);
        }
    }

    @Override
    public void onError(com.alipay.sofa.jraft.error.RaftException e) {
        fatal.report("raft: " + e.getStatus().getErrorMsg(), e);
    }

    @Override
    public void onShutdown() {
        prefetcher.close();
    }

    private Leadership following(long leaderMemberId) {
        return new Leadership(term, leaderMemberId, false, false);
    }
}
