package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.ConfigurationEntry;
import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.storage.LogManager;
import com.alipay.sofa.jraft.util.ThreadPoolsFactory;
import io.metastore.raft.Proposal;
import io.metastore.raft.RaftException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Appends proposals, and sends them to followers, on the proposing thread. {@code Node.apply} hands them to one thread
 * for the append and to another for each follower, which costs more than the work itself. It also reports rejected
 * and possibly appended entries with the same error code.
 *
 * <p>The proposing thread never waits for the node lock: under contention an executor takes over. Proposals keep their
 * order. Thread-safe.
 */
public final class LeaderAppender {
    private static final int MAX_BATCH = 256;
    private static final int MAX_INLINE_BYTES = 64 << 10;
    /** With more unacknowledged entries, a hand-off lets batches grow, and keeps disk reads off the caller's thread. */
    private static final int MAX_INLINE_LAG = 2;

    /**
     * An entry to append.
     *
     * @param term the only term in which it may be appended, or {@link Proposal#ANY_TERM}
     * @param done receives the outcome if the entry was appended
     * @param refused is called instead if it was not
     */
    public record Append(ByteBuffer data, long term, Closure done, Consumer<RaftException> refused) {}

    private final PatchedNode node;
    private final NodeInternals internals;
    private final Executor executor;
    private final Runnable onDurable;
    private final Queue<Append> queue = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean drainQueued = new AtomicBoolean();

    /**
     * @param executor may block on the node lock
     * @param onDurable runs after the leader's own fsync, which may have advanced the commit index
     */
    public LeaderAppender(PatchedNode node, Executor executor, Runnable onDurable) {
        this.node = node;
        this.internals = node.internals();
        this.executor = executor;
        this.onDurable = onDurable;
    }

    public void append(Append append) {
        queue.add(append);
        if (!drainQueued.get() && node.exclusiveLock().tryLock()) {
            appendBatchAndUnlock();
        }
        if (!queue.isEmpty() && drainQueued.compareAndSet(false, true)) {
            try {
                executor.execute(this::drain);
            } catch (RejectedExecutionException stopped) {
                drain(); // rejects all queued proposals
            }
        }
    }

    private void drain() {
        drainQueued.set(false);
        while (!queue.isEmpty()) {
            node.exclusiveLock().lock();
            appendBatchAndUnlock();
        }
    }

    private void appendBatchAndUnlock() {
        List<Runnable> afterUnlock = new ArrayList<>();
        try {
            List<LogEntry> entries = takeBatch(afterUnlock);
            if (!entries.isEmpty()) {
                appendToLog(entries, afterUnlock);
            }
        } finally {
            node.exclusiveLock().unlock();
        }
        afterUnlock.forEach(Runnable::run);
    }

    private List<LogEntry> takeBatch(List<Runnable> afterUnlock) {
        long term = internals.term();
        ConfigurationEntry voters = internals.configuration();
        boolean isLeader = node.isLeader(false);
        boolean full = isLeader && !internals.log().hasAvailableCapacityToAppendEntries(1);
        List<LogEntry> entries = new ArrayList<>();
        for (int taken = 0; taken < MAX_BATCH; taken++) {
            Append next = queue.poll();
            if (next == null) {
                break;
            }
            if (full) {
                afterUnlock.add(refusal(next, RaftException.Reason.BUSY, "too many requests"));
            } else if (isLeader
                    && (next.term() == Proposal.ANY_TERM || next.term() == term)
                    && internals
                            .ballotBox()
                            .appendPendingTask(
                                    voters.getConf(), voters.isStable() ? null : voters.getOldConf(), next.done())) {
                LogEntry entry = new LogEntry(EntryType.ENTRY_TYPE_DATA);
                entry.getId().setTerm(term);
                entry.setData(next.data());
                entries.add(entry);
            } else {
                afterUnlock.add(refusal(next, RaftException.Reason.NOT_LEADER, "this member is not the leader"));
            }
        }
        return entries;
    }

    private static Runnable refusal(Append append, RaftException.Reason reason, String message) {
        return () -> append.refused().accept(new RaftException.Refused(reason, message));
    }

    private void appendToLog(List<LogEntry> entries, List<Runnable> afterUnlock) {
        long bytes = 0;
        for (LogEntry entry : entries) {
            bytes += entry.getData().remaining();
        }
        List<NodeInternals.IdleReplicator> idle = new ArrayList<>();
        if (bytes <= MAX_INLINE_BYTES) {
            internals.takeIdleReplicators(idle);
        }
        Durable durable = new Durable(entries);
        internals.log().appendEntries(entries, durable);
        for (NodeInternals.IdleReplicator replicator : idle) {
            afterUnlock.add(() -> resume(replicator, durable.getFirstLogIndex()));
        }
    }

    private void resume(NodeInternals.IdleReplicator replicator, long firstNewIndex) {
        long lag = firstNewIndex - Replicator.getNextIndexUnsafe(replicator.id());
        if (lag <= MAX_INLINE_LAG && !replicator.id().isLocked()) {
            replicator.run();
        } else {
            var _ = ThreadPoolsFactory.runInThread(node.getGroupId(), replicator);
        }
    }

    /** Counts the leader towards the quorum. The log storage reports a failed write as fatal. */
    private final class Durable extends LogManager.StableClosure {
        Durable(List<LogEntry> entries) {
            super(entries);
        }

        @Override
        public void run(Status status) {
            if (status.isOk()) {
                internals.ballotBox().commitAt(firstLogIndex, firstLogIndex + nEntries - 1, node.getServerId());
                onDurable.run();
            }
        }
    }
}
