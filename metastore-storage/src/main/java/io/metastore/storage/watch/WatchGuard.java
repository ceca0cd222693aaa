package io.metastore.storage.watch;

import io.metastore.storage.mvcc.KeyRange;
import org.jspecify.annotations.Nullable;

/** Decides whether a stream may see a range: when a watch is created, and again when permissions have changed. */
@FunctionalInterface
public interface WatchGuard {
    /** For members without access control. */
    WatchGuard OPEN = range -> null;

    /**
     * Returns null if allowed, otherwise the cancel reason for the client.
     */
    @Nullable
    String refusal(KeyRange range);

    /**
     * Whether the stream was opened without credentials and now needs them.
     */
    default boolean needsLogin() {
        return false;
    }

    /**
     * Rechecks an existing watch. Returns null if it is still allowed, otherwise the cancel reason.
     */
    default @Nullable String lost(KeyRange range) {
        return null;
    }
}
