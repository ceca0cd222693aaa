/**
 * Differential tests: two servers receive the same seeded requests in lock-step while watches are open, and their
 * responses are compared.
 *
 * <p>{@link io.metastore.server.compat.differential.Generator} chooses the next
 * {@link io.metastore.server.compat.differential.Step} from the seed and the state inferred from earlier responses
 * ({@link io.metastore.server.compat.differential.InferredState}). {@link io.metastore.server.compat.differential.LockStep}
 * runs the step on both servers, each of which is a {@link io.metastore.server.compat.differential.Side}.
 * {@link io.metastore.server.compat.differential.KnownDifference} lists the permitted differences, with reasons.
 *
 * <p>{@link io.metastore.server.compat.differential.AuthGenerator} generates steps for auth, and
 * {@link io.metastore.server.compat.differential.QueueGenerator} for locks and elections. Their steps consist of
 * several calls.
 */
@NullMarked
package io.metastore.server.compat.differential;

import org.jspecify.annotations.NullMarked;
