package io.metastore.embedded.client;

import org.jspecify.annotations.Nullable;

/** A failed request. The subclass says whether it may have taken effect, and {@link #reason} says why it failed. */
public abstract sealed class MetaStoreException extends RuntimeException
        permits RejectedException, OutcomeUnknownException {
    /** Why a request failed. */
    public enum Reason {
        /** The request is malformed, exceeds a limit or names a future revision. */
        INVALID_REQUEST,
        /** The credentials are missing or wrong. */
        UNAUTHENTICATED,
        /** The user lacks a permission. */
        PERMISSION_DENIED,
        /** The revision has been compacted, or was lost because the cluster was restored or replaced. */
        COMPACTED,
        /** The lease has expired or was revoked. */
        LEASE_NOT_FOUND,
        /** The store is full. */
        NO_SPACE,
        /** The CORRUPT alarm is active. */
        CORRUPT,
        /** The member is not ready, has no leader, is overloaded or did not respond in time. A later request can succeed. */
        UNAVAILABLE,
        /** The member, test cluster or remote client is closed. */
        CLOSED,
        /** The calling thread was interrupted. Its interrupt flag is set. */
        INTERRUPTED,
        /** The message names the cause. */
        OTHER,
        /** A condition that was passed to {@link Transaction#require} is false. */
        CONDITION_FAILED
    }

    private final Reason reason;

    MetaStoreException(Reason reason, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
