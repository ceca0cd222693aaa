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
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Dispatches published batches from the apply thread to all watchers of a member. Each stream works on its
 * {@linkplain WatchSubscriber#lane() event loop}.
 *
 * <p>Every event is delivered exactly once. The store's history is the source of truth, and live batches are an
 * optimization, so a slow client blocks nobody, loses no events and uses bounded memory. See
 * {@link WatcherStates}.
 *
 * <p>Only the table of event loops is locked. Call {@code published}, {@code compacted} and {@code reset} on the apply
 * thread, and {@code open} and all {@link StreamWatches} methods on the stream's event loop.
 */
public final class WatchHub implements ChangeListener, AutoCloseable {
    private static final int CLOSE_SECONDS = 5;
    /**
     * The heap that each watch adds for the events of a large batch, enough for about six deletions. Sending a watcher
     * through catch-up takes longer than reading that many changes.
     */
    private static final int STORED_BYTES_PER_WATCH = 2 << 10;

    private final WatchHistory history;
    private final WatchConfig config;
    private final Consumer<Throwable> fatal;
    private final CatchUp catchUp;
    private final LargeRevisionReader largeRevisions;
    private final HeldBytes held;
    private final @Nullable ExecutorService ownThread;

    /**
     * The event loops that have open streams.
     */
    private final ConcurrentHashMap<Executor, LoopUse> uses = new ConcurrentHashMap<>();

    private final CopyOnWriteArrayList<EventLoopWatches> loops = new CopyOnWriteArrayList<>();
    private final WatchCounters counters = new WatchCounters();
    private final LongAdder streams = new LongAdder();
    private final PublishTimes publishTimes = new PublishTimes();
    private volatile LongConsumer deliveryObserver = nanos -> {};
    private volatile boolean open = true;

    /**
     * The last revision posted to the event loops. Confined to the apply thread.
     */
    private long published;

    private record LoopUse(EventLoopWatches loop, int streams) {}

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
        Executor guarded = task -> catchUp.execute(() -> guard(task));
        this.catchUp = new CatchUp(history, config, guarded);
        this.largeRevisions = new LargeRevisionReader(history, config.maxReplyBytes(), guarded);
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
        assert revision > published : "revision " + revision + " is published after " + published;
        long from = published;
        published = revision;
        if (!loops.isEmpty()) {
            publishTimes.add(from + 1, revision, System.nanoTime());
            Batch batch = changes instanceof StoredChanges stored
                    ? Batch.ofStored(from, revision, stored, history, maxStoredBytes())
                    : Batch.of(from, revision, changes);
            for (EventLoopWatches loop : loops) {
                loop.post(batch);
            }
        }
    }

    private long maxStoredBytes() {
        return Math.min(history.maxResponseBytes(), (long) STORED_BYTES_PER_WATCH * watchers());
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
        for (EventLoopWatches loop : loops) {
            loop.post(gap);
        }
    }

    // ---- event loops

    /**
     * Opens a stream. Call it on the stream's event loop.
     */
    public StreamWatches open(WatchSubscriber subscriber, WatchGuard guard) {
        streams.increment();
        EventLoopWatches loop = loopOf(subscriber.lane());
        StreamSender sender = new StreamSender(loop, subscriber, guard, new Outbox(config, held), largeRevisions);
        return new StreamWatches(loop, sender, subscriber, guard, history, config, () -> closed(loop));
    }

    private EventLoopWatches loopOf(Executor executor) {
        LoopUse use = uses.compute(executor, (same, before) -> {
            if (before != null) {
                return new LoopUse(before.loop(), before.streams() + 1);
            }
            EventLoopWatches loop = new EventLoopWatches(
                    executor, history, config, counters, this::guard, catchUp::request, this::delivered);
            loops.add(loop);
            loop.states().readStartRevision();
            return new LoopUse(loop, 1);
        });
        return use.loop();
    }

    private void closed(EventLoopWatches loop) {
        streams.decrement();
        uses.computeIfPresent(loop.executor(), (same, use) -> {
            if (use.streams() > 1) {
                return new LoopUse(loop, use.streams() - 1);
            }
            loops.remove(loop);
            return null;
        });
    }

    /**
     * Runs the work unless the hub is closed, and treats any exception as fatal.
     */
    private void guard(Runnable work) {
        try {
            if (open) {
                work.run();
            }
        } catch (RuntimeException | Error failure) {
            if (open) {
                fatal.accept(failure);
            }
        }
    }

    // ---- metrics, thread-safe

    /**
     * Sets the observer of delivery latency. After an event loop has written events to its streams, it reports the nanoseconds
     * since the oldest of them was published. Events that predate their watch do not count.
     */
    public void observeDeliveries(LongConsumer observer) {
        deliveryObserver = observer;
    }

    private void delivered(long oldestRevision) {
        deliveryObserver.accept(publishTimes.ageNanos(oldestRevision, System.nanoTime()));
    }

    public int watchers() {
        return counters.watches.get();
    }

    public long streams() {
        return streams.sum();
    }

    /**
     * The number of unsynced watchers.
     */
    public long slowWatchers() {
        return counters.unsynced.sum();
    }

    /** Events handed to streams so far. */
    public long eventsTold() {
        return counters.eventsQueued.sum();
    }

    /**
     * The number of events queued for clients.
     */
    public long pendingEvents() {
        long taken = counters.eventsTaken.sum();
        return Math.max(0, counters.eventsQueued.sum() - taken);
    }

    /**
     * The event bytes queued for clients.
     */
    public long pendingBytes() {
        return held.get();
    }

    /**
     * Stops delivery. Afterwards the hub's thread no longer reads the store. Event loop tasks may still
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
