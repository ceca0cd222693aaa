/** Configures and drives the jraft node: start-up checks, the apply loop and configuration changes. Internal: not part of the API. */
@NullMarked
package io.metastore.raft.internal.node;

import org.jspecify.annotations.NullMarked;
