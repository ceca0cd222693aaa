package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.StoredChanges;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches published batches from the apply thread to all watchers of a member. Each stream works
 * on its lane, a serial executor.
 * <p>Every event is delivered exactly once. The store's history is the source of truth, and live
 * batches are an optimization. Each watcher has a cursor, the first revision that it has not
 * received, and each {@link Lane} tracks the last revision that it processed. Both are confined to
 * the lane. A watcher whose cursor is above the lane's revision is synced: it is in the lane's
 * index and receives live batches. An unsynced watcher reads slices of history from its cursor
 * ({@link CatchUp}), and joins the index in the same lane task in which its cursor passes the
 * lane's revision. A slice may be ahead of the lane, because the watcher skips revisions that its
 * cursor has passed.
 * <p>Each stream has a bounded outbox. If it rejects events, the watcher leaves the index with its
 * cursor at the first rejected revision, and catches up once the client has read the backlog. A
 * slow client therefore blocks nobody, loses no events and uses bounded memory.
 * <p>A revision that is too large for a slice is never held whole. A {@link Survey} finds the watchers that it concerns,
 * and each of them receives it through a {@link Transfer}.
 * <p>Each event is encoded once. Watchers on one lane with equal range, filters and prev_kv share a
 * batch's event block, and need only one small allocation each.
 * <p>Only the lane table is locked. Call {@code published}, {@code compacted} and {@code reset} on
 * the apply thread, and {@code open} and all {@link StreamWatches} methods on the stream's lane.
 */
public final class WatchHub implements ChangeListener, AutoCloseable {
    private static final int CLOSE_SECONDS = 5;

    private final WatchHistory history;
    private final WatchConfig config;
    private final Consumer<Throwable> fatal;
    private final CatchUp catchUp;
    private final TransferReader transfers;
    private final HeldBytes held;
    private final @Nullable ExecutorService ownThread;

    /**
     * The lanes that have open streams.
     */
    private final ConcurrentHashMap<Executor, LaneUse> uses = new ConcurrentHashMap<>();

    private final CopyOnWriteArrayList<Lane> lanes = new CopyOnWriteArrayList<>();
    private final AtomicInteger watches = new AtomicInteger();
    private final LongAdder streams = new LongAdder();
    private final LongAdder unsynced = new LongAdder();
    private final LongAdder eventsTold = new LongAdder();
    private final LongAdder eventsTaken = new LongAdder();
    private final PublishTimes publishTimes = new PublishTimes();
    private volatile LongConsumer deliveryObserver = nanos -> {};
    private volatile boolean open = true;

    /**
     * The last revision posted to the lanes. Confined to the apply thread.
     */
    private long published;

    private record LaneUse(Lane lane, int streams) {}

    /**
     * Create the hub on the apply thread or before it starts.
     * @param catchUp a single thread that may read the store
     * @param fatal receives fatal errors, such as unreadable history
     */
    public WatchHub(WatchHistory history, WatchConfig config, Executor catchUp, Consumer<Throwable> fatal) {
        this(history, config, catchUp, fatal, null);
    }

    private WatchHub(
            WatchHistory history,
            WatchConfig config,
            Executor catchUp,
            Consumer<Throwable> fatal,
            @Nullable ExecutorService ownThread) {
        this.history = history;
        this.config = config;
        this.fatal = fatal;
        this.catchUp = new CatchUp(this, history, config, catchUp);
        this.transfers = new TransferReader(this, history, config.maxReplyBytes(), catchUp);
        this.held = new HeldBytes(config.maxHeldBytes());
        this.ownThread = ownThread;
        this.published = history.currentRevision();
    }

    /**
     * Starts a hub with its own catch-up thread, which exits when the hub is closed.
     */
    public static WatchHub start(
            MvccStore store, WatchConfig config, ThreadFactory threads, Consumer<Throwable> fatal) {
        ExecutorService catchUp = Executors.newSingleThreadExecutor(threads);
        return new WatchHub(WatchHistory.of(store), config, catchUp, fatal, catchUp);
    }

    // ---- apply thread

    @Override
    public void published(long revision, List<Change> changes) {
        if (revision == published) {
            return;
        }
        long from = published;
        published = revision;
        if (!lanes.isEmpty()) {
            publishTimes.add(from + 1, revision, System.nanoTime());
            Batch batch = changes instanceof StoredChanges stored
                    ? Batch.gap(from, revision, stored.bounds())
                    : Batch.of(from, revision, changes);
            for (Lane lane : lanes) {
                lane.post(batch);
            }
        }
    }

    /**
     * A no-op: a lagging watcher detects the compaction when it reads history.
     */
    @Override
    public void compacted(long compactRevision) {}

    @Override
    public void reset() {
        long from = published;
        published = history.currentRevision();
        publishTimes.add(from + 1, published, System.nanoTime());
        Batch gap = Batch.gap(0, published, List.of(KeyRange.ALL));
        for (Lane lane : lanes) {
            lane.post(gap);
        }
    }

    // ---- lanes

    /**
     * Opens a stream. Call it on the stream's lane.
     */
    public StreamWatches open(WatchSubscriber subscriber, WatchGuard guard) {
        streams.increment();
        return new StreamWatches(this, laneOf(subscriber.lane()), subscriber, guard, history, config, held);
    }

    private Lane laneOf(Executor executor) {
        LaneUse use = uses.compute(executor, (same, before) -> {
            if (before != null) {
                return new LaneUse(before.lane(), before.streams() + 1);
            }
            Lane lane = new Lane(this, executor, history, config);
            lanes.add(lane);
            lane.start();
            return new LaneUse(lane, 1);
        });
        return use.lane();
    }

    void closed(Lane lane) {
        streams.decrement();
        uses.computeIfPresent(lane.executor(), (same, use) -> {
            if (use.streams() > 1) {
                return new LaneUse(lane, use.streams() - 1);
            }
            lanes.remove(lane);
            return null;
        });
    }

    TransferReader transfers() {
        return transfers;
    }

    CatchUp catchUp() {
        return catchUp;
    }

    /**
     * Returns false if the member's watch limit is reached.
     */
    boolean tryAcquireWatchSlot() {
        if (watches.incrementAndGet() <= config.maxWatches()) {
            return true;
        }
        watches.decrementAndGet();
        return false;
    }

    void releaseWatchSlot() {
        watches.decrementAndGet();
    }

    void countUnsynced(int change) {
        if (change != 0) {
            unsynced.add(change);
        }
    }

    void eventsTold(long events) {
        if (events != 0) {
            eventsTold.add(events);
        }
    }

    /**
     * Counts events that were written to the transport or discarded with their stream.
     */
    void eventsTaken(long events) {
        if (events != 0) {
            eventsTaken.add(events);
        }
    }

    /**
     * Runs the work and treats any exception as fatal.
     */
    void guard(Runnable work) {
        try {
            work.run();
        } catch (RuntimeException | Error failure) {
            if (open) {
                fatal.accept(failure);
            }
        }
    }

    // ---- metrics, thread-safe

    /**
     * Sets the observer of delivery latency. After a lane has written events to its streams, it reports the nanoseconds
     * since the oldest of them was published. Events that predate their watch do not count.
     */
    public void observeDeliveries(LongConsumer observer) {
        deliveryObserver = observer;
    }

    void delivered(long oldestRevision) {
        deliveryObserver.accept(publishTimes.ageNanos(oldestRevision, System.nanoTime()));
    }

    public int watchers() {
        return watches.get();
    }

    public long streams() {
        return streams.sum();
    }

    /**
     * The number of unsynced watchers.
     */
    public long slowWatchers() {
        return unsynced.sum();
    }

    /** Events handed to streams so far. */
    public long eventsTold() {
        return eventsTold.sum();
    }

    /**
     * The number of events queued for clients.
     */
    public long pendingEvents() {
        long taken = eventsTaken.sum();
        return Math.max(0, eventsTold.sum() - taken);
    }

    /**
     * The event bytes queued for clients.
     */
    public long pendingBytes() {
        return held.get();
    }

    boolean isOpen() {
        return open;
    }

    /**
     * Stops delivery. Afterwards the hub's thread no longer reads the store. Lane tasks may still
     * be running, so close the store only after the event loops have stopped.
     */
    @Override
    public void close() {
        open = false;
        if (ownThread == null) {
            return;
        }
        ownThread.shutdown();
        try {
            if (!ownThread.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                ownThread.shutdownNow();
            }
        } catch (InterruptedException interrupted) {
            ownThread.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }
}
