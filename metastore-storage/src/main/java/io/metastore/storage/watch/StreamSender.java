package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Revision;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * Writes one stream's control responses and events in order, through one {@link Outbox} and as fast as the client reads.
 * Confined to the stream's event loop.
 */
final class StreamSender implements Watcher.Stream {
    /** A placeholder in the outbox for the next {@link LargeRevisionSender}. Never sent. */
    private static final WatchReply LARGE_REVISION = WatchReply.progress(WatchReply.NO_WATCH_ID, 0);

    private final EventLoopWatches loop;
    private final WatchSubscriber subscriber;
    private final WatchGuard guard;
    private final Outbox outbox;
    private final LargeRevisionReader reader;

    private List<Watcher> waiting = new ArrayList<>();
    private final Queue<LargeRevisionSender> queuedLargeRevisions = new ArrayDeque<>(0);
    private @Nullable LargeRevisionSender largeRevision;
    private @Nullable Runnable whenEmpty;
    private boolean isTouched;
    private boolean closed;

    StreamSender(
            EventLoopWatches loop,
            WatchSubscriber subscriber,
            WatchGuard guard,
            Outbox outbox,
            LargeRevisionReader reader) {
        this.loop = loop;
        this.subscriber = subscriber;
        this.guard = guard;
        this.outbox = outbox;
        this.reader = reader;
    }

    /** A watch's final response directly follows its fragments, so that the client discards them. */
    void sendLast(Watcher watcher, WatchReply reply) {
        if (largeRevision != null && largeRevision.watcher() == watcher && largeRevision.cancelWith(reply)) {
            touch();
        } else {
            queueResponse(reply);
        }
    }

    @Override
    public void queueCompacted(Watcher watcher, long compactRevision) {
        queueResponse(WatchReply.compacted(watcher.id(), compactRevision));
    }

    @Override
    public boolean offer(Watcher watcher, EventBlock block, long headerRevision) {
        if (!guard.isCurrent()) {
            return false; // the events may follow a revocation; the drain after the recheck resumes the watcher
        }
        if (outbox.wouldOverdraw(block)
                && !(largeRevision == null && subscriber.isReady() && subscriber.reserve(block.sendBytes()))) {
            // The events are reread from history once the stream can send again.
            return false;
        }
        if (!outbox.offer(WatchReply.events(watcher, block, headerRevision), watcher, block)) {
            return false;
        }
        watcher.markNotified();
        touch();
        return true;
    }

    @Override
    public void queueLargeRevision(Watcher watcher, Revision start, Revision end, long bytes) {
        queuedLargeRevisions.add(
                new LargeRevisionSender(reader, loop, subscriber, this::touch, watcher, start, end, bytes));
        queueResponse(LARGE_REVISION);
    }

    @Override
    public boolean hasCapacityFor(Watcher watcher) {
        return outbox.hasCapacityFor(watcher);
    }

    @Override
    public void awaitCapacity(Watcher watcher) {
        waiting.add(watcher);
        touch();
    }

    void queueResponse(WatchReply reply) {
        outbox.queueResponse(reply);
        touch();
    }

    private void touch() {
        if (!isTouched) {
            isTouched = true;
            loop.touched(this);
        }
    }

    @Override
    public void drainTouched() {
        isTouched = false;
        writeWhileReady();
    }

    void drain() {
        if (!closed) {
            writeWhileReady();
            if (largeRevision == null && outbox.isEmpty() && !waiting.isEmpty() && subscriber.isReady()) {
                resumeWaitingWatchers();
            }
            loop.flush();
        }
    }

    private void writeWhileReady() {
        if (closed) {
            return;
        }
        boolean written = false;
        long events = 0;
        try {
            while (subscriber.isReady()) {
                if (largeRevision != null) {
                    if (!guard.isCurrent() || !largeRevision.advance(queuedLargeRevisions)) {
                        break;
                    }
                    largeRevision = null;
                    subscriber.unreserve();
                    written = true;
                    continue;
                }
                WatchReply reply = subscriber.reserve(outbox.nextEventBytes()) ? outbox.poll() : null;
                if (reply == LARGE_REVISION) {
                    largeRevision = queuedLargeRevisions.remove();
                    continue;
                }
                if (reply == null) {
                    break;
                }
                events += reply.events();
                subscriber.write(reply);
                loop.written(reply);
                written = true;
            }
            if (written) {
                subscriber.flush();
            }
        } finally {
            loop.counters().eventsTaken(events);
            dropReadAhead();
        }
        if (written && !waiting.isEmpty() && outbox.isHalfEmpty()) {
            resumeWaitingWatchers();
        }
        if (whenEmpty != null && outbox.isEmpty()) {
            whenEmpty.run();
        }
    }

    /** A stream that waits holds no events of large revisions. */
    private void dropReadAhead() {
        if (largeRevision != null) {
            largeRevision.dropReadAhead();
        }
        for (LargeRevisionSender queued : queuedLargeRevisions) {
            if (!queued.dropReadAhead()) {
                break;
            }
        }
    }

    /**
     * Call only after a write or a drain. Otherwise a watcher whose next revision does not fit would reread it
     * repeatedly.
     */
    private void resumeWaitingWatchers() {
        List<Watcher> all = waiting;
        waiting = new ArrayList<>();
        for (Watcher watcher : all) {
            if (watcher.state() == Watcher.State.WAITING) {
                loop.states().resumeAt(watcher, watcher.next());
            }
        }
    }

    /** Sets or clears the action that refills an empty outbox. */
    void whenEmpty(@Nullable Runnable action) {
        whenEmpty = action;
    }

    boolean acceptsResponses() {
        return outbox.acceptsResponses();
    }

    boolean isEmpty() {
        return largeRevision == null && outbox.isEmpty();
    }

    long pendingBytes() {
        return outbox.bytes();
    }

    void close() {
        closed = true;
        waiting.clear();
        queuedLargeRevisions.clear();
        loop.counters().eventsTaken(outbox.clear());
    }
}
