/** Threads, status, peer ids and fatal errors of one Raft node. Internal: not part of the API. */
@NullMarked
package io.metastore.raft.internal.runtime;

import org.jspecify.annotations.NullMarked;
