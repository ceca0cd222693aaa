/** Adapts the Raft log and the vote file to jraft's storage interfaces. Internal: not part of the API. */
@NullMarked
package io.metastore.raft.internal.storage;

import org.jspecify.annotations.NullMarked;
