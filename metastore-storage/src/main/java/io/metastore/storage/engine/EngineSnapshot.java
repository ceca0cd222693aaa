package io.metastore.storage.engine;

/**
 * A point-in-time view of all buckets, between two batches. Thread-safe, but its cursors are not.
 * <p>An open snapshot pins its data on disk. It does not block a close or restore of the engine,
 * after which reads throw {@link EngineException}. An open cursor does block them, so a long scan
 * should reopen its cursor periodically.
 */
public interface EngineSnapshot extends EngineReader, AutoCloseable {

    /**
     * Idempotent, and safe after the engine is closed.
     */
    @Override
    void close();
}
