package io.metastore.storage.engine;

import java.nio.file.Files;
import java.nio.file.Path;

/** The engine that wrote a checkpoint. Both store the same records, so each restores both formats. */
enum CheckpointFormat {
    ROCKSDB,
    MEMORY;

    /** Rejects any other directory, in which RocksDB would create an empty database. */
    static CheckpointFormat of(Path checkpoint) {
        if (Files.exists(checkpoint.resolve("CURRENT"))) {
            return ROCKSDB;
        }
        if (Files.exists(checkpoint.resolve(MemoryDump.FILE))) {
            return MEMORY;
        }
        throw new EngineException(
                checkpoint + " holds no checkpoint of a storage engine: it has neither CURRENT nor " + MemoryDump.FILE);
    }
}
