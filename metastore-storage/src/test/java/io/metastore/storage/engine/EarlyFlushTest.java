package io.metastore.storage.engine;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDBException;

@Timeout(60)
class EarlyFlushTest {
    private static final int MIB = 1 << 20;

    private final byte[] value = new byte[MIB / 16];
    private int keys;

    @Test
    void memtablesFollowTheSizeOfTheStore(@TempDir Path directory) throws Exception {
        new Random(1).nextBytes(value);
        try (RocksDatabase database = RocksDatabase.open(directory, EngineConfig.DEFAULT)) {
            assertThat(peakWhileWriting(database, 15)).isBetween(7L * MIB, 10L * MIB);
            peakWhileWriting(database, 45);
            assertThat(peakWhileWriting(database, 50)).isGreaterThan(22L * MIB);
        }
    }

    /** Returns the largest size of the active memtables. */
    private long peakWhileWriting(RocksDatabase database, int mebibytes) throws RocksDBException, InterruptedException {
        long peak = 0;
        for (int i = 0; i < mebibytes * 16; i++) {
            byte[] key = ByteBuffer.allocate(Integer.BYTES).putInt(keys++).array();
            database.db.put(database.family(Bucket.REV), database.writes, key, value);
            peak = Math.max(peak, database.db.getAggregatedLongProperty("rocksdb.cur-size-active-mem-table"));
            database.earlyFlush.written(value.length);
            while (database.db.getAggregatedLongProperty("rocksdb.num-immutable-mem-table") > 0) {
                Thread.sleep(1);
            }
        }
        return peak;
    }
}
