package io.metastore.bench.client;

import org.jspecify.annotations.Nullable;

/** Receives the responses for a list of watchers. */
public interface WatchListener {
    /** The watcher index of an event whose watch ID was never requested. */
    int UNKNOWN_WATCHER = -1;

    default void onCreated() {}

    void onEvent(int watcher, boolean put, KeyValueView kv, @Nullable KeyValueView previous, long nowNanos);

    /** Follows the events of one response. The size is 0 if the client does not expose it. */
    default void onBatchEnd(int bytes) {}

    /** A watcher was canceled or its stream failed. */
    void onFailure(String message);
}
