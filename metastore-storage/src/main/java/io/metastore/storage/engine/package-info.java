/**
 * The storage engine: ordered buckets of bytes with atomic batches, on RocksDB or in memory. It has
 * no MVCC logic.
 */
@NullMarked
package io.metastore.storage.engine;

import org.jspecify.annotations.NullMarked;
