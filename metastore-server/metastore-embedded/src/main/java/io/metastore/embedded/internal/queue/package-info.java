/**
 * The state of a work queue. {@code QueueKeys} and {@code JobState} are its stored format, {@code QueueView} is a consumer's copy of the
 * keys, and {@code Claims} writes that consumer's claims.
 */
@NullMarked
package io.metastore.embedded.internal.queue;

import org.jspecify.annotations.NullMarked;
