package io.metastore.server.internal.replication;

import io.metastore.api.EtcdError;
import io.metastore.raft.ReadBarrier;
import io.metastore.storage.state.StateMachine;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Delays a linearizable read until the read index is applied. Runs it inline if no wait is needed. */
public final class ReadGate {
    private final ReadBarrier barrier;
    private final @Nullable Upstream upstream;
    private final BooleanSupplier superseded;

    /** Another cluster that acknowledges the writes, while this one is its standby. */
    public interface Upstream {
        boolean isActive();

        /** Completes when every write that it acknowledged before this call is committed in this cluster. */
        CompletableFuture<Void> catchUp();
    }

    public ReadGate(ReadBarrier barrier) {
        this(barrier, null, () -> false);
    }

    private ReadGate(ReadBarrier barrier, @Nullable Upstream upstream, BooleanSupplier superseded) {
        this.superseded = superseded;
        this.barrier = barrier;
        this.upstream = upstream;
    }

    /** A gate for keys, which another cluster writes while this one is its standby or its fenced source. */
    public ReadGate forKeys(Upstream other, StateMachine state) {
        return new ReadGate(barrier, other, () -> FenceStatus.of(state).isSuperseded());
    }

    /** Fails a linearizable read of the latest revision on a fenced source. Call it after the read has passed the gate. */
    public void requireLatest() {
        if (superseded.getAsBoolean()) {
            throw EtcdError.FENCED.exception();
        }
    }

    /** Whether a read can skip {@link #linearizable} because this member is the leader and sole voter. */
    public boolean isOpen() {
        return (upstream == null || !upstream.isActive()) && barrier.isOpen();
    }

    /**
     * Runs {@code read} when every write acknowledged before this call is visible.
     *
     * <p>With a sole voter that leads, at once and inline; else on the caller's event loop after a read-index round.
     */
    public void linearizable(Runnable read, Consumer<Throwable> failed) {
        LoopContext caller = LoopContext.current();
        Thread thread = Thread.currentThread();
        Runnable onPassed = () -> {
            if (caller == null || Thread.currentThread() == thread) {
                read.run();
            } else {
                caller.tell(read);
            }
        };
        Consumer<Throwable> onFailure = cause -> {
            if (caller == null || Thread.currentThread() == thread) {
                failed.accept(cause);
            } else {
                caller.tell(() -> failed.accept(cause));
            }
        };
        if (upstream == null || !upstream.isActive()) {
            barrier.pass(onPassed, onFailure::accept);
            return;
        }
        var _ = upstream.catchUp().whenComplete((committed, failure) -> {
            if (failure == null) {
                barrier.pass(onPassed, onFailure::accept);
            } else {
                onFailure.accept(failure);
            }
        });
    }

    /** Completes when {@link ReadBarrier#pass} lets a read through. It ignores any upstream cluster. */
    public static CompletableFuture<Void> passed(ReadBarrier barrier) {
        CompletableFuture<Void> applied = new CompletableFuture<>();
        barrier.pass(() -> applied.complete(null), applied::completeExceptionally);
        return applied;
    }
}
