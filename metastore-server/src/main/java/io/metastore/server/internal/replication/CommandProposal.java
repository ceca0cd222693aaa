package io.metastore.server.internal.replication;

import io.metastore.raft.CommittedEntry;
import io.metastore.raft.Proposal;
import io.metastore.raft.RaftException;
import io.metastore.server.internal.base.metrics.RequestMetrics;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * The commands of one Raft entry, with the listener that waits for each.
 *
 * <p>Settled once: by the apply thread with outcomes, by Raft with a failure, by a timeout, or by a new
 * proposal that takes over its listeners.
 */
final class CommandProposal implements Proposal {
    private final ByteBuffer data;
    private final long sequence;
    private volatile List<Command> commands;
    private volatile List<OutcomeListener> listeners;
    private final LoopContext origin;
    private final long startNanos;
    private final LongSupplier nanoTime;
    private final BiConsumer<CommandProposal, RaftException> onFailure;
    private final LongAdder failures;
    private final RequestMetrics metrics;
    private final AtomicBoolean settled = new AtomicBoolean();
    private volatile long term = ANY_TERM;
    private volatile boolean taken;

    /**
     * @param onFailure called when Raft cannot confirm that the proposal was applied
     * @param startNanos when the first of the commands came
     * @param failures counts failed requests
     */
    CommandProposal(
            ByteBuffer data,
            long sequence,
            List<Command> commands,
            List<OutcomeListener> listeners,
            LoopContext origin,
            long startNanos,
            LongSupplier nanoTime,
            BiConsumer<CommandProposal, RaftException> onFailure,
            LongAdder failures,
            RequestMetrics metrics) {
        this.failures = failures;
        this.metrics = metrics;
        this.data = data;
        this.sequence = sequence;
        this.onFailure = onFailure;
        this.commands = commands;
        this.listeners = listeners;
        this.origin = origin;
        this.startNanos = startNanos;
        this.nanoTime = nanoTime;
    }

    @Override
    public ByteBuffer data() {
        return data;
    }

    @Override
    public long expectedTerm() {
        return term;
    }

    /** Sets the only term in which this member may append it. */
    void bindTo(long leaderTerm) {
        term = leaderTerm;
    }

    long sequence() {
        return sequence;
    }

    List<Command> commands() {
        return commands;
    }

    List<OutcomeListener> listeners() {
        return listeners;
    }

    LoopContext origin() {
        return origin;
    }

    long startNanos() {
        return startNanos;
    }

    void executed(int command, CommittedEntry entry, long nanos) {
        OutcomeListener listener = listeners.get(command);
        listener.committed(entry.index(), entry.proposal() != null);
        listener.executed(nanos);
    }

    boolean isSettled() {
        return settled.get();
    }

    /** Returns whether this call settled the proposal. The caller is then responsible for its listeners. */
    boolean settle() {
        return settled.compareAndSet(false, true);
    }

    /** Records that the apply thread has found its entry by sequence number. */
    void taken() {
        taken = true;
    }

    boolean isTaken() {
        return taken;
    }

    /** Called on the submitter's thread. */
    void deliver(List<Outcome> outcomes) {
        if (settle()) {
            metrics.answered(commands, nanoTime.getAsLong() - startNanos);
            for (int i = 0; i < listeners.size(); i++) {
                listeners.get(i).applied(outcomes.get(i));
            }
            // The proposer queues this proposal a little longer, but its requests are no longer charged.
            commands = List.of();
            listeners = List.of();
            return;
        }
        for (int i = 0; i < listeners.size(); i++) {
            Consumer<Outcome> late = listeners.get(i).lateListener();
            if (late != null) {
                late.accept(outcomes.get(i));
            }
        }
    }

    boolean hasLateListener() {
        return listeners.stream().anyMatch(listener -> listener.lateListener() != null);
    }

    @Override
    public void failed(RaftException cause) {
        onFailure.accept(this, cause);
    }

    /** Thread-safe. */
    void failOnOrigin(Throwable cause) {
        if (!origin.tell(() -> fail(cause))) {
            settled.set(true);
        }
    }

    /** Called on the submitter's thread. */
    void fail(Throwable cause) {
        if (settle()) {
            failures.add(listeners.size());
            metrics.failed(commands, nanoTime.getAsLong() - startNanos);
            for (OutcomeListener listener : listeners) {
                listener.failed(cause);
            }
        }
    }
}
