package io.metastore.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDBException;
import org.rocksdb.TableProperties;

@Timeout(120)
@Tag("long")
class LongKeysTest {
    /** The engine of a member with a budget of 256 MiB. */
    private static final EngineConfig SMALL = EngineConfig.ofNativeBytes(15 << 20);

    private static final int LARGEST = 1_500_000;

    @TempDir
    Path directory;

    @Test
    void indexOfAFileStaysSmallIfItsKeysCompressWell() throws RocksDBException {
        try (RocksDatabase database = RocksDatabase.open(directory, SMALL)) {
            ColumnFamilyHandle family = database.family(Bucket.KV);
            for (int i = 0; i < 2000; i++) {
                database.db.put(family, database.writes, withSharedPrefix(16_000, i * 7 % 2000), new byte[1]);
            }
            database.tryMerge(Bucket.KV);

            assertThat(database.db.getPropertiesOfAllTables(family).values())
                    .isNotEmpty()
                    .allMatch(file -> file.getIndexSize() < 2 * RocksFamilies.fileBytes(SMALL));
        }
    }

    @Test
    void largestKeysShareFewFilesAlsoAfterARestart() throws RocksDBException {
        for (int start = 0; start < 60; start += 30) {
            try (RocksEngine engine = RocksEngine.open(directory, SMALL)) {
                for (int i = start; i < start + 30; i++) {
                    put(engine, withSharedPrefix(LARGEST, i));
                }
                assertThat(engine.isFull()).isFalse();
                assertThat(engine.get(Bucket.KV, withSharedPrefix(LARGEST, 0))).hasSize(1);
            }
        }
        try (RocksDatabase database = RocksDatabase.open(directory, SMALL)) {
            assertThat(database.db.getLiveFilesMetaData().stream()
                            .mapToLong(file -> file.smallestKey().length + file.largestKey().length)
                            .sum())
                    .isLessThan(16L * LARGEST);
            database.tryMerge(Bucket.KV);
            assertThat(database.db.getPropertiesOfAllTables(database.family(Bucket.KV)))
                    .hasSize(1);
        }
    }

    @Test
    void engineIsFullOfKeysThatCannotBeMergedUntilTheyAreDeleted() {
        try (RocksEngine engine = RocksEngine.open(directory, SMALL)) {
            int count = 0;
            while (count < 200 && !engine.isFull()) {
                put(engine, incompressible(count++));
            }
            assertThat(count).isBetween(100, 199);

            for (int i = 0; i < count; i++) {
                EngineBatch batch = engine.newBatch();
                batch.delete(Bucket.KV, incompressible(i));
                engine.write(batch);
            }
            engine.compact();
            assertThat(engine.isFull()).isFalse();
        }
    }

    @Test
    void oneLongKeyLeavesTheBlocksOfOrdinaryKeysSmall() throws RocksDBException {
        try (RocksEngine engine = RocksEngine.open(directory, SMALL)) {
            for (int i = 0; i < 20_000; i++) {
                put(engine, withSharedPrefix(40, i));
            }
            put(engine, incompressible(0));
        }
        try (RocksDatabase database = RocksDatabase.open(directory, SMALL)) {
            database.tryMerge(Bucket.KV);

            assertThat(database.db.getPropertiesOfAllTables(database.family(Bucket.KV)).values().stream()
                            .mapToLong(TableProperties::getNumDataBlocks)
                            .sum())
                    .isGreaterThan(50);
        }
    }

    private static byte[] withSharedPrefix(int length, int number) {
        return ByteBuffer.allocate(length)
                .putInt(length - Integer.BYTES, number)
                .array();
    }

    private static byte[] incompressible(int seed) {
        byte[] key = new byte[LARGEST];
        new Random(seed).nextBytes(key);
        return key;
    }

    private static void put(RocksEngine engine, byte[] key) {
        EngineBatch batch = engine.newBatch();
        batch.put(Bucket.KV, key, new byte[1]);
        engine.write(batch);
    }
}
