/** Bounded caches of records and values. */
@NullMarked
package io.metastore.storage.mvcc.internal.cache;

import org.jspecify.annotations.NullMarked;
