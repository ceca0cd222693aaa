/**
 * Orders the work of clients by its cost, and fairly between connections.
 *
 * <p>A client that lists a large range or floods the log should delay itself, not the other clients. Three rules apply
 * to all queues:
 *
 * <ol>
 *   <li>A request waits only while another one uses the capacity. No request holds its turn while it waits for a
 *       client, so a slow client blocks nobody. The exception is a very large transaction, whose turn lasts until its
 *       response is sent, and at most three request timeouts.
 *   <li>A connection is charged for the time that its work took, so no cost has to be predicted. Long reads yield
 *       between slices, and stop when canceled.
 *   <li>A request is refused only when its deadline has passed, memory is exhausted, or overload has lasted for
 *       seconds.
 * </ol>
 *
 * <p>A small, cached read runs on the event loop. Any other passes through up to three lanes ({@code ReadLane}). A read
 * in the last lane never pauses, because it holds too much memory. Writes wait in a {@code WriteWindow}, which
 * in-process and JSON calls bypass.
 */
@NullMarked
package io.metastore.server.internal.base.scheduler;

import org.jspecify.annotations.NullMarked;
