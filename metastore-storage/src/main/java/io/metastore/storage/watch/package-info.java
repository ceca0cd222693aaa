/**
 * Watch event delivery: live from the apply thread, or by catch-up from history.
 *
 * <p>Start at {@link io.metastore.storage.watch.WatchHub}. {@code StreamWatches} handles a stream's requests.
 *
 * <pre>{@code
 * apply thread    the stream's event loop
 * WatchHub -----> EventLoopWatches --> WatcherStates --> StreamSender, Outbox --> WatchSubscriber
 *   (live batches)                       |      ^
 *                          lagging watcher      Delivery
 *                                        v      |
 * catch-up thread                        CatchUp <-- WatchHistory
 * }</pre>
 *
 * <p>{@code WatcherStates} shows why each event arrives exactly once. A revision that is too large for the heap takes the
 * {@code LargeRevision} classes instead. {@code docs/internals/watches.md} has the states and the limits.
 */
@NullMarked
package io.metastore.storage.watch;

import org.jspecify.annotations.NullMarked;
