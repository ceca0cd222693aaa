/**
 * Carries jraft's RPCs over the peer transport. Internal: not part of the API.
 *
 * <p>Bolt, jraft's default transport, is replaced to get etcd's peer TLS and identity checks and to avoid Hessian
 * deserialization.
 */
@NullMarked
package io.metastore.raft.internal.rpc;

import org.jspecify.annotations.NullMarked;
