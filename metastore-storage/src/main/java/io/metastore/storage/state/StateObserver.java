package io.metastore.storage.state;

/**
 * Receives the durations of operations on the whole state, on the thread that ran them. Must not
 * block.
 */
public interface StateObserver {
    StateObserver NONE = new StateObserver() {
        @Override
        public void hashed(long nanos) {}

        @Override
        public void hashedRevision(long nanos) {}

        @Override
        public void defragmented(long nanos) {}

        @Override
        public void backedUp(long nanos) {}
    };

    void hashed(long nanos);

    /**
     * A HashKV request completed or was rejected.
     */
    void hashedRevision(long nanos);

    void defragmented(long nanos);

    /**
     * A backup was closed, whether or not it was fully read.
     */
    void backedUp(long nanos);
}
