package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.watch.Watcher.State;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Makes every state transition and cursor move of one event loop's watchers, and indexes the synced ones.
 * Confined to the event loop.
 *
 * <p>A watcher receives each revision once, because one task both moves its cursor and compares it with this loop's
 * {@link #revision}:
 *
 * <pre>{@code
 * loop  cursor  state    step
 *  20     12    READING  a watch from 12 is created; catch-up reads 12 to 20
 *  22     12    READING  live batches 21 and 22 pass it by, and stay in RecentBatches
 *  22     21    READING  the delivery is queued; 21 and 22 come from RecentBatches
 *  22     23    SYNCED   the cursor has passed the loop, so batch 23 arrives live
 *  25     25    WAITING  the outbox rejects 25; the watcher reads it again when the client has made space
 * }</pre>
 *
 * <p>A watcher's cursor is the first revision that it has not queued for its client. Any state can change to CLOSED.
 *
 * <pre>{@code
 *                 create
 *                    |
 *                    v        history is compacted, or
 *      +--------> READING ---------------------------------> COMPACTED
 *      |           |   | ^    a revision is too large
 *  gap |  +--------+   | |
 *      |  | caught up  | | the client has read
 *      |  |  outbox full |
 *      |  v            v |
 *     SYNCED -------> WAITING
 *          outbox full
 * }</pre>
 *
 * <p>A gap is a run of revisions whose events the loop did not receive, because its inbox overflowed, a batch was too
 * large for the heap or a Raft snapshot was installed.
 *
 * <p>History can be ahead of the loop. A watcher that has read up to revision 105 while the loop is at 103 skips the
 * live batches of 104 and 105. It can go from WAITING straight to SYNCED, because it has nothing left to read.
 */
final class WatcherStates {
    private final WatchHistory history;
    private final int maxReplyBytes;
    private final WatchCounters counters;
    private final Consumer<Watcher> catchUp;

    private long revision;
    private final Map<WatchFilter, WatcherGroup> groups = new HashMap<>();
    private final WatcherIndex<WatcherGroup> index = new WatcherIndex<>();
    private final RecentBatches recent;

    WatcherStates(WatchHistory history, WatchConfig config, WatchCounters counters, Consumer<Watcher> catchUp) {
        this.history = history;
        this.maxReplyBytes = config.maxReplyBytes();
        this.counters = counters;
        this.catchUp = catchUp;
        this.recent = new RecentBatches(config.maxRecentBytes());
    }

    /**
     * Reads the starting revision. This must follow registration with the hub, because batches
     * published before that are only in the store.
     */
    void readStartRevision() {
        revision = history.currentRevision();
    }

    /** The last revision processed. A synced watcher has received everything up to it, or starts later. */
    long revision() {
        return revision;
    }

    /** The revision up to which the watcher has queued all its events. */
    long queuedThrough(Watcher watcher) {
        return watcher.isSynced() ? Math.max(revision, watcher.next() - 1) : watcher.next() - 1;
    }

    void forEachWatching(Key key, Consumer<WatcherGroup> visitor) {
        index.forEachWatching(key, visitor);
    }

    /** Moves past a batch, which the same task matches to the synced watchers. */
    void advance(Batch batch) {
        revision = batch.to();
        recent.add(batch);
    }

    /** Moves past a gap. Watchers that it serves, and those outside the changed ranges, stay synced. */
    void skip(Batch gap) {
        recent.clear();
        long newRevision = gap.to();
        if (newRevision <= revision) {
            return;
        }
        long from = revision + 1;
        revision = newRevision;
        for (WatcherGroup group : groups.values().stream().filter(gap::bypasses).toList()) {
            for (int slot = group.size() - 1; slot >= 0; slot--) {
                Watcher watcher = group.watcher(slot);
                if (watcher.next() <= newRevision && !cancelIfLost(watcher, Math.max(watcher.next(), from))) {
                    resumeAt(watcher, Math.max(watcher.next(), from));
                }
            }
        }
    }

    void start(Watcher watcher) {
        counters.countUnsynced(1);
        long compacted = history.compactedRevision();
        if (watcher.next() < compacted) {
            compacted(watcher, compacted);
        } else if (!cancelIfLost(watcher, watcher.next())) {
            resumeAt(watcher, watcher.next());
        }
    }

    /** Cancels a watch whose client has seen a lost revision. A watch from the first revision of a gap has seen none. */
    private boolean cancelIfLost(Watcher watcher, long next) {
        boolean lost = history.gaps().contains(next - 1) && history.gaps().contains(next);
        if (lost) {
            compacted(watcher, history.gaps().roundUp(next));
        }
        return lost;
    }

    /** Moves the cursor, and assigns the watcher its state according to it. */
    void resumeAt(Watcher watcher, long next) {
        watcher.setNext(next);
        if (next > revision) {
            moveTo(watcher, State.SYNCED);
            return;
        }
        if (!watcher.stream().hasCapacityFor(watcher)) {
            moveTo(watcher, State.WAITING);
            return;
        }
        moveTo(watcher, State.READING);
        if (!recent.coversRevision(next)) {
            catchUp.accept(watcher);
            return;
        }
        counters.eventsQueued(offer(watcher, encode(watcher, recent.find(watcher.filter(), next), false), revision));
        if (watcher.state() == State.READING) {
            resumeAt(watcher, revision + 1);
        }
    }

    /** Encodes events for this synced watcher alone, and returns how many of them its stream accepted. */
    long offerLive(Watcher watcher, List<WatchEvent> events) {
        return offer(watcher, encode(watcher, events, true), 0);
    }

    private Iterator<EventBlock> encode(Watcher watcher, List<WatchEvent> events, boolean live) {
        return EventBlock.cut(events, watcher.filter().payload(), history, maxReplyBytes, 1, live);
    }

    /**
     * Offers blocks to the watcher's stream until it rejects one.
     * @param covered the revision that the last block covers, if beyond its own events
     */
    private long offer(Watcher watcher, Iterator<EventBlock> blocks, long covered) {
        long queuedEvents = 0;
        while (blocks.hasNext()) {
            EventBlock block = blocks.next();
            long header = blocks.hasNext() ? block.lastRevision() : Math.max(covered, block.lastRevision());
            if (!offer(watcher, block, header)) {
                break;
            }
            queuedEvents += block.eventCount();
        }
        return queuedEvents;
    }

    /**
     * If the stream rejects the block, the watcher waits with its cursor at that block.
     */
    boolean offer(Watcher watcher, EventBlock block, long header) {
        assert block.firstRevision() >= watcher.next()
                : "revision " + block.firstRevision() + " is below the watch cursor " + watcher.next();
        assert header >= block.lastRevision() : "revision " + block.lastRevision() + " under header " + header;
        if (watcher.stream().offer(watcher, block, header)) {
            return true;
        }
        watcher.setNext(block.firstRevision());
        moveTo(watcher, State.WAITING);
        return false;
    }

    void take(List<Delivery> deliveries) {
        long queuedEvents = 0;
        for (Delivery delivery : deliveries) {
            Watcher watcher = delivery.watcher();
            if (watcher.state() != State.READING) {
                continue; // canceled meanwhile
            }
            if (delivery.isCompacted()) {
                compacted(watcher, delivery.compactRevision());
                continue;
            }
            queuedEvents += offer(watcher, delivery.blocks().iterator(), delivery.next() - 1);
            if (watcher.state() == State.READING) {
                resumeAt(watcher, delivery.next());
            }
        }
        counters.eventsQueued(queuedEvents);
    }

    void compacted(Watcher watcher, long compactRevision) {
        fail(watcher);
        watcher.stream().queueCompacted(watcher, compactRevision);
    }

    /** Stops a watcher that cannot receive its next revision. The caller notifies the client. */
    void fail(Watcher watcher) {
        moveTo(watcher, State.COMPACTED);
    }

    void close(Watcher watcher) {
        moveTo(watcher, State.CLOSED);
    }

    private void moveTo(Watcher watcher, State state) {
        if (watcher.isSynced()) {
            leave(watcher);
        }
        counters.countUnsynced(unsynced(state) - unsynced(watcher.state()));
        watcher.setState(state);
        if (state == State.SYNCED) {
            join(watcher);
        } else if (state == State.WAITING) {
            watcher.stream().awaitCapacity(watcher);
        }
    }

    /**
     * A watcher cancelled by compaction counts as unsynced, because its client missed events.
     */
    private static int unsynced(State state) {
        return switch (state) {
            case READING, WAITING, COMPACTED -> 1;
            case SYNCED, CLOSED -> 0;
        };
    }

    private void join(Watcher watcher) {
        WatcherGroup group = groups.get(watcher.filter());
        if (group == null) {
            group = new WatcherGroup(watcher.filter());
            groups.put(group.filter(), group);
            index.add(group.filter().range(), group);
        }
        group.add(watcher);
    }

    private void leave(Watcher watcher) {
        WatcherGroup group = Objects.requireNonNull(groups.get(watcher.filter()));
        group.remove(watcher);
        if (group.isEmpty()) {
            groups.remove(group.filter());
            index.remove(group.filter().range(), group);
        }
    }
}
