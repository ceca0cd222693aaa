/** In-memory indexes by key order and by revision. */
@NullMarked
package io.metastore.storage.mvcc.internal.index;

import org.jspecify.annotations.NullMarked;
