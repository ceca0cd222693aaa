package io.metastore.raft.log;

/** Receives disk latencies on the log's writer thread. Must not block. */
public interface LogObserver {
    LogObserver NONE = new LogObserver() {
        @Override
        public void written(long bytes, long nanos) {}

        @Override
        public void synced(long nanos) {}
    };

    /** Records were written to the page cache. */
    void written(long bytes, long nanos);

    /** An fsync of records begins. */
    default void syncing() {}

    /** Records were fsynced. */
    void synced(long nanos);

    /** The records that were just fsynced are these entries. */
    default void appended(long firstIndex, long lastIndex) {}
}
