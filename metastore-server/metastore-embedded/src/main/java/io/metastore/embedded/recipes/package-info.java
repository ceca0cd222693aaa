/**
 * Coordination that recovers from outages, lost leases and compaction. The recipes take any client, in process or remote. They also use
 * the library's internals, which they reach through {@link io.metastore.embedded.client.MetaStoreClient#unwrap}.
 *
 * <p>{@code Recipe} has the loop that supervises all background work. The queue starts at {@code WorkQueue}. Its {@code QueueConsumer} claims jobs with the package {@code internal.queue}. A {@code Worker}
 * runs each {@code Claim}, and {@code DeadLetters} moves the jobs that fail for good.
 */
@NullMarked
package io.metastore.embedded.recipes;

import org.jspecify.annotations.NullMarked;
