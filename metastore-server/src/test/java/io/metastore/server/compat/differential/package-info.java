/**
 * The differential run: one seeded stream of requests goes to two servers in lock-step, beside concurrent watches, and
 * their responses are compared.
 *
 * <p>{@link io.metastore.server.compat.differential.Generator} chooses the next
 * {@link io.metastore.server.compat.differential.Step} from the seed and from what the answers taught so far
 * ({@link io.metastore.server.compat.differential.Knowledge});
 * {@link io.metastore.server.compat.differential.LockStep} takes it on both
 * {@link io.metastore.server.compat.differential.Side}s;
 * {@link io.metastore.server.compat.differential.KnownDifference} lists all that may differ, with the reason.
 *
 * <p>{@link io.metastore.server.compat.differential.AuthGenerator} does the same for users, and
 * {@link io.metastore.server.compat.differential.QueueGenerator} for locks and elections: their steps are several calls long.
 */
@NullMarked
package io.metastore.server.compat.differential;

import org.jspecify.annotations.NullMarked;
