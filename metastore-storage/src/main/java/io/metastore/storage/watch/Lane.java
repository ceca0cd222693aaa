package io.metastore.storage.watch;

import io.metastore.storage.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The watch state of one event loop: its streams, their watchers and the watcher index.
 * <p>The apply thread only adds batches to the inbox and schedules a task. Everything else runs in
 * the lane's tasks, so no locks are needed and watcher state changes are ordered with the batches.
 * <p>{@code revision} is the last revision processed. A synced watcher has received everything up
 * to it, or starts later. A batch that does not start there indicates a gap, caused by inbox
 * overflow, a large batch or a snapshot install. Every watcher that may be affected then catches up from history.
 */
final class Lane implements Runnable {
    private static final int MAX_BATCHES_PER_TURN = 64;
    /**
     * Bounds events times watches. Above it, pending matches are offered early so that they fit the
     * heap.
     */
    private static final int MAX_MATCHES = 1_000_000;

    private final WatchHub hub;
    private final Executor executor;
    private final WatchHistory history;
    private final WatchConfig config;

    // any thread
    private final Queue<Batch> inbox = new ConcurrentLinkedQueue<>();
    private final AtomicLong inboxBytes = new AtomicLong();
    private final AtomicBoolean overflowed = new AtomicBoolean();
    private final AtomicBoolean scheduled = new AtomicBoolean();

    // lane only
    private long revision;
    private final Map<Interest, WatcherGroup> groups = new HashMap<>();
    private final WatcherIndex<WatcherGroup> index = new WatcherIndex<>();
    private final RecentBatches recent;
    private final List<WatcherGroup> matchedGroups = new ArrayList<>();
    private long matches;
    private long oldestWritten = Long.MAX_VALUE;
    private final List<StreamWatches> touched = new ArrayList<>();
    private final List<StreamWatches> awaitingProgress = new ArrayList<>();

    Lane(WatchHub hub, Executor executor, WatchHistory history, WatchConfig config) {
        this.hub = hub;
        this.executor = executor;
        this.history = history;
        this.config = config;
        this.recent = new RecentBatches(config.maxRecentBytes());
    }

    /**
     * Reads the starting revision. This must follow registration with the hub, because batches
     * published before that are only in the store.
     */
    void start() {
        revision = history.currentRevision();
    }

    Executor executor() {
        return executor;
    }

    // ---- from other threads

    /** Apply thread. */
    void post(Batch batch) {
        if (inboxBytes.get() + batch.weight() > config.maxInboxBytes() && !inbox.isEmpty()) {
            overflowed.set(true);
        } else {
            inboxBytes.addAndGet(batch.weight());
            inbox.add(batch);
        }
        if (scheduled.compareAndSet(false, true)) {
            execute(this);
        }
    }

    /**
     * Called by the catch-up thread.
     * @param taken runs when the lane has processed or discarded the deliveries
     */
    void deliver(List<Delivery> deliveries, Runnable taken) {
        submit(() -> take(deliveries), taken);
    }

    /** Like {@link #deliver}, for any result of the catch-up thread. */
    void submit(Runnable work, Runnable taken) {
        boolean accepted = execute(() -> {
            if (hub.isOpen()) {
                hub.guard(() -> {
                    work.run();
                    flush();
                });
            }
            taken.run();
        });
        if (!accepted) {
            taken.run();
        }
    }

    /**
     * Returns false if the event loop has shut down, which also closed its streams.
     */
    private boolean execute(Runnable task) {
        try {
            executor.execute(task);
            return true;
        } catch (RejectedExecutionException stopped) {
            return false;
        }
    }

    // ---- lane tasks

    @Override
    public void run() {
        scheduled.set(false);
        if (hub.isOpen()) {
            hub.guard(this::takeInbox);
        }
    }

    /**
     * Processes all posted batches.
     */
    void takeInbox() {
        boolean lost = overflowed.getAndSet(false);
        for (int i = 0; i < MAX_BATCHES_PER_TURN; i++) {
            Batch batch = inbox.poll();
            if (batch == null) {
                break;
            }
            inboxBytes.addAndGet(-batch.weight());
            take(batch);
        }
        offerMatched();
        if (!inbox.isEmpty() && scheduled.compareAndSet(false, true)) {
            execute(this);
        }
        if (lost) {
            skipTo(history.currentRevision());
        }
        flush();
        respondToProgressRequests();
    }

    private void take(Batch batch) {
        if (batch.isGap()) {
            offerMatched();
            skipTo(batch.from());
            skipTo(batch.to(), batch.gap());
            return;
        }
        if (batch.to() <= revision) {
            return;
        }
        if (batch.from() > revision) {
            offerMatched();
            skipTo(batch.from());
        }
        long last = revision;
        for (WatchEvent event : batch.events()) {
            if (event.revision() > revision) {
                if (matches > MAX_MATCHES && event.revision() > last) { // never inside a revision
                    offerMatched();
                }
                last = event.revision();
                index.forEachWatching(event.change().key(), group -> {
                    matches++;
                    if (group.match(event)) {
                        matchedGroups.add(group);
                    }
                });
            }
        }
        revision = batch.to();
        recent.add(batch);
    }

    /**
     * Skips a gap whose changes are only in the store.
     */
    private void skipTo(long newRevision) {
        skipTo(newRevision, List.of(KeyRange.ALL));
    }

    /** Watchers outside the changed ranges stay synced. */
    private void skipTo(long newRevision, List<KeyRange> changed) {
        assert matchedGroups.isEmpty();
        recent.clear();
        if (newRevision <= revision) {
            return;
        }
        long from = revision + 1;
        revision = newRevision;
        for (WatcherGroup group : List.copyOf(groups.values())) {
            if (changed.stream()
                    .allMatch(range -> range.intersect(group.interest().range()).isEmpty())) {
                continue;
            }
            for (int slot = group.size() - 1; slot >= 0; slot--) {
                Watcher watcher = group.watcher(slot);
                if (watcher.next() <= newRevision) {
                    leave(watcher);
                    watcher.setNext(Math.max(watcher.next(), from));
                    settle(watcher);
                }
            }
        }
    }

    private void offerMatched() {
        long queuedEvents = 0;
        for (WatcherGroup group : matchedGroups) {
            queuedEvents += offer(group, group.takeMatched());
        }
        matchedGroups.clear();
        matches = 0;
        hub.eventsTold(queuedEvents);
    }

    private long offer(WatcherGroup group, List<WatchEvent> events) {
        boolean prevKv = group.interest().prevKv();
        long first = events.get(0).revision();
        long queuedEvents = 0;
        for (int slot = group.size() - 1; slot >= 0; slot--) {
            Watcher watcher = group.watcher(slot);
            if (watcher.next() > first) {
                queuedEvents += offer(watcher, cut(since(watcher.next(), events), prevKv), 0);
            }
        }
        Iterator<EventBlock> blocks = EventBlock.cut(events, prevKv, history, config.maxReplyBytes(), group.size());
        // Stop encoding once no watcher accepts more.
        boolean taken = true;
        while (taken && blocks.hasNext()) {
            EventBlock block = blocks.next();
            taken = false;
            for (int slot = group.size() - 1; slot >= 0; slot--) {
                Watcher watcher = group.watcher(slot);
                if (watcher.next() <= first && offer(watcher, block, block.lastRevision())) {
                    queuedEvents += block.eventCount();
                    taken = true;
                }
            }
        }
        return queuedEvents;
    }

    private static List<WatchEvent> since(long next, List<WatchEvent> events) {
        return events.stream().filter(event -> event.revision() >= next).toList();
    }

    private Iterator<EventBlock> cut(List<WatchEvent> events, boolean prevKv) {
        return EventBlock.cut(events, prevKv, history, config.maxReplyBytes(), 1);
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
    private boolean offer(Watcher watcher, EventBlock block, long header) {
        StreamWatches stream = watcher.stream();
        if (stream.offer(watcher, block, header)) {
            return true;
        }
        leave(watcher);
        watcher.setNext(block.firstRevision());
        stream.waitForCapacity(watcher);
        return false;
    }

    private void take(List<Delivery> deliveries) {
        long queuedEvents = 0;
        for (Delivery delivery : deliveries) {
            Watcher watcher = delivery.watcher();
            if (watcher.state() != Watcher.State.READING) {
                continue; // canceled meanwhile
            }
            if (delivery.isCompacted()) {
                watcher.stream().compacted(watcher, delivery.compactRevision());
                continue;
            }
            queuedEvents += offer(watcher, delivery.blocks().iterator(), delivery.next() - 1);
            if (watcher.state() == Watcher.State.READING) {
                watcher.setNext(delivery.next());
                settle(watcher);
            }
        }
        hub.eventsTold(queuedEvents);
    }

    // ---- watchers

    /**
     * Assigns an ungrouped watcher its state according to its cursor.
     */
    void settle(Watcher watcher) {
        if (watcher.next() > revision) {
            join(watcher);
            return;
        }
        if (!watcher.stream().hasCapacityFor(watcher)) {
            watcher.stream().waitForCapacity(watcher);
            return;
        }
        if (!recent.reachBackTo(watcher.next())) {
            watcher.moveTo(Watcher.State.READING);
            hub.catchUp().request(watcher, this);
            return;
        }
        watcher.moveTo(Watcher.State.READING);
        List<WatchEvent> events = recent.find(watcher.interest(), watcher.next());
        hub.eventsTold(offer(watcher, cut(events, watcher.interest().prevKv()), revision));
        if (watcher.state() == Watcher.State.READING) {
            watcher.setNext(revision + 1);
            join(watcher);
        }
    }

    private void join(Watcher watcher) {
        WatcherGroup group = groups.get(watcher.interest());
        if (group == null) {
            group = new WatcherGroup(watcher.interest());
            groups.put(group.interest(), group);
            index.add(group.interest().range(), group);
        }
        group.add(watcher);
        watcher.moveTo(Watcher.State.SYNCED);
    }

    /** Takes the watcher out of its group, if it is in one. */
    void leave(Watcher watcher) {
        WatcherGroup group = watcher.group();
        if (group == null) {
            return;
        }
        group.remove(watcher);
        if (group.isEmpty()) {
            groups.remove(group.interest());
            index.remove(group.interest().range(), group);
        }
    }

    /**
     * The last revision that the lane has processed.
     */
    long revision() {
        return revision;
    }

    // ---- streams

    void touched(StreamWatches stream) {
        touched.add(stream);
    }

    /**
     * Sends the responses that this task added to outboxes.
     */
    void flush() {
        for (int i = 0; i < touched.size(); i++) { // draining may add to the list
            touched.get(i).drainTouched();
        }
        touched.clear();
        if (oldestWritten != Long.MAX_VALUE) {
            hub.delivered(oldestWritten);
            oldestWritten = Long.MAX_VALUE;
        }
    }

    /** Notes a response for the latency that {@link #flush} reports, so that a wide fan-out reads the clock only once. */
    void written(WatchReply reply) {
        EventBlock block = reply.block();
        Watcher watcher = reply.watcher();
        if (block != null && watcher != null && block.firstRevision() > watcher.createdRevision()) {
            oldestWritten = Math.min(oldestWritten, block.firstRevision());
        }
    }

    /**
     * Defers the stream's progress response until the lane has processed the required revision.
     */
    void awaitProgress(StreamWatches stream) {
        awaitingProgress.add(stream);
    }

    private void respondToProgressRequests() {
        if (!awaitingProgress.isEmpty()) {
            awaitingProgress.removeIf(StreamWatches::answerProgressIfProven);
            flush();
        }
    }
}
