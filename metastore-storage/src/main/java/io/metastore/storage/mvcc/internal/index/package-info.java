/**
 * In-memory indexes by key order and by revision.
 *
 * <p>A read should cost in proportion to what it returns, which {@code ReadCostTest} checks by counting engine
 * operations. In these cases it costs more:
 *
 * <ul>
 *   <li>The first read after a restart or an eviction scans the tombstones that share a count block with a live key,
 *       and any deletion markers that RocksDB has not yet dropped.
 *   <li>The first read at an old revision follows each key's version chain, or scans forward from that revision if that
 *       is shorter. Every such read also visits the keys created since, in memory.
 *   <li>A sort by anything but the key, and a revision filter, visit the metadata of every live key in the range.
 *   <li>A watcher falls back to the shared history scan if that is estimated to be cheaper, or if its changes exceed
 *       the budget.
 * </ul>
 */
@NullMarked
package io.metastore.storage.mvcc.internal.index;

import org.jspecify.annotations.NullMarked;
