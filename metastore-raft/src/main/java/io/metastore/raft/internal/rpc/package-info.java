/** Carries jraft's RPCs over the peer transport. Internal: not part of the API. */
@NullMarked
package io.metastore.raft.internal.rpc;

import org.jspecify.annotations.NullMarked;
