package io.metastore.server.internal.features.backup.continuous;

import io.metastore.server.internal.replication.EntryListener;
import io.metastore.storage.state.StateMachine;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Passes entries from the apply thread to the backup thread. When full, it drops entries instead of blocking, and the
 * backup reads them from the {@link AppliedLog}.
 */
public final class EntryBuffer implements EntryListener {
    public static final String OVERFLOW = "the backup directory is slower than the writes";

    private static final int ENTRY_OVERHEAD_BYTES = 160;
    /** Keeps each fsync short, because entries queue up meanwhile. */
    static final int INCREMENT_BYTES = 4 << 20;

    private final StateMachine state;
    private final InstantSource clock;
    private final long maxBytes;
    private final long wakeBytes;
    private List<AppliedEntry> entries = new ArrayList<>();
    private long queuedBytes;
    private long takenBytes;
    private Position last;
    /** The position before the queued entries, until the first {@link #take}. */
    private Position start;

    private long replayIndex;
    private long seeds;
    private long collectedSeeds;
    private boolean replaying;
    private boolean flushRequested;
    private boolean closed;
    private @Nullable String endReason = "not started";

    /**
     * The entries that were taken from the buffer.
     *
     * @param endReason why no entries follow these, if so
     */
    public record Taken(
            List<AppliedEntry> entries, @Nullable String endReason) {}

    public EntryBuffer(StateMachine state, InstantSource clock, long maxBytes) {
        this.state = state;
        this.clock = clock;
        this.maxBytes = maxBytes;
        this.wakeBytes = Math.min(INCREMENT_BYTES, maxBytes / 4);
        this.last = positionOfState();
        this.start = last;
        this.seeds = state.standby().getSeeds();
    }

    @Override
    public synchronized void applied(long index, long term, ByteBuffer data) {
        last = new Position(index, term, state.pendingRevision(), Position.entryIdOf(data), clock.millis())
                .orEntryId(last.entryId());
        if (state.pendingStandby().getSeeds() != seeds && index > replayIndex) {
            end("the standby was seeded"); // a chain must have every revision
        }
        seeds = state.pendingStandby().getSeeds();
        if (endReason == null && isFull()) {
            discardReplayed();
        }
        if (isFull()) {
            end(OVERFLOW);
        }
        if (endReason == null) {
            collectedSeeds = seeds;
            entries.add(new AppliedEntry(last, data));
            queuedBytes += data.remaining() + ENTRY_OVERHEAD_BYTES;
            if (queuedBytes >= wakeBytes) {
                notifyAll();
            }
        }
    }

    @Override
    public synchronized void stateReplaced() {
        last = positionOfState();
        seeds = state.standby().getSeeds();
        if (replaying && entries.isEmpty()) {
            begin(); // the memory engine starts this way
        } else {
            end("the member loaded a Raft snapshot");
        }
    }

    /** Starts collecting the entries after the returned position. Returns null once closed. */
    public synchronized @Nullable Position begin() {
        if (closed) {
            return null;
        }
        collectedSeeds = seeds;
        entries = new ArrayList<>();
        queuedBytes = 0;
        takenBytes = 0;
        endReason = null;
        start = last;
        return last;
    }

    public synchronized void end(String reason) {
        if (endReason == null) {
            endReason = reason;
            notifyAll();
        }
    }

    public synchronized void close() {
        closed = true;
        end("the member is stopping");
    }

    /** The number of times that a standby was seeded up to the last collected entry. */
    public synchronized long seeds() {
        return collectedSeeds;
    }

    /** Ends the current or next {@link #await} at once. */
    public synchronized void requestFlush() {
        flushRequested = true;
        notifyAll();
    }

    public synchronized boolean hasEnded() {
        return endReason != null;
    }

    public synchronized long lastIndex() {
        return last.index();
    }

    /** Lets a full buffer discard the entries up to an index, which the previous chain probably has. */
    public synchronized void beginReplay(long index) {
        replayIndex = index;
        replaying = true;
    }

    /** The latest position at or before the end of the replay, or the start if that is later. */
    public synchronized Position replayed() {
        return entries.stream()
                .map(AppliedEntry::position)
                .takeWhile(position -> position.index() <= replayIndex)
                .reduce(start, (earlier, later) -> later);
    }

    /** Returns the position before the remaining entries. */
    public synchronized Position endReplay(boolean discard) {
        if (discard) {
            discardReplayed();
        }
        replayIndex = 0;
        replaying = false;
        return start;
    }

    private void discardReplayed() {
        int count = 0;
        while (count < entries.size() && entries.get(count).position().index() <= replayIndex) {
            AppliedEntry entry = entries.get(count++);
            start = entry.position();
            queuedBytes -= entry.data().remaining() + ENTRY_OVERHEAD_BYTES;
        }
        entries.subList(0, count).clear();
    }

    private boolean isFull() {
        return queuedBytes + takenBytes >= maxBytes;
    }

    /** Releases the entries taken before, and waits until enough are queued for one write. */
    public synchronized void await(long deadlineNanos) throws InterruptedException {
        takenBytes = 0;
        while (endReason == null
                && !flushRequested
                && queuedBytes < wakeBytes
                && deadlineNanos - System.nanoTime() > 0) {
            TimeUnit.NANOSECONDS.timedWait(this, deadlineNanos - System.nanoTime());
        }
    }

    public synchronized Taken take() {
        Taken taken = new Taken(entries, endReason);
        entries = new ArrayList<>();
        takenBytes = queuedBytes;
        flushRequested = false;
        queuedBytes = 0;
        return taken;
    }

    private Position positionOfState() {
        return new Position(
                state.appliedIndex(), state.appliedTerm(), state.store().currentRevision(), 0, clock.millis());
    }
}
