/**
 * Coordination that recovers from outages, lost leases and compaction. The recipes work with every client, in process and remotely.
 *
 * <p>The queue starts at {@code WorkQueue}. {@code QueueKeys} and {@code JobState} are its stored format. {@code QueueConsumer} follows the
 * keys in a {@code QueueView}, and takes jobs through {@code Claims}. {@code Workers} run each {@code Claim}, and {@code DeadLetters} moves
 * the jobs that fail for good.
 */
@NullMarked
package io.metastore.embedded.recipes;

import org.jspecify.annotations.NullMarked;
