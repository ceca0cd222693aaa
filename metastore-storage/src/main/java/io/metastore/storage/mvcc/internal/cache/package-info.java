/**
 * Bounded caches of records and values.
 *
 * <p>In a large store, a RocksDB lookup costs as much as a whole cached get, even if its file is in the page cache.
 * Smaller blocks and HyperClockCache do not help. So evicted records go to a {@code SpillFile}. Mapping that file would
 * save a system call but count as resident memory. Keeping all records in memory gains little, because CPU cache misses
 * dominate the remaining cost.
 */
@NullMarked
package io.metastore.storage.mvcc.internal.cache;

import org.jspecify.annotations.NullMarked;
