/**
 * The Lock and Election services, built on in-process calls to KV, Lease and Watch.
 *
 * <p>If the caller cancels, the inner calls still complete, because the member must learn whether it has created a key.
 * It then removes the waiter's key, unless that key belongs to a later call.
 */
@NullMarked
package io.metastore.server.internal.services.grpc.concurrency;

import org.jspecify.annotations.NullMarked;
