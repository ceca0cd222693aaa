package io.metastore.embedded.client;

import org.jspecify.annotations.Nullable;

/**
 * The response was lost, for example after a timeout or a leader failure. No distributed system can tell its client more: the
 * request may have been applied, or may still be. A read is safe to retry. Retry a write only if it is idempotent or guarded by a {@link Condition}.
 */
public final class OutcomeUnknownException extends MetaStoreException {
    public OutcomeUnknownException(Reason reason, String message, @Nullable Throwable cause) {
        super(reason, message, cause);
    }
}
