package io.metastore.storage.watch;

import io.metastore.storage.mvcc.KeyRange;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a stream may see a range: when a watch is created, and again when permissions have changed. Called on the
 * stream's lane.
 */
@FunctionalInterface
public interface WatchGuard {
    /** For members without access control. */
    WatchGuard OPEN = range -> null;

    /**
     * Returns null if allowed, otherwise the cancel reason for the client.
     */
    @Nullable
    String refusal(KeyRange range);

    /** Called once for each range that {@link #refusal} has allowed, when its watch has ended or could not start. This
     * method and {@link #lost} get the same object, and no two watches share one. */
    default void release(KeyRange range) {}

    /**
     * False from a change of the stream's permissions until {@link #takeChanges}. It turns false before any later revision can
     * be read, and the stream accepts no events meanwhile.
     */
    default boolean isCurrent() {
        return true;
    }

    /**
     * Makes {@link #loginReason} and {@link #lost} reflect the changes since the last call. If it returns true, the caller must
     * act on them in the same task.
     */
    default boolean takeChanges() {
        return false;
    }

    /**
     * Why the stream needs new credentials, as after auth was enabled or its user's password has changed; null if it does not.
     */
    default @Nullable String loginReason() {
        return null;
    }

    /**
     * Rechecks an existing watch. Returns null if every change has allowed it, otherwise the cancel reason.
     */
    default @Nullable String lost(KeyRange range) {
        return null;
    }

    /** Sets the task that runs, on any thread, once a logout has ended the stream's token. */
    default void onLogout(Runnable recheck) {}

    /** Called once, when the stream has closed. */
    default void close() {}
}
