/** Queues the candidates of locks, semaphores and elections. */
@NullMarked
package io.metastore.embedded.internal.locks;

import org.jspecify.annotations.NullMarked;
