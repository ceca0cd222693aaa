package io.metastore.embedded.internal.watches;

import static java.util.Objects.requireNonNull;

import com.google.common.util.concurrent.ExecutionSequencer;
import io.metastore.api.Reserved;
import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.client.WatchEvent;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.calls.QueuedEvents;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.embedded.internal.keys.Keys;
import io.metastore.embedded.internal.keys.Namespace;
import io.metastore.internal.remote.Connectivity;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The application's side of a watch: its lifetime, and the bounded queue in front of its listener. {@link WatchMultiplexer}
 * keeps it registered on a member. Thread-safe.
 */
public final class ResumingWatch implements Watch, Futures.Releasable {
    /** The proxy keeps its first client's token until all its watches have ended, which can take some attempts. */
    private static final int MAX_PROXY_DENIALS = 10;

    private static final long PROXY_DENIAL_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final Logger LOG = LoggerFactory.getLogger(ResumingWatch.class);
    private static final long MAX_QUEUED_BYTES = 8 << 20;
    /** An estimate of the heap that a parsed event takes besides its keys and values. */
    private static final long EVENT_BYTES = 200;

    /** Each watch may queue this much, whatever the others hold. */
    private static final long MIN_QUEUED_BYTES = 16 << 10;

    private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
    private static final long MAX_CURRENT_LAG_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final Rpc rpc;
    private final Keys keys;
    private final Payload payload;
    private final WatchCursor cursor;
    private final Listener listener;
    private final Executor deliveries;
    private final Queue<Batch> batches = new ConcurrentLinkedQueue<>();
    private final AtomicLong queuedBytes = new AtomicLong();
    private final CompletableFuture<Watch> created = new CompletableFuture<>();
    private final CompletableFuture<Void> lifetime;
    private final WatchMultiplexer group;

    /** When the oldest events in the queue arrived. */
    private volatile long queuedNanos;
    /** Null unless the watch is registered. It becomes true when the listener has received the history before that. */
    private volatile @Nullable AtomicBoolean caughtUp;

    /** Whether the watch was denied since it was last registered. Confined to the multiplexer's executor. */
    private boolean denied;

    // The latest series of denials behind a proxy. Confined to the multiplexer's executor.
    private int proxyDenials;
    private long proxyDenialNanos;

    /** Whether the last revision that was queued lacks events. Confined to the multiplexer's executor. */
    private boolean insideRevision;

    /** The values that the events carry. */
    enum Payload {
        VALUES,
        WITH_PREVIOUS,
        SMALL_VALUES
    }

    private record Batch(List<Event> events, boolean endsRevision, long bytes, long receivedNanos) {}

    /** Receives the events in order, on one thread at a time. */
    interface Listener {
        void onEvent(Event event);

        /** Reports that the revision of the last event has no more events. Only the last revision of a response gets this call. */
        default void onRevisionEnd() {}
    }

    ResumingWatch(
            Rpc rpc,
            WatchGroups groups,
            Keys keys,
            long fromRevision,
            Payload payload,
            Executor threads,
            Listener listener) {
        if (fromRevision < 0) {
            throw new IllegalArgumentException("the revision must not be negative: " + fromRevision);
        }
        this.rpc = rpc;
        this.keys = keys;
        this.payload = payload;
        this.cursor = new WatchCursor(
                fromRevision, rpc.runtime().scanOrigins().clusterOf(keys.range().build(), fromRevision - 1));
        this.listener = listener;
        // Each batch queues for a thread again, so that busy watches cannot keep all threads.
        ExecutionSequencer inOrder = ExecutionSequencer.create();
        this.deliveries = task -> {
            var _ = inOrder.submit(Executors.callable(task), threads);
        };
        this.lifetime = rpc.runtime().newLifetime();
        this.group = groups.assign(keys, lifetime);
    }

    /** Like {@link #whenClosed}, for the library's own next step. */
    public CompletableFuture<Void> whenClosedInternally() {
        return Futures.observe(lifetime.copy(), rpc.runtime()::runStep);
    }

    CompletableFuture<Watch> start() {
        group.add(this);
        lifetime.whenComplete((done, failure) -> {
            if (failure != null) {
                created.completeExceptionally(failure);
            }
            group.remove(this);
            for (Batch dropped = batches.poll(); dropped != null; dropped = batches.poll()) {
                account(-dropped.bytes());
            }
        });
        Future<?> timeout = rpc.runtime()
                .schedule(
                        rpc.timeout(),
                        () -> created.completeExceptionally(new RejectedException(
                                Reason.UNAVAILABLE, rpc.invoker().timeoutMessage() + group.timeoutDetail())));
        created.whenComplete((watch, failure) -> {
            timeout.cancel(false);
            if (failure != null) {
                close();
            }
        });
        return created;
    }

    Keys keys() {
        return keys;
    }

    WatchCursor cursor() {
        return cursor;
    }

    WatchCreateRequest.Builder request() {
        return WatchCreateRequest.newBuilder()
                .setKey(keys.start())
                .setRangeEnd(keys.end())
                .setPrevKv(payload == Payload.WITH_PREVIOUS)
                .addAllFiltersValue(payload == Payload.SMALL_VALUES ? List.of(Reserved.OMIT_LARGE_VALUES) : List.of())
                .setFragment(true)
                .setProgressNotify(true);
    }

    boolean wasRegistered() {
        return created.isDone();
    }

    /** Records a denial, and returns whether it is the first since the last registration. */
    boolean isFirstDenial() {
        boolean first = !denied;
        denied = true;
        return first;
    }

    /**
     * Records a denial behind a proxy, and returns whether to watch again. The proxy confirms even a refused watch, so only a pause
     * between two denials shows that the watch has worked.
     */
    boolean mayRetryBehindProxy(long nowNanos) {
        if (proxyDenials > 0 && nowNanos - proxyDenialNanos > PROXY_DENIAL_PAUSE_NANOS) {
            proxyDenials = 0;
        }
        proxyDenialNanos = nowNanos;
        return ++proxyDenials <= MAX_PROXY_DENIALS;
    }

    void onRegistered(boolean isSynced) {
        denied = false;
        caughtUp = new AtomicBoolean();
        if (isSynced) {
            onSynced();
        }
        created.complete(this);
    }

    void onSynced() {
        AtomicBoolean flag = requireNonNull(caughtUp);
        afterQueuedEvents(() -> flag.set(true));
    }

    void onUnregistered() {
        caughtUp = null;
    }

    /** Queues the events of a response, or returns false if there is no memory for them. */
    boolean offer(WatchResponse response) {
        QueuedEvents all = rpc.runtime().queuedEvents();
        long queued = queuedBytes.get();
        long now = System.nanoTime();
        if (queued == 0) {
            queuedNanos = now;
        }
        if (queued >= MAX_QUEUED_BYTES
                || (all.isScarce() && now - queuedNanos > SLOW_NANOS)
                || (all.isFull() && queued + response.getSerializedSize() > MIN_QUEUED_BYTES)) {
            return false;
        }
        List<Event> events = cursor.take(response);
        if (keys.spansReserved()) {
            events.removeIf(event -> event.getKv().getKey().startsWith(Reserved.PREFIX));
        }
        // After a broken stream, the response that completes a revision can consist of repeated events.
        if ((!events.isEmpty() || insideRevision) && !isClosed()) {
            insideRevision = cursor.isInsideRevision();
            Batch batch =
                    new Batch(events, !insideRevision, response.getSerializedSize() + EVENT_BYTES * events.size(), now);
            account(batch.bytes());
            batches.add(batch);
            deliveries.execute(this::deliverBatch);
        }
        return true;
    }

    private void account(long bytes) {
        rpc.runtime().queuedEvents().add(bytes);
        queuedBytes.addAndGet(bytes);
    }

    private void deliverBatch() {
        Batch batch = batches.poll();
        if (batch != null) {
            queuedNanos = batch.receivedNanos();
            batch.events().forEach(event -> deliver(() -> listener.onEvent(event)));
            if (batch.endsRevision()) {
                deliver(listener::onRevisionEnd);
            }
            account(-batch.bytes());
        }
    }

    private void deliver(Runnable call) {
        try {
            if (!lifetime.isDone()) {
                call.run();
            }
        } catch (Throwable thrown) {
            failNow(thrown);
        }
    }

    void afterQueuedEvents(Runnable task) {
        if (queuedBytes.get() == 0) {
            task.run();
        } else {
            deliveries.execute(task);
        }
    }

    /**
     * Passes on the revision up to which the listener has received all events, once it has those that are queued. It also
     * requests a progress notification, which a later call can report.
     */
    public void checkProgress(LongConsumer delivered) {
        group.requestProgress(() -> {
            long revision = cursor.next() - 1;
            afterQueuedEvents(() -> {
                if (!isClosed()) {
                    delivered.accept(revision);
                }
            });
        });
    }

    /** The listener first receives the events that precede the failure. */
    void fail(Throwable failure) {
        afterQueuedEvents(() -> failNow(failure));
    }

    private void failNow(Throwable failure) {
        boolean wasCreated = created.isDone();
        if (lifetime.completeExceptionally(failure) && wasCreated && !Errors.is(failure, Reason.CLOSED)) {
            LOG.warn("watch failed key={}", keys.start().toStringUtf8(), failure);
        }
    }

    boolean isClosed() {
        return lifetime.isDone();
    }

    @Override
    public boolean isCurrent() {
        AtomicBoolean flag = caughtUp;
        return flag != null
                && flag.get()
                && !isClosed()
                && rpc.invoker().router().connectivity() == Connectivity.CONNECTED
                && group.isTimely()
                && (queuedBytes.get() == 0 || System.nanoTime() - queuedNanos < MAX_CURRENT_LAG_NANOS);
    }

    @Override
    public CompletableFuture<Void> whenClosed() {
        return Futures.observe(lifetime.copy(), rpc.runtime()::runListener);
    }

    @Override
    public void release() {
        close();
    }

    @Override
    public void close() {
        lifetime.complete(null);
    }

    /** Collects the events of a revision, which can span responses and streams, and passes them on together. Not thread-safe. */
    static final class WholeRevisions implements Listener {
        private final Namespace namespace;
        private final Consumer<List<WatchEvent>> listener;
        private List<WatchEvent> events = new ArrayList<>();

        WholeRevisions(Namespace namespace, Consumer<List<WatchEvent>> listener) {
            this.namespace = namespace;
            this.listener = requireNonNull(listener, "listener");
        }

        @Override
        public void onEvent(Event event) {
            if (!events.isEmpty()
                    && events.getFirst().revision() != event.getKv().getModRevision()) {
                onRevisionEnd();
            }
            events.add(namespace.event(event));
        }

        @Override
        public void onRevisionEnd() {
            List<WatchEvent> whole = events;
            events = new ArrayList<>();
            listener.accept(Collections.unmodifiableList(whole));
        }
    }
}
