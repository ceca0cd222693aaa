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
 * <p>{@code WatcherStates} shows why each event arrives exactly once. A revision that is too large for the heap goes
 * through {@code LargeRevisionReader}, {@code LargeRevisionScan}, {@code LargeRevisionSender} instead. Only
 * watchers of single keys still receive it live, if they are about as many as its changes ({@code Batch}).
 *
 * <p>A synced watcher receives one response per revision, as in etcd. Catch-up merges whole revisions into responses of
 * up to 1 MiB. A watcher has received all events up to a complete response's header revision, so a client can resume
 * after it.
 */
@NullMarked
package io.metastore.storage.watch;

import org.jspecify.annotations.NullMarked;
