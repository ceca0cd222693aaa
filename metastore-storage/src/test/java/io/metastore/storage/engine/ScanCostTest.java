package io.metastore.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;

/** A snapshot costs no rewrite, and its scan reads each byte about once. */
@Timeout(120)
class ScanCostTest {
    private static final Path IO = Path.of("/proc/thread-self/io");
    private static final int RECORDS = 4000;

    @TempDir
    Path directory;

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    /** Writes history files with dictionaries, which RocksDB moves to the bottom level without rewriting them. */
    private static void fill(RocksDatabase database) throws RocksDBException {
        new HistoryCompression(database.db, database.family(Bucket.REV), EngineConfig.DEFAULT, 0).written(1);
        writeHistory(database);
    }

    private static void writeHistory(RocksDatabase database) throws RocksDBException {
        ColumnFamilyHandle history = database.family(Bucket.REV);
        Random random = new Random(1);
        byte[] value = new byte[3000];
        try (FlushOptions flush = new FlushOptions()) {
            for (int i = 1; i <= RECORDS; i++) {
                random.nextBytes(value);
                database.db.put(history, database.writes, key(i), value);
                if (i % (RECORDS / 4) == 0) {
                    database.db.flush(flush, history);
                }
            }
        }
        database.db.compactRange(history);
    }

    private static long bytesRead() throws IOException {
        return Long.parseLong(Files.readAllLines(IO).get(0).split(" ", -1)[1]);
    }

    @Test
    void scanAfterARestartReadsEachDictionaryOnce() throws Exception {
        assumeTrue(Files.isReadable(IO), "needs the I/O counters of Linux");
        RocksEngine.open(directory, EngineConfig.DEFAULT).close();
        try (RocksDatabase database = RocksDatabase.open(directory, EngineConfig.DEFAULT)) {
            fill(database);
        }
        try (RocksEngine engine = RocksEngine.open(directory, EngineConfig.DEFAULT);
                EngineSnapshot snapshot = engine.snapshot();
                Cursor cursor = snapshot.cursor(Bucket.REV, null, null)) {
            long before = bytesRead();
            int records = 0;
            while (cursor.next()) {
                records++;
            }

            assertThat(records).isEqualTo(RECORDS);
            assertThat(bytesRead() - before).isLessThan(engine.bytesUsed() * 5 / 4);
        }
    }

    @Test
    void scanSkipsOnlyACacheThatIsTooSmallAndHoldsNoDictionaries() throws Exception {
        try (RocksDatabase database = RocksDatabase.open(directory, EngineConfig.DEFAULT)) {
            HistoryCompression small = new HistoryCompression(
                    database.db, database.family(Bucket.REV), EngineConfig.ofNativeBytes(8 << 20), Long.MAX_VALUE);
            writeHistory(database);
            assertThat(database.compression.scanFillsCache()).isTrue();
            assertThat(small.scanFillsCache()).isFalse();

            fill(database);
            assertThat(small.scanFillsCache()).isTrue();
        }
    }

    @Test
    void releasingASnapshotLeavesTheFilesAlone() throws Exception {
        try (RocksDatabase database = RocksDatabase.open(directory, EngineConfig.DEFAULT)) {
            fill(database);
            database.db.put(database.family(Bucket.META), database.writes, key(0), key(0));
            List<String> before = filesOf(database);

            database.db.releaseSnapshot(database.db.getSnapshot());
            database.db.pauseBackgroundWork(); // waits for the compactions that were scheduled
            database.db.continueBackgroundWork();

            assertThat(filesOf(database)).isEqualTo(before);
        }
    }

    @Test
    void compactionDropsTheRecordsThatAnEarlierSnapshotKept() throws Exception {
        try (RocksDatabase database = RocksDatabase.open(directory, EngineConfig.DEFAULT)) {
            fill(database);
            ColumnFamilyHandle history = database.family(Bucket.REV);
            Snapshot backup = database.db.getSnapshot();
            for (int i = 1; i <= RECORDS; i++) {
                database.db.delete(history, database.writes, key(i));
            }
            database.db.compactRange(history);
            database.db.releaseSnapshot(backup);

            database.compact(() -> Long.MAX_VALUE);

            assertThat(database.db.getLongProperty(history, "rocksdb.live-sst-files-size"))
                    .isZero();
        }
    }

    @Test
    void checkpointHasTheContentOfItsBeginning() {
        Path copy = directory.resolve("copy");
        try (RocksEngine engine = RocksEngine.open(directory.resolve("state"), EngineConfig.DEFAULT)) {
            put(engine, 1);
            Runnable rest = engine.beginCheckpoint(copy);
            put(engine, 2);
            engine.compact();
            rest.run();
        }
        try (RocksEngine engine = RocksEngine.open(copy, EngineConfig.DEFAULT)) {
            assertThat(engine.get(Bucket.KV, key(0))).isEqualTo(key(1));
        }
    }

    private static void put(RocksEngine engine, int value) {
        EngineBatch batch = engine.newBatch();
        batch.put(Bucket.KV, key(0), key(value));
        engine.write(batch);
    }

    private static List<String> filesOf(RocksDatabase database) {
        return database.db.getLiveFilesMetaData().stream()
                .map(file -> file.fileName())
                .sorted()
                .toList();
    }
}
