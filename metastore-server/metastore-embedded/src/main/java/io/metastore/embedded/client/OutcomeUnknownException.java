package io.metastore.embedded.client;

import org.jspecify.annotations.Nullable;

/**
 * The request may have been applied, or may still be, for example after a timeout or a leader failure. A read is safe to
 * retry. Retry a write only if it is idempotent or guarded by a {@link Condition}.
 */
public final class OutcomeUnknownException extends MetaStoreException {
    public OutcomeUnknownException(Reason reason, String message, @Nullable Throwable cause) {
        super(reason, message, cause);
    }
}
