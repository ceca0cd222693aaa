package io.metastore.storage.engine;

import java.nio.file.Path;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An ordered key-value store with buckets and atomic batches. Thread-safe; callers coordinate their
 * writes. Writes are durable only after {@link #flush}, but a crash always preserves a prefix of
 * the batches.
 * <p>Disk failures throw {@link EngineException}. After {@link #close} every call throws {@link
 * EngineClosedException}.
 */
public interface KvEngine extends EngineReader, AutoCloseable {

    /**
     * Like {@link #cursor}, in descending order.
     */
    Cursor reverseCursor(Bucket bucket, byte @Nullable [] from, byte @Nullable [] to);

    /**
     * Takes a snapshot of all buckets, in microseconds and without blocking.
     */
    EngineSnapshot snapshot();

    /**
     * Creates an on-heap batch for one thread, reusable after {@link EngineBatch#clear}.
     */
    EngineBatch newBatch();

    /**
     * Applies the batch atomically across buckets. On return it is visible to all threads, but not
     * yet durable.
     */
    void write(EngineBatch batch);

    /** Starts to fill a bucket faster than batches would. The caller must close the result before the engine. */
    default BulkLoad load(Bucket bucket) {
        return new BatchedLoad(this, bucket);
    }

    /** Whether the engine delays writes, because its flushes or compactions have fallen behind. May block briefly. */
    default boolean isWriteStalled() {
        return false;
    }

    /** Whether the engine lacks the memory for more keys. It still accepts writes, so callers must stop adding data. */
    default boolean isFull() {
        return false;
    }

    /** Makes everything written so far durable. */
    void flush();

    /** Writes a consistent and complete copy into a directory that does not exist yet, sharing files where possible. */
    void checkpoint(Path directory);

    /**
     * Like {@link #checkpoint}, but returns once the content is fixed. The caller must run the result once, on any thread, to
     * write the directory.
     */
    default Runnable beginCheckpoint(Path directory) {
        checkpoint(directory);
        return () -> {};
    }

    /** The free disk space that {@link #checkpoint} needs. It includes the space for a flush. */
    default long checkpointBytes() {
        return 2 * bytesUsed();
    }

    /** A flush that fills the disk makes all later writes fail, so an optional one must check this first. */
    default boolean hasSpaceToFlush() {
        return true;
    }

    /**
     * Replaces all content by that of a checkpoint. Waits for in-flight reads; later ones see the
     * new content.
     */
    void restore(Path checkpoint);

    /**
     * Reclaims the disk space of deleted records. Slow; fails if the engine is restored or closed
     * meanwhile.
     */
    void compact();

    /** Estimates the bytes that {@link #compact} writes if no record is dead, apart from work that it skips on a full disk. */
    default long compactionBytes() {
        return bytesUsed();
    }

    /**
     * Sets a listener that is called once, on any thread, when a later read hits corruption or a
     * disk error. The reader also gets the exception. Write failures are only thrown.
     */
    default void onDamage(Consumer<EngineException> listener) {}

    /**
     * Makes {@link #close} skip its flush after a fatal error. The Raft log has all unflushed
     * writes, and the disk may be the cause of the error.
     */
    default void abandon() {}

    /**
     * The directory for auxiliary files; null if the engine has none.
     */
    @Nullable
    Path directory();

    /** Bytes of all files, or of the heap. */
    long bytesUsed();

    /** Returns the statistics that this engine keeps. Empty, without waiting, during a restore and after close. */
    default Map<EngineStatistic, Double> statistics() {
        return Map.of();
    }

    /**
     * Waits for in-flight reads and writes, then releases all resources. Idempotent.
     */
    @Override
    void close();

    /** Reads a checkpoint of either engine, or a closed database, without changing its files. */
    static StateExcerpt excerpt(Path directory) {
        return Excerpts.read(directory);
    }

    /** Whether a checkpoint file of this name never changes once it is written. Works without rocksdbjni. */
    static boolean isImmutable(String fileName) {
        return fileName.endsWith(".sst") || fileName.endsWith(".blob");
    }
}
