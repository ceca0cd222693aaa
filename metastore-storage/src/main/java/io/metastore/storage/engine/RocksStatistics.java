package io.metastore.storage.engine;

import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Statistics;
import org.rocksdb.TickerType;

/** Reads statistics from RocksDB's properties, which it maintains anyway. Does no I/O. */
final class RocksStatistics {
    private static final double GIBIBYTE = 1 << 30;
    private static final double MICROS_PER_SECOND = 1e6;

    private final RocksDB db;
    private final Map<EngineStatistic, Double> values = new EnumMap<>(EngineStatistic.class);

    private RocksStatistics(RocksDB db) {
        this.db = db;
    }

    static Map<EngineStatistic, Double> read(RocksDatabase database) throws RocksDBException {
        RocksStatistics reader = new RocksStatistics(database.db);
        reader.addWrites();
        reader.addCaches(database.family(Bucket.REV));
        for (ColumnFamilyHandle family : database.families()) {
            reader.addFamily(family);
        }
        Statistics tickers = database.tickers;
        if (tickers != null) {
            reader.add(EngineStatistic.BLOCK_CACHE_HITS, (double) tickers.getTickerCount(TickerType.BLOCK_CACHE_HIT));
            reader.add(
                    EngineStatistic.BLOCK_CACHE_MISSES, (double) tickers.getTickerCount(TickerType.BLOCK_CACHE_MISS));
        }
        return Collections.unmodifiableMap(reader.values);
    }

    static boolean isWriteStalled(RocksDB db) throws RocksDBException {
        return db.getLongProperty("rocksdb.is-write-stopped") > 0
                || db.getLongProperty("rocksdb.actual-delayed-write-rate") > 0;
    }

    private void addWrites() throws RocksDBException {
        add(EngineStatistic.WRITE_STALLED, isWriteStalled(db) ? 1 : 0);
        add(EngineStatistic.RUNNING_COMPACTIONS, (double) db.getLongProperty("rocksdb.num-running-compactions"));
        Map<String, String> totals = db.getMapProperty("rocksdb.dbstats");
        add(EngineStatistic.WRITE_STALL_SECONDS, number(totals, "db.user_write_stall_micros") / MICROS_PER_SECOND);
        add(EngineStatistic.BATCH_BYTES, number(totals, "db.user_bytes_written"));
    }

    /** All families share the block cache, to which the write buffers are charged. Only history has a blob cache. */
    private void addCaches(ColumnFamilyHandle history) throws RocksDBException {
        addProperties(EngineStatistic.MEMORY_BYTES, history, "block-cache-usage", "blob-cache-usage");
        addProperties(EngineStatistic.MEMORY_LIMIT_BYTES, history, "block-cache-capacity", "blob-cache-capacity");
    }

    private void addFamily(ColumnFamilyHandle family) throws RocksDBException {
        addProperties(EngineStatistic.PENDING_COMPACTION_BYTES, family, "estimate-pending-compaction-bytes");
        addProperties(EngineStatistic.FILE_BYTES, family, "live-sst-files-size", "live-blob-file-size");
        addProperties(EngineStatistic.WRITE_BUFFER_BYTES, family, "size-all-mem-tables");
        values.merge(
                EngineStatistic.LEVEL0_FILES,
                Double.valueOf(db.getProperty(family, "rocksdb.num-files-at-level0")),
                Math::max);
        Map<String, String> levels = db.getMapProperty(family, "rocksdb.cfstats");
        double written = number(levels, "compaction.Sum.WriteGB") + number(levels, "compaction.Sum.WblobGB");
        add(EngineStatistic.FILE_WRITTEN_BYTES, Math.rint(written * GIBIBYTE));
    }

    private void addProperties(EngineStatistic statistic, ColumnFamilyHandle family, String... names)
            throws RocksDBException {
        for (String name : names) {
            add(statistic, (double) db.getLongProperty(family, "rocksdb." + name));
        }
    }

    private void add(EngineStatistic statistic, double value) {
        values.merge(statistic, value, Double::sum);
    }

    /** An embedding application may supply a RocksDB version that lacks the key. */
    private static double number(Map<String, String> property, String key) {
        return Double.parseDouble(property.getOrDefault(key, "NaN"));
    }
}
