package io.metastore.embedded.internal.locks;

import static java.util.Objects.requireNonNull;

import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.leases.GrantedLease;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;

/** The future of a lock or campaign. After cancelling it, a caller can wait until its key has left the queue. */
public final class Acquisition<T> extends CompletableFuture<T> {
    private final AtomicReference<CompletableFuture<Void>> released;

    Acquisition() {
        this(new AtomicReference<>(CompletableFuture.completedFuture(null)));
    }

    private Acquisition(AtomicReference<CompletableFuture<Void>> released) {
        this.released = released;
    }

    public static <T> CompletableFuture<T> deliver(Acquisition<? extends T> request, Executor executor) {
        return Futures.deliver(request, executor, new Acquisition<T>(request.released));
    }

    /** Call before creating the key. */
    void attach(GrantedLease lease) {
        released.set(lease.whenRevoked());
    }

    /** Completes when the candidate's lease is revoked, or at once if it has none yet. */
    public CompletableFuture<Void> whenReleased() {
        return requireNonNull(released.get()).copy();
    }
}
