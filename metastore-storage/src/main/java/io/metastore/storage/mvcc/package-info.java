/**
 * The multi-version keyspace, which stores every change in order and can be read at any uncompacted
 * revision.
 */
@NullMarked
package io.metastore.storage.mvcc;

import org.jspecify.annotations.NullMarked;
