/**
 * The multi-version keyspace, which stores every change in order and can be read at any uncompacted
 * revision.
 *
 * <p>Start at {@link io.metastore.storage.mvcc.MvccStore}. The engine's {@code rev} family is the history: one record per
 * change, which names the record that it supersedes. The {@code kv} family has the newest record of each key.
 *
 * <pre>{@code
 * rev   2: put a=1     3: put b=1     4: put a=2, supersedes 2     6: delete a, supersedes 4
 * kv    a: the tombstone of 6         b: the put of 3
 * }</pre>
 *
 * <p>A read of {@code a} at revision 3 starts in {@code kv}, follows the links from 6 to 4 to 2, and returns 1.
 *
 * <ul>
 *   <li>Writes: {@code WriteTxn} collects a batch, and {@code StoreState} writes and then publishes it. {@code Staging}
 *       makes a batch in several chunks atomic.
 *   <li>Reads: {@code ReadTxn} explains why they need no lock. {@code RangeReader} evaluates a query on a
 *       {@code PublishedView}, or on a {@code PendingView} inside a batch.
 *   <li>Compaction: {@code Compactor} runs an {@code Erasure} in slices, after the compact revision has moved.
 *   <li>Formats are in {@code internal.record}, and key counts in {@code internal.count}. {@code internal.cache} and
 *       {@code internal.index} only speed up reads.
 * </ul>
 *
 * <p>Each cache and index earns its code in one workload. Its gain is the throughput with it divided by the throughput
 * without it, as the median and range of five alternations of 250 ms after a warm-up. One thread calls
 * {@code MvccStore} on two cores, with {@code MvccConfig.DEFAULT} and flushed RocksDB files in the page cache. Pods
 * have 2 KB.
 *
 * <pre>
 * RecordCache    get 10,000 pods randomly                        10 (9.4..12)
 * InlineValues   list 10,000 pods after restarting               1.8 (1.6..2.0)
 * KeyIndex       relist 5,000 events among 15,000 tombstones     17 (11..27)
 * VersionIndex   relist 200 keys, 10 versions back               184 (147..197)
 * ValueLoader    relist 5,000 pods                               16 (16..28)
 * RangeChanges   watch one namespace from 30,000 revisions back  23 (16..30)
 * KeyCounts      list 500 of 30,000 pods                         1.7 (0.9..2.1)
 * block cache    relist 30,000 pods                              2.3 (1.5..2.4)
 * </pre>
 *
 * <p>{@code SpillFile} gains 1.8 (1.6..2.6) for random gets, and about as much for puts. That measurement alternated
 * five times for 2 s, with 256 calls in flight. Three plaintext members shared two cores, and held 10 million values of
 * 100 bytes.
 */
@NullMarked
package io.metastore.storage.mvcc;

import org.jspecify.annotations.NullMarked;
