package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Revision;

/**
 * One watched range of one stream. Confined to the stream's event loop. Only {@link WatcherStates} changes its state and
 * cursor.
 *
 * <p>{@code next} is the cursor: everything below it was handed to the outbox, nothing from it on. It is not moved while
 * the watcher is synced: the event loop's revision then tracks its progress.
 */
final class Watcher {

    enum State {
        /**
         * In a group, receiving live events.
         */
        SYNCED,
        /**
         * Waiting for the catch-up thread.
         */
        READING,
        /**
         * Waiting for space in the stream's outbox.
         */
        WAITING,
        /** Canceled by a compaction or by a revision that is too large; only keeps its id. */
        COMPACTED,
        CLOSED
    }

    /** The sending side of a watcher's stream. */
    interface Stream {
        /** Queues the events, or returns false if they do not fit. */
        boolean offer(Watcher watcher, EventBlock block, long headerRevision);

        /** Queues the watcher's events in {@code [start, end)}, which lie in one large revision. */
        void queueLargeRevision(Watcher watcher, Revision start, Revision end, long bytes);

        void queueCompacted(Watcher watcher, long compactRevision);

        boolean hasCapacityFor(Watcher watcher);

        /** Resumes the watcher once the client has read enough. */
        void awaitCapacity(Watcher watcher);

        /** Sends the responses that the event loop's current task has queued. */
        void drainTouched();
    }

    private final Stream stream;
    private final long id;
    private final WatchFilter filter;
    private final long requestedStart;
    private final long createdRevision;
    private final boolean progressNotify;
    private final boolean fragments;

    private State state = State.READING;
    private long next;
    private int pendingBytes;
    private boolean notifiedSinceTick;
    private int slot;
    // Owned by the catch-up thread while it has a request of this watcher.
    private int scans;

    Watcher(
            Stream stream,
            long id,
            WatchFilter filter,
            long requestedStart,
            long createdRevision,
            boolean progressNotify,
            boolean fragments) {
        this.stream = stream;
        this.id = id;
        this.filter = filter;
        this.requestedStart = requestedStart;
        this.createdRevision = createdRevision;
        this.next = requestedStart == 0 ? createdRevision + 1 : requestedStart;
        this.progressNotify = progressNotify;
        this.fragments = fragments;
    }

    Stream stream() {
        return stream;
    }

    long id() {
        return id;
    }

    WatchFilter filter() {
        return filter;
    }

    /**
     * The requested start revision, 0 for "from now". No progress is reported below it.
     */
    long requestedStart() {
        return requestedStart;
    }

    /** The store's revision when the watch was created. */
    long createdRevision() {
        return createdRevision;
    }

    boolean wantsProgress() {
        return progressNotify;
    }

    boolean wantsFragments() {
        return fragments;
    }

    State state() {
        return state;
    }

    boolean isSynced() {
        return state == State.SYNCED;
    }

    long next() {
        return next;
    }

    void setState(State newState) {
        assert state != State.CLOSED : "the watcher is closed";
        state = newState;
        if (newState == State.SYNCED) {
            scans = 0;
        }
    }

    /** Counts a slice of the full history read for this watcher. */
    void scanned() {
        scans++;
    }

    /**
     * Whether catch-up should try to read only the watched keys' history. If a full scan was cheaper, it tries again
     * after 1, 2, 4, 8, ... scanned slices.
     */
    boolean shouldSearchByKey() {
        return Integer.bitCount(scans) <= 1;
    }

    void setNext(long revision) {
        assert revision >= next : "watch cursor moved backwards: " + next + " -> " + revision;
        next = revision;
    }

    /** Bytes of its events in the outbox. */
    int pendingBytes() {
        return pendingBytes;
    }

    void addPendingBytes(int bytes) {
        pendingBytes += bytes;
        assert pendingBytes >= 0;
    }

    void markNotified() {
        notifiedSinceTick = true;
    }

    /**
     * Whether the watcher has received anything since the last call.
     */
    boolean getAndClearNotified() {
        boolean notified = notifiedSinceTick;
        notifiedSinceTick = false;
        return notified;
    }

    /** The position in its group, while it is synced. */
    int slot() {
        return slot;
    }

    void setSlot(int newSlot) {
        slot = newSlot;
    }
}
