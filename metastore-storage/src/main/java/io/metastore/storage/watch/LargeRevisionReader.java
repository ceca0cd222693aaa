package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.CompactedException;
import io.metastore.storage.mvcc.Revision;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Reads the responses for large revisions on the catch-up thread, one at a time and a page per step. */
final class LargeRevisionReader {
    /** The heap for an encoded event, in addition to its bytes. */
    static final int EVENT_BYTES = 24;

    private static final long MAX_IN_FLIGHT_BYTES = 2 << 20;
    private static final long MAX_SHARED_BYTES = 16 << 10;

    interface Recipient {
        /** Called on the catch-up thread. Runs the result, a call of another method, on the stream's event loop. */
        void submit(Runnable result, Runnable taken);

        void send(EventBlock block, Revision next);

        void fail(WatchReply reply);
    }

    /** A small response that is read in the same pass as an earlier one of its stream. */
    static final class Companion {
        final WatchFilter filter;
        /** Complete once the earlier response is passed to {@link Recipient#send}. */
        final List<byte[]> events = new ArrayList<>(1);

        Companion(WatchFilter filter) {
            this.filter = filter;
        }
    }

    /** One response, from {@code position} on. */
    private static final class Read {
        final Recipient recipient;
        final Watcher watcher;
        final Revision end;
        final List<byte[]> events = new ArrayList<>();
        final WatcherIndex<Companion> companions = new WatcherIndex<>();
        Revision position;
        long bytes;

        Read(Recipient recipient, Watcher watcher, Revision position, Revision end) {
            this.recipient = recipient;
            this.watcher = watcher;
            this.end = end;
            this.position = position;
        }
    }

    private final WatchHistory history;
    private final int pageBytes;
    private final Stepper stepper;
    private final Queue<Read> reads = new ConcurrentLinkedQueue<>();

    /** The size of the responses that the streams' event loops have not taken yet. */
    private final AtomicLong inFlightBytes = new AtomicLong();

    LargeRevisionReader(WatchHistory history, int pageBytes, Executor executor) {
        this.history = history;
        this.pageBytes = pageBytes;
        this.stepper = new Stepper(executor, this::step);
    }

    /**
     * Any thread.
     *
     * @param companions have no events before {@code from} or after {@code end}; together with the watcher's, their events
     *     fit in {@link #sharedBytes}
     */
    void request(Recipient recipient, Watcher watcher, Revision from, Revision end, List<Companion> companions) {
        Read read = new Read(recipient, watcher, from, end);
        companions.forEach(companion -> read.companions.add(companion.filter.range(), companion));
        reads.add(read);
        stepper.schedule();
    }

    long maxResponseBytes() {
        return history.maxResponseBytes();
    }

    /** The size of the responses that one pass may read. A stream usually takes that much without waiting. */
    long sharedBytes() {
        return Math.min(MAX_SHARED_BYTES, Math.min(pageBytes, maxResponseBytes()) / 4);
    }

    int pageBytes() {
        return pageBytes;
    }

    private boolean step() {
        Read read = reads.peek();
        if (read == null || inFlightBytes.get() > MAX_IN_FLIGHT_BYTES) {
            return false;
        }
        Runnable result = readPage(read);
        if (result != null) {
            reads.remove();
            inFlightBytes.addAndGet(read.bytes);
            read.recipient.submit(result, () -> {
                inFlightBytes.addAndGet(-read.bytes);
                stepper.schedule();
            });
        }
        return true;
    }

    /** Returns the task for the stream's event loop, or null if the response needs more pages. */
    private @Nullable Runnable readPage(Read read) {
        WatchFilter filter = read.watcher.filter();
        try {
            read.position = history.changesBetween(read.position, read.end, 1, pageBytes, (change, previousBytes) -> {
                if (filter.includes(change)) {
                    add(read, change, filter, read.events);
                }
                read.companions.forEachWatching(change.key(), companion -> {
                    if (companion.filter.kindIncluded(change)) {
                        add(read, change, companion.filter, companion.events);
                    }
                });
            });
        } catch (CompactedException compacted) {
            return () -> read.recipient.fail(WatchReply.compacted(read.watcher.id(), compacted.compactRevision()));
        }
        boolean fragments = read.watcher.wantsFragments() && read.companions.isEmpty();
        if (!fragments && read.bytes > maxResponseBytes()) {
            return () ->
                    read.recipient.fail(WatchReply.tooLarge(read.watcher.id(), read.end.main(), maxResponseBytes()));
        }
        if (read.position.equals(read.end) || (fragments && read.bytes >= pageBytes / 2)) {
            EventBlock block = EventBlock.ofRevision(read.end.main(), read.events);
            return () -> read.recipient.send(block, read.position);
        }
        return null;
    }

    private void add(Read read, Change change, WatchFilter filter, List<byte[]> events) {
        byte[] event = filter.payload() == WatchFilter.Payload.SMALL_VALUE
                ? EventCodec.encodeWithoutLargeValue(change)
                : EventCodec.encode(change, filter.prevKv() ? history.keyValueBefore(change) : null);
        events.add(event);
        read.bytes += EVENT_BYTES + event.length;
    }
}
