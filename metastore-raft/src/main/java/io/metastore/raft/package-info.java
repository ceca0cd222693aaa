/**
 * Raft consensus: a small API over SOFAJRaft, independent of the key-value model.
 *
 * <p>The entry point is {@link io.metastore.raft.RaftNode}.
 */
@NullMarked
package io.metastore.raft;

import org.jspecify.annotations.NullMarked;
