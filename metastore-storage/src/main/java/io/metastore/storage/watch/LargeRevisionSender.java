package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Revision;
import io.metastore.storage.watch.LargeRevisionReader.Companion;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Sends a watcher its events of one large revision, straight from history and only as fast as the client reads. It
 * holds no events while it waits. Confined to the stream's event loop.
 *
 * <p>The stream sends nothing else meanwhile, because etcd's Go client loses responses that arrive between fragments.
 *
 * <p>A small response is read together with the small ones that follow it in the stream. If the stream cannot take those at
 * once, they are dropped and read again.
 */
final class LargeRevisionSender implements LargeRevisionReader.Recipient {
    /** Passing this many changes of other keys costs about as much as a read of its own. */
    private static final int MAX_GAP = 64;

    private final LargeRevisionReader reader;
    private final EventLoopWatches loop;
    private final WatchSubscriber subscriber;
    private final Runnable touchStream;
    private final Watcher watcher;
    private final Revision end;
    private final long bytes;

    private Revision position;
    private long nextResponseBytes;
    private boolean reading;
    /** The later responses that the running read includes. */
    private Map<LargeRevisionSender, Companion> companions = Map.of();
    /** All events, if an earlier response's read included them. */
    private @Nullable EventBlock readAhead;

    private boolean done;
    private @Nullable WatchReply cancellation;

    /** @param bytes the estimated size of the events in {@code [start, end)} */
    LargeRevisionSender(
            LargeRevisionReader reader,
            EventLoopWatches loop,
            WatchSubscriber subscriber,
            Runnable touchStream,
            Watcher watcher,
            Revision start,
            Revision end,
            long bytes) {
        this.reader = reader;
        this.loop = loop;
        this.subscriber = subscriber;
        this.touchStream = touchStream;
        this.watcher = watcher;
        this.position = start;
        this.end = end;
        this.bytes = bytes;
        this.nextResponseBytes = watcher.wantsFragments() ? Math.min(bytes, 3L * reader.pageBytes() / 2) : bytes;
    }

    Watcher watcher() {
        return watcher;
    }

    /**
     * Continues while the subscriber is ready. Returns true once the stream may send other responses again.
     *
     * @param later the stream's next responses for large revisions
     */
    boolean advance(Iterable<LargeRevisionSender> later) {
        if (!watcher.wantsFragments() && nextResponseBytes > reader.maxResponseBytes()) {
            fail(WatchReply.tooLarge(watcher.id(), end.main(), reader.maxResponseBytes()));
        }
        if (cancellation != null) {
            subscriber.write(cancellation);
            return true;
        }
        EventBlock block = readAhead;
        readAhead = null;
        if (isActive() && block != null) {
            write(block, end);
        }
        if (isActive() && !reading && subscriber.reserve(nextResponseBytes)) {
            reading = true;
            Revision last = chooseCompanions(later);
            reader.request(this, watcher, position, last, List.copyOf(companions.values()));
        }
        return !isActive();
    }

    /** Returns the end of the shared read. */
    private Revision chooseCompanions(Iterable<LargeRevisionSender> later) {
        companions = new LinkedHashMap<>();
        Revision last = end;
        long total = bytes;
        for (LargeRevisionSender next : later) {
            total += next.bytes;
            if (total > reader.sharedBytes()
                    || next.end.main() != end.main()
                    || next.position.sub() < position.sub()
                    || next.position.sub() > last.sub() + MAX_GAP) {
                break;
            }
            companions.put(next, new Companion(next.watcher.filter()));
            last = next.end.sub() > last.sub() ? next.end : last;
        }
        return last;
    }

    /** Drops the events that were read ahead. Returns false if there were none. */
    boolean dropReadAhead() {
        boolean had = readAhead != null;
        readAhead = null;
        return had;
    }

    /** Replaces the remaining events by the watch's final response. Returns false if none remain. */
    boolean cancelWith(WatchReply reply) {
        if (done || cancellation != null) {
            return false;
        }
        cancellation = reply;
        return true;
    }

    @Override
    public void submit(Runnable result, Runnable taken) {
        loop.submit(
                () -> {
                    reading = false;
                    if (isActive()) {
                        result.run();
                        companions = Map.of();
                        touchStream.run();
                    }
                },
                taken);
    }

    @Override
    public void send(EventBlock block, Revision next) {
        if (write(block, next)) {
            subscriber.flush();
            companions.forEach((sender, read) -> sender.readAhead = EventBlock.ofRevision(end.main(), read.events));
        }
    }

    /** Returns false if the stream cannot take the events. They are reread from history once it can send again. */
    private boolean write(EventBlock block, Revision next) {
        if (!subscriber.isReady() || !subscriber.reserve(block.bytes())) {
            nextResponseBytes = block.bytes();
            return false;
        }
        position = next;
        done = next.compareTo(end) >= 0;
        watcher.markNotified();
        loop.counters().eventsQueued(block.eventCount());
        loop.counters().eventsTaken(block.eventCount());
        WatchReply reply = WatchReply.part(watcher, block, !done);
        subscriber.write(reply);
        loop.written(reply);
        if (done && watcher.state() == Watcher.State.READING) {
            loop.states().resumeAt(watcher, end.main() + 1);
        }
        return true;
    }

    @Override
    public void fail(WatchReply reply) {
        if (isActive()) {
            loop.states().fail(watcher);
            cancellation = reply;
        }
    }

    private boolean isActive() {
        return !done && watcher.state() == Watcher.State.READING;
    }
}
