package io.metastore.server.internal.features.standby.source;

import io.metastore.api.EtcdError;
import io.metastore.internal.remote.CallException;

/** A failure to follow or promote. The message is for the operator. */
public final class StandbyException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    public enum Kind {
        /** Another attempt may succeed. */
        TRANSIENT,
        /** A watch cannot deliver the next revision. */
        NEEDS_SNAPSHOT,
        /** The endpoints belong to another cluster. */
        OTHER_CLUSTER,
        /** The source no longer has the history that the standby copied. */
        DIVERGED
    }

    private final Kind kind;

    public StandbyException(String message) {
        this(Kind.TRANSIENT, message);
    }

    StandbyException(Kind kind, String message) {
        super(message);
        this.kind = kind;
    }

    public static StandbyException diverged(String evidence) {
        return new StandbyException(Kind.DIVERGED, "the source has gone back in time: " + evidence);
    }

    public static StandbyException needsSnapshot(String reason) {
        return new StandbyException(Kind.NEEDS_SNAPSHOT, reason);
    }

    public static StandbyException of(Throwable failure) {
        if (failure instanceof StandbyException known) {
            return known;
        }
        StandbyException wrapped = new StandbyException(
                failure instanceof CallException
                        ? "request to the source failed: " + failure.getMessage()
                        : failure.toString());
        wrapped.initCause(failure);
        return wrapped;
    }

    /** Whether the source has auth enabled, and rejects the standby's credentials. */
    public boolean isAccessDenied() {
        return getCause() instanceof CallException call
                && (call.error() == EtcdError.USER_EMPTY
                        || call.error() == EtcdError.AUTH_FAILED
                        || call.error() == EtcdError.PERMISSION_DENIED);
    }

    public Kind kind() {
        return kind;
    }

    public String reason() {
        return getMessage() + (isAccessDenied() ? "; --standby-user or --standby-cert needs the root role there" : "");
    }
}
