package io.metastore.embedded.client;

import java.util.concurrent.CompletableFuture;

/**
 * An acquired cluster-wide lock, compatible with {@code etcdctl lock}. It is not reentrant and not tied to a thread.
 *
 * <p>A paused or partitioned holder loses the lock when its lease expires, and no distributed lock can make it notice in time.
 * Protect writes with {@link #guard} or
 * {@link #fencingToken}.
 */
public interface Lock extends AutoCloseable {
    /** Returns a transaction condition that is true only while this lock is held. */
    Condition guard();

    /** Returns a number that is greater for each later holder, so that other systems can reject an earlier one. */
    long fencingToken();

    /** Returns the ID of the lease that the client keeps alive for this lock. */
    default long leaseId() {
        return lease().id();
    }

    /** Returns that lease, for keys that must not outlive the lock. Close the lock, not its lease. */
    Lease lease();

    /** Returns false once {@link #whenLost} has completed. Sends no request. */
    default boolean isHeld() {
        return !whenLost().isDone();
    }

    /**
     * Completes when the lock is released or may have passed to another holder. No client that is cut off from the cluster can
     * know whether it has.
     */
    CompletableFuture<Void> whenLost();

    /** Releases the lock. In an outage it returns within three seconds, and the client retries until it is closed. */
    @Override
    void close();
}
