/** The stored form of key versions, history and metadata. */
@NullMarked
package io.metastore.storage.mvcc.internal.record;

import org.jspecify.annotations.NullMarked;
