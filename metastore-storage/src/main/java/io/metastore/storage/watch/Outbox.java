package io.metastore.storage.watch;

import io.metastore.storage.mvcc.KeyRange;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * The queue of pending responses for one stream. It rejects events above a byte limit. A block shared by several of the
 * stream's watchers is stored and counted once. Confined to the stream's event loop.
 */
final class Outbox {
    /**
     * The memory cost of a response, excluding its events.
     */
    private static final int REPLY_BYTES = 96;
    /**
     * Reading requests pauses when this many control responses are pending.
     */
    private static final int MAX_QUEUED_RESPONSES = 1_000;

    /** An empty outbox accepts a block below this size even if the member's limit on queued events is reached. */
    private static final int SMALL_BLOCK_BYTES = 16 << 10;

    /** The most that the event of a deletion adds to its key. */
    private static final int DELETION_BYTES = 24;

    private final int maxBytes;
    private final int maxWatcherBytes;
    private final HeldBytes held;
    private final ArrayDeque<WatchReply> replies = new ArrayDeque<>();
    private long bytes;
    private int queuedResponses;

    Outbox(WatchConfig config, HeldBytes held) {
        this.maxBytes = config.maxStreamBytes();
        this.maxWatcherBytes = config.maxWatcherBytes();
        this.held = held;
    }

    /**
     * Queues an event response, or returns false. An empty outbox accepts a response of any size.
     */
    boolean offer(WatchReply reply, Watcher watcher, EventBlock block) {
        boolean shared = isLast(block);
        long cost = shared ? REPLY_BYTES : (long) REPLY_BYTES + block.bytes();
        if (!replies.isEmpty() && !fits(cost, watcher, block)) {
            return false;
        }
        replies.addLast(reply);
        bytes += cost;
        watcher.addPendingBytes(block.bytes());
        if (!shared && block.hold()) {
            held.add(block.weight());
        }
        return true;
    }

    private boolean fits(long cost, Watcher watcher, EventBlock block) {
        int pending = watcher.pendingBytes();
        return (bytes + cost <= maxBytes
                        || (pending == 0 && isKeySized(block, watcher.filter().range())))
                && (pending == 0 || (long) pending + block.bytes() <= maxWatcherBytes)
                && held.hasCapacity();
    }

    /**
     * Such a block takes less memory than its watcher, so each watcher may queue one beyond the stream's limit. Otherwise
     * a revision that deletes all watched keys of a stream would send most of its watchers through catch-up.
     */
    private static boolean isKeySized(EventBlock block, KeyRange watched) {
        return watched.isSingleKey() && block.bytes() <= watched.start().length() + DELETION_BYTES;
    }

    private boolean isLast(EventBlock block) {
        WatchReply last = replies.peekLast();
        return last != null && last.block() == block;
    }

    /**
     * Queues a control or progress response. These are small, and the callers limit their number.
     */
    void queueResponse(WatchReply reply) {
        replies.addLast(reply);
        bytes += REPLY_BYTES;
        queuedResponses++;
    }

    @Nullable
    WatchReply poll() {
        WatchReply reply = replies.pollFirst();
        if (reply == null) {
            return null;
        }
        bytes -= REPLY_BYTES;
        EventBlock block = reply.block();
        Watcher watcher = reply.watcher();
        if (block == null || watcher == null) {
            queuedResponses--;
            return reply;
        }
        watcher.addPendingBytes(-block.bytes());
        WatchReply following = replies.peekFirst();
        if (following == null || following.block() != block) {
            bytes -= block.bytes();
            if (block.release()) {
                held.add(-block.weight());
            }
        }
        return reply;
    }

    /** The bytes to reserve for the events of the next reply. */
    int nextEventBytes() {
        WatchReply next = replies.peekFirst();
        EventBlock block = next == null ? null : next.block();
        return block == null ? 0 : block.sendBytes();
    }

    /**
     * Whether the block would exceed the member's limit on queued events, and be accepted only because the outbox is
     * empty.
     */
    boolean wouldOverdraw(EventBlock block) {
        return block.bytes() >= SMALL_BLOCK_BYTES && replies.isEmpty() && !block.isHeld() && !held.hasCapacity();
    }

    boolean isEmpty() {
        return replies.isEmpty();
    }

    boolean acceptsResponses() {
        return queuedResponses < MAX_QUEUED_RESPONSES;
    }

    /**
     * Whether there is enough space to resume catch-up for this stream.
     */
    boolean isHalfEmpty() {
        return replies.isEmpty() || (bytes <= maxBytes / 2 && held.hasCapacity());
    }

    /**
     * Whether there is enough space to resume catch-up for this watcher.
     */
    boolean hasCapacityFor(Watcher watcher) {
        return isHalfEmpty() && watcher.pendingBytes() <= maxWatcherBytes / 2;
    }

    long bytes() {
        return bytes;
    }

    /**
     * Empties the outbox and returns the number of discarded events.
     */
    long clear() {
        long events = 0;
        for (WatchReply reply = poll(); reply != null; reply = poll()) {
            events += reply.events();
        }
        return events;
    }
}
