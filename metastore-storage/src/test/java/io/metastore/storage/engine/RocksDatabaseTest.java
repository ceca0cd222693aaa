package io.metastore.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.RocksDBException;

@Tag("long")
class RocksDatabaseTest {

    @Test
    void compactionCollectsDeadBlobsIfTheDiskHasSpaceForTheLiveOnes(@TempDir Path directory) throws RocksDBException {
        byte[] value = new byte[32 << 10];
        new Random(1).nextBytes(value);
        try (RocksDatabase database = RocksDatabase.open(directory, new EngineConfig(64 << 20, 32 << 20, 4096, 2))) {
            ColumnFamilyHandle history = database.family(Bucket.REV);
            for (byte file = 0; file < 3; file++) {
                for (byte i = 0; i < 20; i++) {
                    database.db.put(history, database.writes, new byte[] {file, i}, value);
                }
                database.db.compactRange(history);
                for (byte i = 1; i < 20; i++) {
                    database.db.delete(history, database.writes, new byte[] {file, i});
                }
            }

            database.compact(() -> 2L * value.length);
            assertThat(database.db.getLongProperty(history, "rocksdb.total-blob-file-size"))
                    .isGreaterThan(60L * value.length);

            database.compact(() -> 5L * value.length);
            assertThat(database.db.getLongProperty(history, "rocksdb.total-blob-file-size"))
                    .isLessThan(4L * value.length);
            for (byte file = 0; file < 3; file++) {
                assertThat(database.db.get(history, new byte[] {file, 0})).isEqualTo(value);
            }
        }
    }

    @Test
    void blocksOfDeletedFilesLeaveTheCache(@TempDir Path directory) throws RocksDBException {
        try (RocksDatabase database = RocksDatabase.open(directory, EngineConfig.DEFAULT)) {
            ColumnFamilyHandle history = database.family(Bucket.REV);
            for (byte i = 0; i < 120; i++) {
                database.db.put(history, database.writes, new byte[] {i}, new byte[100_000]);
            }
            database.db.compactRange(history);
            for (byte i = 0; i < 120; i++) {
                assertThat(database.db.get(history, new byte[] {i})).hasSize(100_000);
                database.db.delete(history, database.writes, new byte[] {i});
            }
            assertThat(database.db.getLongProperty(history, "rocksdb.block-cache-usage"))
                    .isGreaterThan(12_000_000);

            database.db.compactRange(history);
            database.db.pauseBackgroundWork(); // waits until obsolete files are purged

            assertThat(database.db.getLongProperty(history, "rocksdb.block-cache-usage"))
                    .isLessThan(4_000_000);
            database.db.continueBackgroundWork();
        }
    }

    @Test
    void largeHistoryIsCompressedAcrossValues(@TempDir Path directory) throws RocksDBException {
        byte[] value = new byte[10_000];
        new Random(1).nextBytes(value);
        try (RocksDatabase database = RocksDatabase.open(directory, EngineConfig.DEFAULT);
                FlushOptions flush = new FlushOptions()) {
            ColumnFamilyHandle history = database.family(Bucket.REV);
            HistoryCompression compression =
                    new HistoryCompression(database.db, history, EngineConfig.DEFAULT, 1_000_000);
            long[] sizes = new long[2];
            for (byte file = 0; file < 2; file++) {
                compression.written(1_200_000);
                for (byte i = 0; i < 120; i++) {
                    database.db.put(history, database.writes, new byte[] {file, i}, value);
                }
                database.db.flush(flush, history);
                sizes[file] = database.db.getLongProperty(history, "rocksdb.live-sst-files-size");
            }

            assertThat(sizes[0]).isGreaterThan(1_200_000);
            assertThat(sizes[1] - sizes[0]).isLessThan(120_000);
            assertThat(database.db.get(history, new byte[] {1, 60})).isEqualTo(value);
        }
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void checkpointDoesNotWaitForAStuckCompaction(@TempDir Path directory) throws Exception {
        byte[] value = new byte[50_000];
        EngineConfig throttled = new EngineConfig(64 << 20, 32 << 20, 1 << 20, 2, 100_000, false);
        try (RocksDatabase database = RocksDatabase.open(directory.resolve("state"), throttled);
                FlushOptions flush = new FlushOptions().setAllowWriteStall(true)) {
            ColumnFamilyHandle history = database.family(Bucket.REV);
            try {
                for (int file = 0; file < RocksFamilies.SLOWDOWN_FILES + 2; file++) {
                    new Random(file).nextBytes(value);
                    // Compacting the first four files takes over three minutes.
                    for (byte key = 0; key < (file < 4 ? 100 : 2); key++) {
                        database.db.put(history, database.writes, new byte[] {key}, value);
                    }
                    database.db.flush(flush, history);
                }
                assertThat(RocksStatistics.isWriteStalled(database.db)).isTrue();

                new RocksCheckpoint(database.db).writeTo(directory.resolve("state"), directory.resolve("copy"));

                assertThat(RocksStatistics.isWriteStalled(database.db))
                        .as("the compaction is still stuck")
                        .isTrue();
            } finally {
                database.compactionLimiter.setBytesPerSecond(1L << 30);
            }
            try (RocksDatabase copy = RocksDatabase.open(directory.resolve("copy"), EngineConfig.DEFAULT)) {
                assertThat(copy.db.get(copy.family(Bucket.REV), new byte[] {1})).isEqualTo(value);
            }
        }
    }

    @Test
    void cacheShardFitsFiltersAndWriteBuffers() {
        assertThat(RocksDatabase.shardBits(1L << 20)).isZero();
        assertThat(RocksDatabase.shardBits(63L << 20)).isZero();
        assertThat(RocksDatabase.shardBits(64L << 20)).isEqualTo(1);
        assertThat(RocksDatabase.shardBits(176L << 20)).isEqualTo(2);
        assertThat(RocksDatabase.shardBits(1L << 40)).isEqualTo(6);
    }

    @Test
    void aLongValueThatWasReadStaysInMemoryWithinTheBudget(@TempDir Path directory) throws RocksDBException {
        byte[] key = {1};
        byte[] value = new byte[1 << 20];
        try (RocksDatabase database = RocksDatabase.open(directory, EngineConfig.DEFAULT)) {
            ColumnFamilyHandle history = database.family(Bucket.REV);
            database.db.put(history, database.writes, key, value);
            database.db.compactRange(history);

            assertThat(database.db.get(history, key)).isEqualTo(value);

            assertThat(database.db.getLongProperty(history, "rocksdb.blob-cache-usage"))
                    .isGreaterThan(value.length);
            assertThat(database.db.getLongProperty(history, "rocksdb.blob-cache-capacity")
                            + database.db.getLongProperty(history, "rocksdb.block-cache-capacity"))
                    .isEqualTo(EngineConfig.DEFAULT.nativeBytes());
        }
    }

    @Test
    void openFilesAreLimitedToAnEighthOfTheDescriptors(@TempDir Path directory) throws IOException {
        assertThat(OpenFileLimit.parse("Max open files   1024   4096   files")).isEqualTo(128);
        assertThat(OpenFileLimit.parse("Max open files   64   64   files")).isEqualTo(20);
        assertThat(OpenFileLimit.parse("Max open files   1048576   1048576   files"))
                .isEqualTo(16_384);
        assertThat(OpenFileLimit.parse("")).isEqualTo(1280);

        RocksDatabase.open(directory, EngineConfig.DEFAULT).close();
        try (var files = Files.newDirectoryStream(directory, "OPTIONS-*")) {
            assertThat(files.iterator().next()).content().contains("max_open_files=" + OpenFileLimit.forThisProcess());
        }
    }
}
