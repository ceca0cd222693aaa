package io.metastore.storage.watch;

import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * The encoded events of whole revisions for one response, shared by all watchers that receive them. <p>The bytes are
 * immutable. The reference count is confined to one event loop.
 */
final class EventBlock {
    /**
     * With this many readers, copying into one array is cheaper than many small writes per reader.
     */
    private static final int MIN_READERS_TO_JOIN = 4;

    private final long firstRevision;
    private final long lastRevision;
    private final byte[][] events;
    private final int bytes;
    private final byte @Nullable [] joined;

    /** The reference count. Confined to the event loop. */
    private int holders;

    private EventBlock(long firstRevision, long lastRevision, byte[][] events, int bytes, boolean join) {
        this.firstRevision = firstRevision;
        this.lastRevision = lastRevision;
        this.events = events;
        this.bytes = bytes;
        this.joined = join ? join(events, bytes) : null;
    }

    /**
     * Splits events into blocks of at most {@code maxBytes}. A revision is never split, so it may
     * exceed the limit. Blocks are encoded lazily, because previous values can make them much
     * larger than the changes.
     * @param readers the number of watchers that will receive the blocks
     */
    static Iterator<EventBlock> cut(
            List<WatchEvent> events, boolean prevKv, WatchHistory history, int maxBytes, int readers) {
        return new Iterator<>() {
            private int start;
            /**
             * Events from {@code start} on that were already encoded to find the end of the
             * previous block.
             */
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
                        encoded.add(event.encoded(prevKv, history));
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
                EventBlock block = of(events.subList(start, end), part.toArray(new byte[0][]), readers);
                part.clear();
                start = end;
                return block;
            }
        };
    }

    /** Encoded events of one revision, possibly not all of them, for a single watcher. */
    static EventBlock ofRevision(long revision, List<byte[]> events) {
        int bytes = events.stream().mapToInt(event -> event.length).sum();
        return new EventBlock(revision, revision, events.toArray(new byte[0][]), bytes, false);
    }

    private static EventBlock of(List<WatchEvent> events, byte[][] encoded, int readers) {
        int bytes = 0;
        for (byte[] event : encoded) {
            bytes += event.length;
        }
        boolean join = readers >= MIN_READERS_TO_JOIN && encoded.length > 1;
        long lastRevision = events.get(events.size() - 1).revision();
        return new EventBlock(events.get(0).revision(), lastRevision, encoded, bytes, join);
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

    /**
     * The block's memory cost while it is held.
     */
    int weight() {
        return joined == null ? bytes : 2 * bytes;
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
