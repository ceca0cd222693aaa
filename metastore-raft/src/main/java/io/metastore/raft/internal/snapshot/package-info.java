/** Takes, verifies, sends and installs Raft snapshots. Internal: not part of the API. */
@NullMarked
package io.metastore.raft.internal.snapshot;

import org.jspecify.annotations.NullMarked;
