package io.metastore.server.internal.replication;

import io.metastore.internal.concurrent.Completions;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicReference;

/** Gives turns to one holder at a time, in FIFO order. A turn expires, because its holder may have crashed. Thread-safe. */
final class TurnQueue {
    private final Duration maxWait;
    private final Duration lifetime;
    private final ScheduledExecutorService timer;
    private final Map<Long, CompletableFuture<Void>> ends = new ConcurrentHashMap<>();

    /** Completes when all turns so far have ended. */
    private final AtomicReference<CompletableFuture<Void>> last =
            new AtomicReference<>(CompletableFuture.completedFuture(null));

    /** @param lifetime counts from the request for a turn */
    TurnQueue(Duration maxWait, Duration lifetime, ScheduledExecutorService timer) {
        this.timer = timer;
        this.maxWait = maxWait;
        this.lifetime = lifetime;
    }

    /** Completes with true when it is this ID's turn, or with false after the longest wait. */
    CompletableFuture<Boolean> take(long id) {
        CompletableFuture<Void> ended = new CompletableFuture<>();
        CompletableFuture<Void> allEnded = new CompletableFuture<>();
        CompletableFuture<Void> before = last.getAndSet(allEnded);
        ends.put(id, ended);
        var _ = Completions.orTimeout(ended, lifetime, timer)
                .handle((_, _) -> ends.remove(id))
                .runAfterBoth(before, () -> allEnded.complete(null));
        return Completions.orTimeout(before.thenApply(free -> true), maxWait, timer)
                .exceptionally(timedOut -> false)
                .whenComplete((granted, failure) -> {
                    if (!granted) {
                        end(id);
                    }
                });
    }

    void end(long id) {
        CompletableFuture<Void> ended = ends.get(id);
        if (ended != null) {
            ended.complete(null);
        }
    }
}
