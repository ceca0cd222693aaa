package io.metastore.storage.watch;

import io.metastore.storage.mvcc.KeyRange;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/**
 * Runs the watch tasks of one event loop: it matches live batches to the synced watchers, and flushes their streams.
 *
 * <p>The apply thread only adds batches to the inbox and schedules a task. Everything else runs in the event loop's
 * tasks, so no locks are needed and watcher state changes are ordered with the batches.
 *
 * <p>A batch that does not start at the last processed revision indicates a gap, caused by inbox overflow, a large batch
 * or a snapshot install. Every watcher that may be affected then catches up from history.
 */
final class EventLoopWatches implements Runnable {
    private static final int MAX_BATCHES_PER_TURN = 64;
    /**
     * Bounds events times watches. Above it, pending matches are offered early so that they fit the
     * heap.
     */
    private static final int MAX_MATCHES = 1_000_000;

    private final Executor executor;
    private final WatchHistory history;
    private final WatchConfig config;
    private final WatchCounters counters;
    private final Consumer<Runnable> guard;
    private final BiConsumer<List<Watcher>, EventLoopWatches> catchUp;
    private final LongConsumer onDelivered;

    // any thread
    private final Queue<Batch> inbox = new ConcurrentLinkedQueue<>();
    private final AtomicLong inboxBytes = new AtomicLong();
    private final AtomicBoolean overflowed = new AtomicBoolean();
    private final AtomicBoolean scheduled = new AtomicBoolean();

    // event loop only
    private final WatcherStates states;
    private final List<WatcherGroup> matchedGroups = new ArrayList<>();
    private long matches;
    private long oldestWritten = Long.MAX_VALUE;
    private final List<Watcher.Stream> touched = new ArrayList<>();
    private List<Watcher> lagging = new ArrayList<>();
    private final List<BooleanSupplier> awaitingProgress = new ArrayList<>();

    /**
     * @param guard runs each task and handles its failure
     * @param catchUp requests history for watchers
     * @param onDelivered receives the oldest revision of each flush
     */
    EventLoopWatches(
            Executor executor,
            WatchHistory history,
            WatchConfig config,
            WatchCounters counters,
            Consumer<Runnable> guard,
            BiConsumer<List<Watcher>, EventLoopWatches> catchUp,
            LongConsumer onDelivered) {
        this.executor = executor;
        this.history = history;
        this.config = config;
        this.counters = counters;
        this.guard = guard;
        this.catchUp = catchUp;
        this.onDelivered = onDelivered;
        this.states = new WatcherStates(history, config, counters, watcher -> lagging.add(watcher));
    }

    WatcherStates states() {
        return states;
    }

    WatchCounters counters() {
        return counters;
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
     * @param taken runs when the event loop has processed or discarded the deliveries
     */
    void deliver(List<Delivery> deliveries, Runnable taken) {
        submit(() -> states.take(deliveries), taken);
    }

    /** Like {@link #deliver}, for any result of the catch-up thread. */
    void submit(Runnable work, Runnable taken) {
        boolean accepted = execute(() -> {
            guard.accept(() -> {
                work.run();
                flush();
            });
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

    // ---- event loop tasks

    @Override
    public void run() {
        scheduled.set(false);
        guard.accept(this::takeInbox);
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
        if (!batch.isGap() && batch.to() <= states.revision()) {
            return;
        }
        if (batch.isGap() || batch.from() > states.revision()) {
            offerMatched();
            skipTo(batch.from());
        }
        long revision = states.revision();
        if (batch.isGap()) {
            states.skip(batch);
        } else {
            states.advance(batch);
        }
        long last = revision;
        for (WatchEvent event : batch.events()) {
            if (event.revision() > revision) {
                if (matches > MAX_MATCHES && event.revision() > last) { // never inside a revision
                    offerMatched();
                }
                last = event.revision();
                states.forEachWatching(event.change().key(), group -> {
                    matches++;
                    if (batch.serves(group) && group.match(event)) {
                        matchedGroups.add(group);
                    }
                });
            }
        }
    }

    /**
     * Skips a gap whose changes are only in the store.
     */
    private void skipTo(long newRevision) {
        assert matchedGroups.isEmpty();
        states.skip(Batch.gap(0, newRevision, List.of(KeyRange.ALL)));
    }

    private void offerMatched() {
        long queuedEvents = 0;
        for (WatcherGroup group : matchedGroups) {
            queuedEvents += offer(group, group.takeMatched());
        }
        matchedGroups.clear();
        matches = 0;
        counters.eventsQueued(queuedEvents);
    }

    private long offer(WatcherGroup group, List<WatchEvent> events) {
        WatchFilter.Payload payload = group.filter().payload();
        long first = events.get(0).revision();
        long queuedEvents = 0;
        for (int slot = group.size() - 1; slot >= 0; slot--) {
            Watcher watcher = group.watcher(slot);
            if (watcher.next() > first) {
                queuedEvents += states.offerLive(watcher, since(watcher.next(), events));
            }
        }
        Iterator<EventBlock> blocks =
                EventBlock.cut(events, payload, history, config.maxReplyBytes(), group.size(), true);
        // Stop encoding once no watcher accepts more.
        boolean taken = true;
        while (taken && blocks.hasNext()) {
            EventBlock block = blocks.next();
            taken = false;
            for (int slot = group.size() - 1; slot >= 0; slot--) {
                Watcher watcher = group.watcher(slot);
                if (watcher.next() <= first && states.offer(watcher, block, block.lastRevision())) {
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

    // ---- streams

    void touched(Watcher.Stream stream) {
        touched.add(stream);
    }

    /**
     * Sends the responses that this task added to outboxes, and requests history for the watchers that it left behind.
     */
    void flush() {
        for (int i = 0; i < touched.size(); i++) { // draining may add to the list
            touched.get(i).drainTouched();
        }
        touched.clear();
        if (!lagging.isEmpty()) {
            catchUp.accept(lagging, this);
            lagging = new ArrayList<>();
        }
        if (oldestWritten != Long.MAX_VALUE) {
            onDelivered.accept(oldestWritten);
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
     * Tries to send a progress response each time the inbox was processed, until the attempt returns true.
     */
    void awaitProgress(BooleanSupplier attempt) {
        awaitingProgress.add(attempt);
    }

    private void respondToProgressRequests() {
        if (!awaitingProgress.isEmpty()) {
            awaitingProgress.removeIf(BooleanSupplier::getAsBoolean);
            flush();
        }
    }
}
