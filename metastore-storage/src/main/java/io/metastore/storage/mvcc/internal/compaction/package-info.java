/** Hashing history and erasing its compacted part. */
@NullMarked
package io.metastore.storage.mvcc.internal.compaction;

import org.jspecify.annotations.NullMarked;
