package io.metastore.embedded.recipes;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/** The futures of a registration's updates, oldest first. A write completes those that preceded it. Not thread-safe. */
final class PendingUpdates {
    /** Bounds the memory in an outage. Further updates share the latest future. */
    private static final int MAX_FUTURES = 10_000;

    /** A dependent stage must not block the recipe's thread. */
    private final Executor callbacks;

    private final List<CompletableFuture<Void>> futures = new ArrayList<>();
    /** The number of futures that the write in flight completes. */
    private int covered;

    PendingUpdates(Executor callbacks) {
        this.callbacks = callbacks;
    }

    CompletableFuture<Void> add() {
        if (futures.size() < MAX_FUTURES) {
            futures.add(new CompletableFuture<>());
        }
        int last = futures.size() - 1;
        if (futures.getLast().isDone()) { // its caller has canceled it
            futures.set(last, new CompletableFuture<>());
        }
        covered = Math.min(covered, last);
        return futures.getLast();
    }

    /** Call when a write takes the latest value. */
    void onWriteStarted() {
        covered = futures.size();
    }

    void onWriteStored() {
        take(covered).forEach(future -> callbacks.execute(() -> future.complete(null)));
    }

    void failAll(RuntimeException cause) {
        CompletionException failure = new CompletionException(cause);
        take(futures.size()).forEach(future -> callbacks.execute(() -> future.completeExceptionally(failure)));
    }

    private List<CompletableFuture<Void>> take(int count) {
        List<CompletableFuture<Void>> oldest = futures.subList(0, count);
        List<CompletableFuture<Void>> taken = List.copyOf(oldest);
        oldest.clear();
        covered = 0;
        return taken;
    }
}
