package io.metastore.server.data;

import org.jspecify.annotations.Nullable;

/**
 * A member cannot start. The message is for the operator.
 */
public final class StartException extends Exception {
    private static final long serialVersionUID = 1;

    /** The failures that a program may want to handle. */
    public enum Kind {
        REMOVED,
        DATA_LOST,
        TIMELINE_MISMATCH,
        DIRECTORY_IN_USE,
        ADDRESS_UNAVAILABLE,
        MISSING_DEPENDENCY,
        RESTORE_FAILED,
        OTHER
    }

    private final Kind kind;

    public StartException(String message) {
        this(Kind.OTHER, message, null);
    }

    public StartException(String message, Throwable cause) {
        this(Kind.OTHER, message, cause);
    }

    public StartException(Kind kind, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
