package io.metastore.embedded.client;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A time to live for keys. The cluster deletes them when the lease expires or is closed. */
public interface Lease extends AutoCloseable {
    long id();

    /** Returns the granted time to live: whole seconds, and at least the cluster's minimum. */
    Duration ttl();

    /** Renews the lease in the background until it is closed or lost. Returns this lease. */
    Lease keepAlive();

    /** Returns false once the lease is {@linkplain #whenLost lost}. Sends no request. */
    default boolean isAlive() {
        return !whenLost().isDone();
    }

    /**
     * Completes when the lease can no longer be relied on: no renewal succeeded within its time to live, a renewal found it
     * revoked, or the lease or its member was closed.
     */
    CompletableFuture<Void> whenLost();

    /** Revokes the lease. In an outage it returns within three seconds, and the client retries until it is closed. */
    @Override
    void close();
}
