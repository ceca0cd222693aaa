/** The store's shared state, read transactions and their views. */
@NullMarked
package io.metastore.storage.mvcc.internal.txn;

import org.jspecify.annotations.NullMarked;
