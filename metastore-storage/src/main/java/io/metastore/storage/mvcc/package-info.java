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
 */
@NullMarked
package io.metastore.storage.mvcc;

import org.jspecify.annotations.NullMarked;
