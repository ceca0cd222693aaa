package io.metastore.embedded.internal.leases;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.metastore.internal.remote.CallTimer;
import java.time.Duration;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Limits how long closing waits for leases to be revoked. All revocations of a client share one timeout, which starts again whenever one
 * succeeds. So without a quorum, closing a hundred locks takes no longer than closing one. Thread-safe.
 */
final class Revocations {
    /** Longer than most elections, and leaves a member time to stop within five seconds. */
    static final Duration TIMEOUT = Duration.ofSeconds(3);

    private final CallTimer timer;

    @GuardedBy("this")
    private final Set<CompletableFuture<Void>> pending = Collections.newSetFromMap(new IdentityHashMap<>());

    @GuardedBy("this")
    private long progressNanos;

    Revocations(CallTimer timer) {
        this.timer = timer;
    }

    /** Completes {@code awaited} when the timeout has passed. The revocation then continues in the background. */
    void onStarted(CompletableFuture<Void> awaited) {
        synchronized (this) {
            if (pending.isEmpty()) {
                progressNanos = System.nanoTime();
            }
            pending.add(awaited);
        }
        check(awaited);
    }

    @SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
    void onFinished(CompletableFuture<Void> awaited) {
        synchronized (this) {
            pending.remove(awaited);
            progressNanos = System.nanoTime();
        }
        awaited.complete(null);
    }

    private void check(CompletableFuture<Void> awaited) {
        Duration left = timeLeft();
        if (left.isNegative() || timer.executor().isShutdown()) {
            awaited.complete(null);
        } else if (!awaited.isDone()) {
            var next = timer.schedule(left, () -> check(awaited));
            var _ = awaited.thenRun(() -> next.cancel(false));
        }
    }

    private synchronized Duration timeLeft() {
        return TIMEOUT.minusNanos(System.nanoTime() - progressNanos);
    }
}
