/**
 * The storage engine: ordered buckets of bytes with atomic batches, on RocksDB or in memory. It has
 * no MVCC logic.
 *
 * <p>These classes rely on behaviour that RocksDB does not promise, and each says which. Review them when you upgrade
 * it.
 *
 * <ul>
 *   <li>{@code RocksBatch} (all tests on RocksDB)
 *   <li>{@code RocksStatistics}, which reads the key names in map properties, because tickers would add work to every
 *       read ({@code RocksStatisticsTest})
 *   <li>{@code HistoryCompression}, which needs the private constructor of RocksDB's mutable options
 *       ({@code RocksDatabaseTest})
 *   <li>{@code RocksFamilies}, {@code RocksDatabase}, {@code RocksSnapshot}, {@code RocksCheckpoint}
 *       ({@code ScanCostTest})
 *   <li>{@code NativePath} ({@code VolumeIT})
 *   <li>{@code ManifestCheck} ({@code ManifestCheckTest})
 * </ul>
 */
@NullMarked
package io.metastore.storage.engine;

import org.jspecify.annotations.NullMarked;
