package io.metastore.embedded.recipes;

import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.Leadership;
import io.metastore.embedded.client.Lease;
import io.metastore.embedded.internal.calls.Futures;
import java.util.concurrent.CompletableFuture;

/** A leadership as a {@link LeaderLatch} hands it out. It ends before its lease, which the latch revokes after {@code onLost}. Thread-safe. */
final class LatchTerm implements Leadership {
    private final Leadership held;
    private final Recipe latch;
    private final CompletableFuture<Void> resigned = new CompletableFuture<>();
    private final CompletableFuture<Void> stopped = new CompletableFuture<>();

    LatchTerm(Leadership held, Recipe latch) {
        this.held = held;
        this.latch = latch;
    }

    void resign() {
        resigned.complete(null);
    }

    /** Call when {@code onLost} has returned. */
    void markStopped() {
        stopped.complete(null);
    }

    @Override
    public Condition guard() {
        return held.guard();
    }

    @Override
    public long fencingToken() {
        return held.fencingToken();
    }

    @Override
    public Lease lease() {
        return held.lease();
    }

    @Override
    public boolean isHeld() {
        return !resigned.isDone() && held.isHeld();
    }

    @Override
    public CompletableFuture<Void> whenLost() {
        if (resigned.isDone()) {
            return resigned.copy();
        }
        CompletableFuture<Void> lost = held.whenLost();
        var _ = resigned.thenRunAsync(() -> lost.complete(null), latch.callbacks);
        return lost;
    }

    @Override
    public boolean proclaim(String value) {
        return held.proclaim(value);
    }

    /** Waits for the revocation, unless the listener is slow or is the caller. */
    @Override
    public void close() {
        resign();
        if (!latch.isOwnThread() && Futures.awaitQuietly(stopped, Recipe.LISTENER_GRACE)) {
            held.close();
        }
    }
}
