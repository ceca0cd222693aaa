package io.metastore.storage.engine;

import org.rocksdb.MutableDBOptionsInterface;

/**
 * Limits bursts of RocksDB background I/O, which delay fsyncs of the Raft log.
 */
enum DiskPace {
    /** For work that has to keep up with the writes. */
    FULL(2 << 20, 1 << 20, false),
    /** For defragmentation, which is long-running and not urgent. */
    GENTLE(128 << 10, 256 << 10, true);

    private final long readaheadBytes;
    private final long bytesPerSync;
    private final boolean awaitsEarlierWrites;

    DiskPace(long readaheadBytes, long bytesPerSync, boolean awaitsEarlierWrites) {
        this.readaheadBytes = readaheadBytes;
        this.bytesPerSync = bytesPerSync;
        this.awaitsEarlierWrites = awaitsEarlierWrites;
    }

    <T extends MutableDBOptionsInterface<T>> T applyTo(T options) {
        return options.setCompactionReadaheadSize(readaheadBytes)
                .setBytesPerSync(bytesPerSync)
                .setStrictBytesPerSync(awaitsEarlierWrites);
    }
}
