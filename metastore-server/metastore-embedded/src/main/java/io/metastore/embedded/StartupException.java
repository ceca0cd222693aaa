package io.metastore.embedded;

import org.jspecify.annotations.Nullable;

/** A member could not start. The message names the cause, and the member has released its resources. */
public final class StartupException extends RuntimeException {
    public StartupException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
