package io.metastore.embedded;

import org.jspecify.annotations.Nullable;

/** A member could not start, or has found out later that it must not run. It has released its resources. */
public final class StartupException extends RuntimeException {
    /** Why a member could not start. The message has the details and the remedy. */
    public enum Reason {
        /** The cluster has removed this member. With an empty data directory, it can join as a new one. */
        REMOVED,
        /** The cluster knows this member, but its data is gone. */
        DATA_LOST,
        /** The member's data and that of its peers belong to different timelines, as after a restore of only some. */
        TIMELINE_MISMATCH,
        /** Another member has locked the data directory. */
        DIRECTORY_IN_USE,
        /** A port is in use, or its address is not one of this machine's. */
        ADDRESS_UNAVAILABLE,
        /** A library is missing, such as RocksDB, or has a version that does not work. */
        MISSING_DEPENDENCY,
        /** The backup is missing or corrupt, or could not be written to the data directory. */
        RESTORE_FAILED,
        /** The cluster that was passed to {@code join} is unreachable, or has refused the member. */
        JOIN_FAILED,
        /** The member was closed or its thread interrupted. */
        CANCELLED,
        /** The message names the cause. */
        OTHER
    }

    private final Reason reason;

    public StartupException(Reason reason, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.reason = reason;
    }

    public Reason reason() {
        return reason;
    }
}
