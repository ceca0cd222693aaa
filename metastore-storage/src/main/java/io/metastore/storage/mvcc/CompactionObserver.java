package io.metastore.storage.mvcc;

/**
 * Notified of the physical removal of compacted history, on the compaction thread. Must not block.
 */
public interface CompactionObserver {
    CompactionObserver NONE = new CompactionObserver() {
        @Override
        public void slice(long nanos) {}

        @Override
        public void finished(long nanos, long erased) {}
    };

    /**
     * One slice was erased. Writers may be blocked for the duration of a slice.
     */
    void slice(long nanos);

    /**
     * A compaction has finished or was abandoned.
     * @param nanos the time since its first slice, including pauses
     * @param erased the number of records removed
     */
    void finished(long nanos, long erased);
}
