package io.metastore.raft.internal.workaround;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Replaces an outdated snapshot before it is sent. jraft sends the latest one however old it is, and a follower applies
 * entries much more slowly than it downloads their result. Thread-safe.
 */
public final class SnapshotRefresh {
    /** Under heavy writes a snapshot is outdated as soon as it is complete, and must still be sent. */
    private static final long MIN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(30);

    private static final long TIMEOUT_SECONDS = 60;

    private final BooleanSupplier outdated;
    private final Supplier<CompletableFuture<Void>> takeSnapshot;
    private final LongSupplier nanoTime;
    private final ScheduledExecutorService timer;
    private CompletableFuture<Void> latest = CompletableFuture.completedFuture(null);
    private volatile long notBeforeNanos;

    public SnapshotRefresh(
            BooleanSupplier outdated,
            Supplier<CompletableFuture<Void>> takeSnapshot,
            LongSupplier nanoTime,
            ScheduledExecutorService timer) {
        this.timer = timer;
        this.outdated = outdated;
        this.takeSnapshot = takeSnapshot;
        this.nanoTime = nanoTime;
        this.notBeforeNanos = nanoTime.getAsLong();
    }

    /** Empty if the current snapshot may be sent. Otherwise completes when it has been replaced, or could not be. */
    public synchronized Optional<CompletableFuture<Void>> refresh() {
        if (latest.isDone()) {
            if (nanoTime.getAsLong() - notBeforeNanos < 0 || !outdated.getAsBoolean()) {
                return Optional.empty();
            }
            CompletableFuture<Void> snapshot = takeSnapshot.get().copy();
            try {
                var _ = timer.schedule(() -> snapshot.complete(null), TIMEOUT_SECONDS, TimeUnit.SECONDS);
            } catch (RejectedExecutionException stopped) {
                return Optional.empty();
            }
            latest = snapshot.handle((taken, failure) -> {
                notBeforeNanos = nanoTime.getAsLong() + MIN_INTERVAL_NANOS;
                return null;
            });
        }
        return Optional.of(latest);
    }
}
