package io.metastore.embedded.internal.calls;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.internal.work.WorkGroup;
import io.metastore.internal.remote.CallTimer;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor.AbortPolicy;
import java.util.concurrent.ThreadPoolExecutor.DiscardPolicy;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The threads and the open watches and leases of all clients of one member, test cluster or connection. Threads start on demand.
 *
 * <p>Application code never runs on a virtual thread. It shares locks with renewals: in this client, gRPC, an embedded member and
 * the logger. If such a lock wakes a virtual thread while other listeners compute on every carrier, all later waiters stall.
 */
public final class ClientRuntime implements AutoCloseable {
    private static final Duration RETRY_PAUSE = Duration.ofMillis(100);
    private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(1);
    private static final String THREAD_PREFIX = "metastore-client-";
    private static final int MAX_URGENT_THREADS = 512;
    public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);
    public static final Duration DEFAULT_LOCK_TTL = Duration.ofSeconds(10);
    /** Bounds the wait of closing while other revocations succeed; see {@link Revocations}. */
    public static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(5);

    private final ClassLoader application = Thread.currentThread().getContextClassLoader();

    /** Runs renewals, retries and timeouts, and never application code. */
    private final CallTimer timer = new CallTimer(daemons("timer"));
    /** Has at most one task for each watch stream, and never runs application code. */
    private final ExecutorService streams = Executors.newCachedThreadPool(daemons("stream"));
    /** Reports acquired locks, closed watches and connection states. */
    private final ExecutorService listeners = new ListenerPool(daemons("listener"), timer, new AbortPolicy());

    private final ExecutorService watchListeners = new ListenerPool(daemons("watch"), timer, new DiscardPolicy());
    /** Runs callbacks while all threads of their own pool are blocked. */
    private final ExecutorService overflow =
            new ListenerPool(daemons("callback"), timer, (task, stopped) -> task.run());

    private final ExecutorService callbacks = new CallbackPool(THREAD_PREFIX + "callback", timer, overflow);
    /** Starts a thread at once, where the other pools first wait for a busy one. */
    private final ExecutorService urgent = new ThreadPoolExecutor(
            0,
            MAX_URGENT_THREADS,
            10,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            daemons("urgent"),
            (task, fullOrClosed) -> runListener(task));

    private final Set<CompletableFuture<?>> lifetimes = ConcurrentHashMap.newKeySet();
    private final Set<CompletableFuture<Void>> revocations = ConcurrentHashMap.newKeySet();
    private final QueuedEvents queuedEvents = new QueuedEvents();
    private final ScanOrigins scanOrigins = new ScanOrigins();
    private final Consumer<Duration> sleeper;
    private final LongSupplier clock;
    private volatile @Nullable ClientMetrics metrics;
    private volatile @Nullable WorkGroup workGroup;
    private volatile boolean closed;

    public ClientRuntime() {
        this(Futures::sleep, System::nanoTime);
    }

    /** Lets a simulation control the pauses and the timeouts of transactions. */
    public ClientRuntime(Consumer<Duration> sleeper, LongSupplier clock) {
        this.sleeper = sleeper;
        this.clock = clock;
    }

    /** The clock by which {@link #sleep} pauses. */
    public long nanoTime() {
        return clock.getAsLong();
    }

    /** Pauses the caller between two attempts. */
    public void sleep(Duration pause) {
        sleeper.accept(pause);
    }

    public @Nullable ClientMetrics metrics() {
        return metrics;
    }

    void setMetrics(ClientMetrics metrics) {
        this.metrics = metrics;
    }

    public @Nullable WorkGroup workGroup() {
        return workGroup;
    }

    public void setWorkGroup(WorkGroup workGroup) {
        this.workGroup = workGroup;
    }

    public CallTimer timer() {
        return timer;
    }

    public QueuedEvents queuedEvents() {
        return queuedEvents;
    }

    public Executor watchListeners() {
        return watchListeners;
    }

    public ScanOrigins scanOrigins() {
        return scanOrigins;
    }

    /** Whether even revocations are rejected. */
    boolean isStopped() {
        return timer.executor().isShutdown();
    }

    public boolean isClosed() {
        return closed;
    }

    public Future<?> schedule(Duration delay, Runnable task) {
        return timer.schedule(delay, task);
    }

    /** Runs a task that may block, after each period until {@link #close}. */
    public void repeat(Duration period, Runnable task) {
        schedule(period, () -> {
            repeat(period, task);
            runListener(task);
        });
    }

    public void retryLater(Runnable task) {
        schedule(RETRY_PAUSE, task);
    }

    public void runStreamTask(Runnable task) {
        execute(streams, task);
    }

    public void runListener(Runnable task) {
        execute(listeners, task);
    }

    /** Runs application code that must not wait for listeners: the report of a lost lease, or a login that a renewal may need. */
    public void runUrgent(Runnable task) {
        urgent.execute(task);
    }

    /** Runs a short step of the library itself, however many listeners are blocked. Discards it after {@link #close}. */
    public void runStep(Runnable task) {
        schedule(Duration.ZERO, task);
    }

    public void runCallback(Runnable task) {
        execute(callbacks, task);
    }

    private static void execute(Executor executor, Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException shutDown) {
            task.run(); // the member has stopped, so the task cannot stall it
        }
    }

    /** Returns a future for the lifetime of a watch or lease. {@link #abortAll} fails it. */
    @SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
    public CompletableFuture<Void> newLifetime() {
        CompletableFuture<Void> lifetime = new CompletableFuture<>();
        lifetimes.add(lifetime);
        lifetime.whenComplete((done, failure) -> lifetimes.remove(lifetime));
        if (closed) {
            lifetime.completeExceptionally(closedError());
        }
        return lifetime;
    }

    /** Stops all watches, lease renewals and lock waiters. */
    public void abortAll() {
        scanOrigins.clear();
        lifetimes.forEach(lifetime -> lifetime.completeExceptionally(closedError()));
    }

    /** Makes {@link #drain} wait for a revocation. */
    @SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
    public void awaitAtClose(CompletableFuture<Void> revocation) {
        revocations.add(revocation);
        var _ = revocation.thenRun(() -> revocations.remove(revocation));
    }

    /** Rejects new requests, takes lock waiters out of their queues, and waits for the revocations in flight. */
    public void drain() {
        closed = true;
        abortAll();
        Futures.awaitQuietly(
                CompletableFuture.allOf(revocations.toArray(CompletableFuture<?>[]::new)), RELEASE_TIMEOUT);
    }

    /** Call after the members have stopped or the connection is closed. */
    @Override
    public void close() {
        closed = true;
        abortAll();
        timer.close();
        revocations.forEach(revocation -> revocation.complete(null));
        List.of(streams, urgent, watchListeners, listeners, callbacks, overflow).forEach(ExecutorService::shutdown);
    }

    /**
     * Waits briefly for the threads to exit after {@link #close}, because a container may unload their classes next. A listener
     * that blocks keeps its thread.
     */
    public void awaitTermination() {
        CallerThread.clean();
        NettyFinalizers.loadClasses();
        if (Thread.currentThread().getName().startsWith(THREAD_PREFIX)) {
            return; // a listener must not wait for itself
        }
        long deadline = System.nanoTime() + EXIT_TIMEOUT.toNanos();
        for (ExecutorService pool :
                List.of(timer.executor(), streams, urgent, watchListeners, listeners, callbacks, overflow)) {
            var _ = Uninterruptibles.awaitTerminationUninterruptibly(
                    pool, deadline - System.nanoTime(), TimeUnit.NANOSECONDS);
        }
    }

    public static RejectedException closedError() {
        return new RejectedException(Reason.CLOSED, "the client or its member is closed");
    }

    private ThreadFactory daemons(String role) {
        return task -> newThread(THREAD_PREFIX + role, task);
    }

    /** Returns an unstarted daemon. It inherits nothing from the thread that happens to create it, which can be any caller. */
    @SuppressWarnings("ThreadPriorityCheck") // the priority would be inherited too
    public Thread newThread(String name, Runnable task) {
        Thread thread = Thread.ofPlatform()
                .daemon()
                .name(name)
                .priority(Thread.NORM_PRIORITY)
                .inheritInheritableThreadLocals(false)
                .unstarted(task);
        thread.setContextClassLoader(application);
        return thread;
    }
}
