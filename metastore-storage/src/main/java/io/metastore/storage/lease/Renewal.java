package io.metastore.storage.lease;

import java.util.concurrent.CompletableFuture;

/** The result of renewing a lease. */
public sealed interface Renewal {

    /**
     * The lease has its full TTL again.
     * @param clearCheckpoint whether a checkpoint with a shorter TTL must be cleared through the
     * log before responding
     */
    record Renewed(long ttlSeconds, boolean clearCheckpoint) implements Renewal {}

    record Unknown() implements Renewal {}

    /**
     * The lease expired before the renewal, and its revocation is pending.
     * @param gone completes with true once the lease is revoked, or false if this member is
     * demoted. It completes on the apply thread, so dependent work must use the {@code …Async}
     * methods
     */
    record Expiring(CompletableFuture<Boolean> gone) implements Renewal {}

    /**
     * This member does not track lease expiry.
     */
    record NotPrimary() implements Renewal {}
}
