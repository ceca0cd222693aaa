package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Revision;
import org.jspecify.annotations.Nullable;

/**
 * Sends a watcher its events of one large revision, straight from history and only as fast as the client reads. It
 * holds no events while it waits. Confined to the stream's event loop.
 *
 * <p>The stream sends nothing else meanwhile, because etcd's Go client loses responses that arrive between fragments.
 */
final class LargeRevisionSender implements LargeRevisionReader.Recipient {
    private final LargeRevisionReader reader;
    private final EventLoopWatches loop;
    private final WatchSubscriber subscriber;
    private final Runnable touchStream;
    private final Watcher watcher;
    private final Revision end;

    private Revision position;
    private long nextResponseBytes;
    private boolean reading;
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
        this.nextResponseBytes = watcher.wantsFragments() ? Math.min(bytes, 3L * reader.pageBytes() / 2) : bytes;
    }

    Watcher watcher() {
        return watcher;
    }

    /** Continues while the subscriber is ready. Returns true once the stream may send other responses again. */
    boolean advance() {
        if (!watcher.wantsFragments() && nextResponseBytes > reader.maxResponseBytes()) {
            fail(WatchReply.tooLarge(watcher.id(), end.main(), reader.maxResponseBytes()));
        }
        if (cancellation != null) {
            subscriber.write(cancellation);
            return true;
        }
        if (isActive() && !reading && subscriber.reserve(nextResponseBytes)) {
            reading = true;
            reader.request(this, watcher, position, end);
        }
        return !isActive();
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
                        touchStream.run();
                    }
                },
                taken);
    }

    @Override
    public void send(EventBlock block, Revision next) {
        if (!subscriber.isReady() || !subscriber.reserve(block.bytes())) {
            nextResponseBytes = block.bytes();
            // The events are reread from history once the stream can send again.
            return;
        }
        position = next;
        done = next.equals(end);
        watcher.markNotified();
        loop.counters().eventsQueued(block.eventCount());
        loop.counters().eventsTaken(block.eventCount());
        WatchReply reply = WatchReply.part(watcher, block, !done);
        subscriber.write(reply);
        loop.written(reply);
        subscriber.flush();
        if (done && watcher.state() == Watcher.State.READING) {
            loop.states().resumeAt(watcher, end.main() + 1);
        }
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
