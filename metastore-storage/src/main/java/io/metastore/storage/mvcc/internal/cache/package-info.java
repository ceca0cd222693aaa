/**
 * Bounded caches of records and values.
 *
 * <p>Half of the caches' share of the heap goes to {@code RecordCache}, which holds the latest record of recently used keys,
 * off the heap where the budget allows. The other half holds the index pages, version chains and values of ranges that
 * clients read. Those values stay on the heap, so that responses share them without a copy. A full {@code ClockCache}
 * replaces them slowly, because concurrent scans would fill the old generation with evicted values.
 *
 * <p>In a large store, a RocksDB lookup costs as much as a whole cached get, even if its file is in the page cache.
 * Smaller blocks and HyperClockCache do not help. So evicted records go to a {@code SpillFile}. Mapping that file would
 * save a system call but count as resident memory. Keeping all records in memory gains little, because CPU cache misses
 * dominate the remaining cost.
 */
@NullMarked
package io.metastore.storage.mvcc.internal.cache;

import org.jspecify.annotations.NullMarked;
