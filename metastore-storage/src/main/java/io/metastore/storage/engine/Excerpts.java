package io.metastore.storage.engine;

import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Collects a {@link StateExcerpt} in memory that does not grow with the state. */
final class Excerpts implements RecordSink {
    /** Larger rows are undo records and a standby's spool. */
    private static final int MAX_META_BYTES = 16 << 10;

    private final MemoryEngine rows = new MemoryEngine();
    private final EngineBatch batch = rows.newBatch();
    private byte @Nullable [] newestRecord;

    private Excerpts() {}

    static StateExcerpt read(Path directory) {
        Excerpts sink = new Excerpts();
        if (CheckpointFormat.of(directory) == CheckpointFormat.MEMORY) {
            MemoryDump.read(directory, sink);
        } else {
            RocksConversion.readExcerpt(directory, sink);
        }
        if (sink.newestRecord != null) {
            sink.batch.put(Bucket.REV, sink.newestRecord, new byte[0]);
        }
        sink.rows.write(sink.batch);
        FormatVersion.check(sink.rows, directory.toString());
        return new StateExcerpt(sink.rows);
    }

    @Override
    public void put(Bucket bucket, byte[] key, byte[] value) {
        if (bucket == Bucket.REV) {
            newestRecord = key;
        } else if (bucket == Bucket.MEMBER || (bucket == Bucket.META && value.length <= MAX_META_BYTES)) {
            batch.put(bucket, key, value);
        }
    }
}
