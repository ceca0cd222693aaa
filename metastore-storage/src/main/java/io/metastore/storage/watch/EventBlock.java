package io.metastore.storage.watch;

import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * The encoded events of whole revisions, shared by all watchers that receive them. A block is queued as a unit, and sent as
 * one response, or as one per revision if it is live.
 *
 * <p>The bytes are immutable. The reference count is confined to one event loop.
 */
final class EventBlock {
    /**
     * With this many readers, copying into one array is cheaper than many small writes per reader.
     */
    private static final int MIN_READERS_TO_JOIN = 4;

    /** The most that a response adds to its events: gRPC's prefix, the header and the watch ID. */
    private static final int RESPONSE_BYTES = 64;

    private final long firstRevision;
    private final long lastRevision;
    private final byte[][] events;
    private final int bytes;
    private final byte @Nullable [] joined;

    /** Each event's revision, or null if the block is one response. */
    private final long @Nullable [] revisions;

    private final int splitBytes;

    /** The reference count. Confined to the event loop. */
    private int holders;

    private EventBlock(
            long firstRevision,
            long lastRevision,
            byte[][] events,
            int bytes,
            boolean join,
            long @Nullable [] revisions) {
        this.firstRevision = firstRevision;
        this.lastRevision = lastRevision;
        this.events = events;
        this.bytes = bytes;
        this.joined = join ? join(events, bytes) : null;
        this.revisions = revisions;
        int laterResponses = 0;
        for (int i = responseEnd(0); i < events.length; i = responseEnd(i)) {
            laterResponses++;
        }
        this.splitBytes = laterResponses * RESPONSE_BYTES;
    }

    /**
     * Splits events into blocks of at most {@code maxBytes}. A revision is never split, so it may
     * exceed the limit. Blocks are encoded lazily, because previous values can make them much
     * larger than the changes.
     * @param readers the number of watchers that will receive the blocks
     * @param live whether these watchers are synced, and so receive one response per revision
     */
    static Iterator<EventBlock> cut(
            List<WatchEvent> events,
            WatchFilter.Payload payload,
            WatchHistory history,
            int maxBytes,
            int readers,
            boolean live) {
        return new Iterator<>() {
            private int start;
            // Events from start on that were already encoded to find the end of the previous block.
            private final List<byte[]> encoded = new ArrayList<>(1);

            @Override
            public boolean hasNext() {
                return start < events.size();
            }

            @Override
            public EventBlock next() {
                if (!hasNext()) {
                    throw new NoSuchElementException();
                }
                int revisionStart = start;
                int bytes = 0;
                for (int i = start; i < events.size(); i++) {
                    WatchEvent event = events.get(i);
                    if (event.revision() != events.get(revisionStart).revision()) {
                        revisionStart = i;
                    }
                    if (i - start == encoded.size()) {
                        encoded.add(event.encoded(payload, history));
                    }
                    bytes += encoded.get(i - start).length;
                    if (bytes > maxBytes && start < revisionStart) {
                        return blockTo(revisionStart);
                    }
                }
                return blockTo(events.size());
            }

            private EventBlock blockTo(int end) {
                List<byte[]> part = encoded.subList(0, end - start);
                EventBlock block = of(events.subList(start, end), part.toArray(new byte[0][]), readers, live);
                part.clear();
                start = end;
                return block;
            }
        };
    }

    /** Encoded events of one revision, possibly not all of them, for a single watcher. */
    static EventBlock ofRevision(long revision, List<byte[]> events) {
        int bytes = events.stream().mapToInt(event -> event.length).sum();
        return new EventBlock(revision, revision, events.toArray(new byte[0][]), bytes, false, null);
    }

    private static EventBlock of(List<WatchEvent> events, byte[][] encoded, int readers, boolean live) {
        int bytes = 0;
        for (byte[] event : encoded) {
            bytes += event.length;
        }
        long first = events.getFirst().revision();
        long last = events.getLast().revision();
        if (live && first != last) {
            long[] revisions = new long[encoded.length];
            Arrays.setAll(revisions, i -> events.get(i).revision());
            return new EventBlock(first, last, encoded, bytes, false, revisions);
        }
        return new EventBlock(first, last, encoded, bytes, readers >= MIN_READERS_TO_JOIN && encoded.length > 1, null);
    }

    private static byte[] join(byte[][] events, int bytes) {
        byte[] all = new byte[bytes];
        int at = 0;
        for (byte[] event : events) {
            System.arraycopy(event, 0, all, at, event.length);
            at += event.length;
        }
        return all;
    }

    long firstRevision() {
        return firstRevision;
    }

    long lastRevision() {
        return lastRevision;
    }

    int eventCount() {
        return events.length;
    }

    int eventBytes(int index) {
        return events[index].length;
    }

    int bytes() {
        return bytes;
    }

    /** The bytes that the responses after the first add to the events. */
    int splitBytes() {
        return splitBytes;
    }

    /** The bytes to reserve in the transport. */
    int sendBytes() {
        return bytes + splitBytes;
    }

    /** Returns the index after the last event of the response that starts at this one. */
    int responseEnd(int start) {
        if (revisions == null) {
            return events.length;
        }
        int end = start + 1;
        while (end < revisions.length && revisions[end] == revisions[start]) {
            end++;
        }
        return end;
    }

    /** Returns the last revision of the response that starts at this event. */
    long responseRevision(int start) {
        return revisions == null ? lastRevision : revisions[start];
    }

    /**
     * The block's memory cost while it is held.
     */
    int weight() {
        return (joined == null ? bytes : 2 * bytes) + (revisions == null ? 0 : Long.BYTES * revisions.length);
    }

    void writeTo(OutputStream out, int from, int to) throws IOException {
        byte[] all = joined;
        if (all != null && from == 0 && to == events.length) {
            out.write(all);
            return;
        }
        for (int i = from; i < to; i++) {
            out.write(events[i]);
        }
    }

    /**
     * Adds a reference. Returns true for the first, which is charged for the memory.
     */
    boolean hold() {
        return holders++ == 0;
    }

    /**
     * Removes a reference. Returns true for the last.
     */
    boolean release() {
        assert holders > 0;
        return --holders == 0;
    }

    boolean isHeld() {
        return holders > 0;
    }
}
