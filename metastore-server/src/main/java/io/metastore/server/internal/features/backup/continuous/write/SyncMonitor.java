package io.metastore.server.internal.features.backup.continuous.write;

import io.metastore.server.internal.features.backup.continuous.InSync;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Distinguishes an idle member from a partitioned or lagging one, with periodic ReadIndex rounds. */
final class SyncMonitor {
    /** After a longer ReadIndex round, the member no longer counts as continuously in sync. An election is shorter. */
    private static final long MAX_ROUND_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** All entries committed before {@code nanos}, the end of the period, have been applied. */
    record Confirmation(InSync period, long nanos) {}

    private final InstantSource clock;
    private volatile Confirmation latest = new Confirmation(InSync.NEVER, System.nanoTime());
    private CompletableFuture<Void> round = CompletableFuture.completedFuture(null);

    SyncMonitor(InstantSource clock) {
        this.clock = clock;
    }

    Confirmation latest() {
        return latest;
    }

    /** Starts a round unless one is in flight. Call it from one thread. */
    void tick(Supplier<CompletableFuture<Void>> catchUp) {
        if (!round.isDone()) {
            return;
        }
        long nanos = System.nanoTime();
        long millis = clock.millis();
        round = catchUp.get().thenRun(() -> {
            boolean keptUp = System.nanoTime() - latest.nanos() <= MAX_ROUND_NANOS;
            long from = Math.min(keptUp ? latest.period().from() : Long.MAX_VALUE, clock.millis());
            latest = new Confirmation(new InSync(from, millis), nanos);
        });
    }
}
