package io.metastore.bench.client;

/** Receives the responses for a list of watchers. */
public interface WatchListener {
    /** The watcher index of an event whose watch ID was never requested. */
    int UNKNOWN_WATCHER = -1;

    default void onCreated() {}

    void onEvent(int watcher, boolean put, KeyValueView kv, long nowNanos);

    /** A watcher was canceled or its stream failed. */
    void onFailure(String message);
}
