package io.metastore.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.FlushOptions;
import org.rocksdb.MutableColumnFamilyOptions;
import org.rocksdb.MutableDBOptions;
import org.rocksdb.RocksDBException;

@Timeout(60)
class RocksStatisticsTest {
    private static final int MIB = 1 << 20;
    private static final EngineConfig CONFIG = new EngineConfig(64 * MIB, 32 * MIB, 128 << 10, 2, 100 * MIB, true);

    @TempDir
    Path directory;

    @Test
    void sizesCoverTableAndBlobFiles() throws Exception {
        try (RocksDatabase database = RocksDatabase.open(directory, CONFIG)) {
            writeMebibyte(database, Bucket.KV, 64);
            writeMebibyte(database, Bucket.REV, 1);
            assertThat(value(database, EngineStatistic.WRITE_BUFFER_BYTES)).isGreaterThan(2 * MIB);
            assertThat(value(database, EngineStatistic.MEMORY_BYTES)).isGreaterThan(2 * MIB);
            assertThat(value(database, EngineStatistic.FILE_BYTES)).isZero();

            flush(database);

            assertThat(value(database, EngineStatistic.BATCH_BYTES)).isCloseTo(2 * MIB, within(50_000.0));
            assertThat(value(database, EngineStatistic.FILE_BYTES)).isCloseTo(2 * MIB, within(50_000.0));
            assertThat(value(database, EngineStatistic.FILE_WRITTEN_BYTES)).isCloseTo(2 * MIB, within(50_000.0));
            assertThat(value(database, EngineStatistic.LEVEL0_FILES)).isOne();
            assertThat(value(database, EngineStatistic.MEMORY_LIMIT_BYTES)).isEqualTo(64 * MIB);
        }
    }

    @Test
    void secondReadHitsTheCache() throws Exception {
        try (RocksDatabase database = RocksDatabase.open(directory, CONFIG)) {
            writeMebibyte(database, Bucket.REV, 64);
            flush(database);
            double hits = value(database, EngineStatistic.BLOCK_CACHE_HITS);
            double misses = value(database, EngineStatistic.BLOCK_CACHE_MISSES);

            for (int i = 0; i < 3; i++) {
                assertThat(database.db.get(database.family(Bucket.REV), new byte[] {7}))
                        .isNotNull();
            }

            assertThat(value(database, EngineStatistic.BLOCK_CACHE_MISSES)).isEqualTo(misses + 1);
            assertThat(value(database, EngineStatistic.BLOCK_CACHE_HITS)).isEqualTo(hits + 2);
        }
    }

    @Test
    void compactionBacklogIsReportedAsAStall() throws Exception {
        try (RocksDatabase database = RocksDatabase.open(directory, CONFIG)) {
            writeTwoFiles(database);
            assertThat(value(database, EngineStatistic.WRITE_STALLED)).isZero();
            assertThat(value(database, EngineStatistic.WRITE_STALL_SECONDS)).isZero();
            database.db.pauseBackgroundWork();
            try {
                database.db.setOptions(
                        database.family(Bucket.REV),
                        MutableColumnFamilyOptions.builder()
                                .setLevel0FileNumCompactionTrigger(2)
                                .setLevel0SlowdownWritesTrigger(2)
                                .build());
                database.db.setDBOptions(
                        MutableDBOptions.builder().setDelayedWriteRate(4 * MIB).build());
                writeMebibyte(database, Bucket.REV, 8);

                assertThat(value(database, EngineStatistic.WRITE_STALLED)).isOne();
                assertThat(value(database, EngineStatistic.WRITE_STALL_SECONDS)).isStrictlyBetween(0.0, 60.0);
                assertThat(value(database, EngineStatistic.PENDING_COMPACTION_BYTES))
                        .isGreaterThan(2 * MIB);
            } finally {
                database.db.continueBackgroundWork();
            }
        }
    }

    @Test
    void rateLimitAppliesToCompactionsButNotToFlushesOrReads() throws Exception {
        try (RocksDatabase database = RocksDatabase.open(directory, CONFIG)) {
            writeTwoFiles(database);
            assertThat(database.db.get(database.family(Bucket.REV), new byte[] {7}))
                    .isNotNull();
            assertThat(database.compactionLimiter.getTotalBytesThrough()).isLessThan(MIB / 64);

            database.compact(() -> Long.MAX_VALUE);

            assertThat(database.compactionLimiter.getTotalBytesThrough()).isGreaterThan(MIB);
        }
    }

    @Test
    void statisticsAreEmptyDuringARestoreAndAfterClose() {
        RocksEngine engine = RocksEngine.open(directory, EngineConfig.DEFAULT);
        try (engine) {
            assertThat(engine.guard().exclude(Duration.ZERO)).isTrue();
            assertThat(engine.statistics()).isEmpty();
            engine.guard().endExclusion();
            assertThat(engine.statistics()).isNotEmpty().doesNotContainKey(EngineStatistic.BLOCK_CACHE_HITS);
        }
        assertThat(engine.statistics()).isEmpty();
    }

    private static double value(RocksDatabase database, EngineStatistic statistic) throws RocksDBException {
        return RocksStatistics.read(database).get(statistic);
    }

    private static void writeTwoFiles(RocksDatabase database) throws RocksDBException {
        for (int i = 0; i < 2; i++) {
            writeMebibyte(database, Bucket.REV, 64);
            flush(database);
        }
    }

    private static void writeMebibyte(RocksDatabase database, Bucket bucket, int keys) throws RocksDBException {
        Random random = new Random(1);
        byte[] value = new byte[MIB / keys];
        for (int key = 0; key < keys; key++) {
            random.nextBytes(value);
            database.db.put(database.family(bucket), database.writes, new byte[] {(byte) key}, value);
        }
    }

    private static void flush(RocksDatabase database) throws RocksDBException {
        try (FlushOptions options = new FlushOptions()) {
            database.db.flush(options, database.families());
        }
    }
}
