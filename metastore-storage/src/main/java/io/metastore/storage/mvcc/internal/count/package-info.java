/** Exact counts of live keys without a scan. */
@NullMarked
package io.metastore.storage.mvcc.internal.count;

import org.jspecify.annotations.NullMarked;
