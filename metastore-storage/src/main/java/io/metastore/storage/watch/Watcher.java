package io.metastore.storage.watch;

import org.jspecify.annotations.Nullable;

/**
 * One watched range of one stream. Confined to the stream's event loop ({@link Lane}).
 *
 * <pre>
 *            create
 *           /      \
 *   SYNCED          READING ------> COMPACTED     catch-up reads history, which may be compacted
 *     |  ^           ^  |  \
 *     |  +-----------|--+   |                     catch-up reaches the lane's revision
 *     |              |      |
 *     +-----------> WAITING <                     the outbox is full
 *
 *   any state -> CLOSED by the client's cancel or the end of the stream
 * </pre>
 *
 * <p>{@code next} is the cursor: everything below it was handed to the outbox, nothing from it on. It is not moved while
 * the watcher is synced: the lane's revision then tracks its progress.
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
        /** Canceled by a compaction; only keeps its id. */
        COMPACTED,
        CLOSED
    }

    private final StreamWatches stream;
    private final long id;
    private final Interest interest;
    private final long requestedStart;
    private final long createdRevision;
    private final boolean progressNotify;
    private final boolean fragments;

    private State state = State.READING;
    private long next;
    private int pendingBytes;
    private boolean notifiedSinceTick;
    private @Nullable WatcherGroup group;
    private int slot;
    // Owned by the catch-up thread while it has a request of this watcher.
    private int scans;

    Watcher(
            StreamWatches stream,
            long id,
            Interest interest,
            long requestedStart,
            long createdRevision,
            boolean progressNotify,
            boolean fragments) {
        this.stream = stream;
        this.id = id;
        this.interest = interest;
        this.requestedStart = requestedStart;
        this.createdRevision = createdRevision;
        this.next = requestedStart == 0 ? createdRevision + 1 : requestedStart;
        this.progressNotify = progressNotify;
        this.fragments = fragments;
    }

    StreamWatches stream() {
        return stream;
    }

    long id() {
        return id;
    }

    Interest interest() {
        return interest;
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

    void moveTo(State newState) {
        assert state != State.CLOSED : "the watcher is closed";
        stream.stateChanged(state, newState);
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

    @Nullable
    WatcherGroup group() {
        return group;
    }

    int slot() {
        return slot;
    }

    void placed(@Nullable WatcherGroup newGroup, int newSlot) {
        group = newGroup;
        slot = newSlot;
    }
}
