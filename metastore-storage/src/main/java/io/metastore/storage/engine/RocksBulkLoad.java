package io.metastore.storage.engine;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.EnvOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/**
 * Writes table files directly, and lets RocksDB ingest them. That spares each record the memtable, the flush and the compactions.
 * Counts as a user of the engine's guard until closed.
 */
final class RocksBulkLoad implements BulkLoad {
    private final RocksEngine engine;
    private final RocksDatabase database;
    private final ColumnFamilyHandle family;
    private final Path file;
    private final long maxFileBytes;

    private @Nullable SstFileWriter writer;
    /** Before compression, which bounds the writer's buffers. */
    private long fileBytes;

    /** The caller has entered the engine's guard for this load. */
    RocksBulkLoad(RocksEngine engine, RocksDatabase database, Bucket bucket, long maxFileBytes) {
        this.engine = engine;
        this.database = database;
        this.family = database.family(bucket);
        this.file = engine.directory().resolve("bulk-load.tmp");
        this.maxFileBytes = maxFileBytes;
    }

    @Override
    public void put(byte[] key, byte[] value) {
        try {
            (writer == null ? openFile() : writer).put(key, value);
        } catch (RocksDBException failure) {
            throw engine.failed("bulk load", failure);
        }
        fileBytes += key.length + value.length;
        if (fileBytes >= maxFileBytes) {
            finish();
        }
    }

    /** Each file gets the family's current options, so that {@link HistoryCompression} applies. */
    private SstFileWriter openFile() throws RocksDBException {
        try (ColumnFamilyOptions current = family.getDescriptor().getOptions();
                DBOptions defaults = new DBOptions();
                Options options = new Options(defaults, current);
                EnvOptions environment = new EnvOptions()) {
            SstFileWriter opened = new SstFileWriter(environment, options);
            writer = opened;
            opened.open(NativePath.of(file));
            return opened;
        }
    }

    @Override
    public void finish() {
        SstFileWriter full = writer;
        if (full == null) {
            return;
        }
        writer = null;
        try (full) {
            full.finish();
            ingest();
            Files.deleteIfExists(file);
        } catch (RocksDBException | IOException failure) {
            throw engine.failed("bulk load", failure);
        }
        database.compression.written(fileBytes);
        fileBytes = 0;
    }

    /** RocksDB moves a file by a hard link, and copies it instead only for some of the errors that mean there are none. */
    private void ingest() throws RocksDBException {
        List<String> files = List.of(NativePath.of(file));
        try (IngestExternalFileOptions options = new IngestExternalFileOptions()) {
            try {
                database.db.ingestExternalFile(family, files, options.setMoveFiles(true));
            } catch (RocksDBException noHardLinks) {
                database.db.ingestExternalFile(family, files, options.setMoveFiles(false));
            }
        }
    }

    @Override
    public void close() {
        if (writer != null) {
            writer.close();
        }
        engine.guard().exit();
    }
}
