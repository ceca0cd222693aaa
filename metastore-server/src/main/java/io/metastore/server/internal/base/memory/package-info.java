/**
 * A member's memory budget and its enforcement.
 *
 * <p>The launcher sets memory aside for the JVM itself, and divides the rest between heap, direct buffers and RocksDB.
 * At a budget of 256 MiB the JVM gets 104 MiB: the start-up cache's written pages take 33, classes, stacks and other data
 * about 27, and compiled code with its debug information the rest. {@code MemoryBudget} divides the heap, and {@code
 * HeapSizer} keeps it near the live data.
 *
 * <p>{@code MemoryAccount} has one capacity for all that clients make a member hold, and {@code MemoryUse} gives each use
 * a ceiling:
 *
 * <ul>
 *   <li>A large request reserves its memory before it is received, going by its length prefix. Until then its HTTP/2 stream
 *       window stays closed. The socket is still read, so lease renewals on the same connection pass. Client addresses take
 *       turns.
 *   <li>A transaction with many operations stays unparsed until {@code RequestMemory} has reserved its objects, and keeps
 *       them until its call has ended and its write has an outcome. A leader holds a forwarded transaction as bytes until it
 *       applies it. Unknown fields are discarded, so they reach neither the heap nor the log.
 *   <li>The gateway converts JSON to protobuf bytes without building objects, so the service charges them as for any client.
 *   <li>A watch stream, a keep-alive stream and a waiting lock are charged the heap that they hold while idle.
 *   <li>The size of a response is known only after the read. If it does not fit, the read drops it, waits for that much
 *       memory, and reads again. A waiting read therefore holds no response.
 *   <li>Watch streams share one encoded event, and take turns to copy it to their connections. If the outboxes are full too,
 *       a waiting watcher drops the event and reads it from history later.
 * </ul>
 *
 * <p>Some memory is outside the account, and has its own bound: connections and their first calls, the continuous backup's
 * buffer, and a response while it is being built. A large read shares that last bound with the responses of the batch being
 * applied, and starts over after the batch if both do not fit. In-process requests have no bound, because the host has
 * already allocated them.
 *
 * <p>If the allocation of a direct buffer fails, only its call fails. The connection is closed only if its byte stream would
 * otherwise have a gap.
 */
@NullMarked
package io.metastore.server.internal.base.memory;

import org.jspecify.annotations.NullMarked;
