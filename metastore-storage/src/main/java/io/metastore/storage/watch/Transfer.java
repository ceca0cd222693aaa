package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Revision;
import org.jspecify.annotations.Nullable;

/**
 * Sends a watcher its events of one large revision, straight from history and only as fast as the client reads. It
 * holds no events while it waits. Confined to the stream's event loop ({@link Lane}).
 *
 * <p>The stream sends nothing else meanwhile, because etcd's Go client loses responses that arrive between fragments.
 */
final class Transfer {
    /** The heap for an encoded event, in addition to its bytes. */
    static final int EVENT_BYTES = 24;

    private final WatchHub hub;
    private final Lane lane;
    private final WatchSubscriber subscriber;
    private final Watcher watcher;
    private final Revision end;

    private Revision position;
    private long nextResponseBytes;
    private boolean reading;
    private boolean done;
    private @Nullable WatchReply cancellation;

    /** @param bytes the estimated size of the events in {@code [start, end)} */
    Transfer(
            WatchHub hub,
            Lane lane,
            WatchSubscriber subscriber,
            Watcher watcher,
            Revision start,
            Revision end,
            long bytes) {
        this.hub = hub;
        this.lane = lane;
        this.subscriber = subscriber;
        this.watcher = watcher;
        this.position = start;
        this.end = end;
        this.nextResponseBytes =
                watcher.wantsFragments() ? Math.min(bytes, 3L * hub.transfers().pageBytes() / 2) : bytes;
    }

    Watcher watcher() {
        return watcher;
    }

    Revision end() {
        return end;
    }

    /** Continues while the subscriber is ready. Returns true once the stream may send other responses again. */
    boolean advance() {
        if (!watcher.wantsFragments() && nextResponseBytes > hub.transfers().maxResponseBytes()) {
            tooLarge();
        }
        if (cancellation != null) {
            subscriber.write(cancellation);
            return true;
        }
        if (isActive() && !reading && subscriber.reserve(nextResponseBytes)) {
            reading = true;
            hub.transfers().request(this, position);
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

    /** Catch-up thread: passes the result of a read to the lane. */
    void submit(Runnable result, Runnable taken) {
        lane.submit(
                () -> {
                    reading = false;
                    if (isActive()) {
                        result.run();
                        watcher.stream().touch();
                    }
                },
                taken);
    }

    void send(EventBlock block, Revision next) {
        if (!subscriber.isReady() || !subscriber.reserve(block.bytes())) {
            nextResponseBytes = block.bytes();
            // The events are reread from history once the stream can send again.
            return;
        }
        position = next;
        done = next.equals(end);
        watcher.markNotified();
        hub.eventsTold(block.eventCount());
        hub.eventsTaken(block.eventCount());
        WatchReply reply = WatchReply.part(watcher, block, !done);
        subscriber.write(reply);
        lane.written(reply);
        subscriber.flush();
        if (done && watcher.state() == Watcher.State.READING) {
            watcher.setNext(end.main() + 1);
            lane.settle(watcher);
        }
    }

    void compacted(long compactRevision) {
        fail(WatchReply.compacted(watcher.id(), compactRevision));
    }

    void tooLarge() {
        fail(WatchReply.tooLarge(watcher.id(), end.main(), hub.transfers().maxResponseBytes()));
    }

    private void fail(WatchReply reply) {
        if (isActive()) {
            watcher.moveTo(Watcher.State.COMPACTED);
            cancellation = reply;
        }
    }

    private boolean isActive() {
        return !done && watcher.state() == Watcher.State.READING;
    }
}
