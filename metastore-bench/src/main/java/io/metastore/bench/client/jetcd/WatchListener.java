package io.metastore.bench.client.jetcd;

/** What one watcher is told, in order, on a thread of jetcd's. */
public interface WatchListener {
    void created();

    void event(boolean put, long revision, byte[] value);

    /** An error; jetcd may go on after it. */
    void failed(String why);
}
