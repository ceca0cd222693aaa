package io.metastore.embedded.internal;

import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.internal.remote.CallTimer;
import io.metastore.internal.remote.Invoker;
import io.metastore.internal.remote.Router;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;

/** The threads and the open watches and leases of all clients of one member, test cluster or connection. Threads start on demand. */
public final class ClientRuntime implements AutoCloseable {
    private static final Duration RETRY_PAUSE = Duration.ofMillis(100);
    public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);
    static final Duration DEFAULT_LOCK_TTL = Duration.ofSeconds(10);
    /** How long closing waits for leases to be revoked. After that, they expire. */
    public static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(5);

    /** Runs renewals, retries and timeouts, and never application code. */
    private final CallTimer timer = new CallTimer(daemons("timer"));
    /** Has at most one task for each stream, lease or lock, so that a blocked listener delays no other. */
    private final ExecutorService listeners = Executors.newCachedThreadPool(daemons("listener"));
    /** A fork-join pool adds a thread while a callback waits for another request. */
    private final ExecutorService callbacks =
            new ForkJoinPool(Math.max(4, Runtime.getRuntime().availableProcessors()), CallbackThread::new, null, true);

    private final Set<CompletableFuture<?>> lifetimes = ConcurrentHashMap.newKeySet();
    private final Set<CompletableFuture<?>> revocations = ConcurrentHashMap.newKeySet();
    private final ListenerPool watchListeners = new ListenerPool(daemons("watch"), timer);
    private final ScanOrigins scanOrigins = new ScanOrigins();
    private volatile boolean closed;

    /** Creates an in-process client. */
    public MetaStoreClient newClient(Router router) {
        return new BlockingClient(Rpc.of(this, new Invoker(router, timer, null, DEFAULT_TIMEOUT)), DEFAULT_LOCK_TTL);
    }

    CallTimer timer() {
        return timer;
    }

    ListenerPool watchListeners() {
        return watchListeners;
    }

    ScanOrigins scanOrigins() {
        return scanOrigins;
    }

    /** Whether even revocations are rejected. */
    boolean isStopped() {
        return timer.executor().isShutdown();
    }

    boolean isClosed() {
        return closed;
    }

    Future<?> schedule(Duration delay, Runnable task) {
        return timer.schedule(delay, task);
    }

    void retryLater(Runnable task) {
        schedule(RETRY_PAUSE, task);
    }

    void runListener(Runnable task) {
        execute(listeners, task);
    }

    void runCallback(Runnable task) {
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
    CompletableFuture<Void> newLifetime() {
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

    @SuppressWarnings("CollectionUndefinedEquality") // futures are compared by identity
    void awaitOnClose(CompletableFuture<?> revocation) {
        revocations.add(revocation);
        revocation.whenComplete((done, failure) -> revocations.remove(revocation));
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
        List.copyOf(revocations).forEach(revocation -> revocation.complete(null));
        watchListeners.shutdown();
        listeners.shutdown();
        callbacks.shutdown();
    }

    static RejectedException closedError() {
        return new RejectedException(Reason.CLOSED, "the client or its member is closed");
    }

    private static ThreadFactory daemons(String role) {
        return task -> {
            Thread thread = new Thread(task, "metastore-client-" + role);
            thread.setDaemon(true);
            return thread;
        };
    }

    /** Unlike the default worker, inherits the application's context class loader. */
    private static final class CallbackThread extends ForkJoinWorkerThread {
        CallbackThread(ForkJoinPool pool) {
            super(pool);
            setName("metastore-client-callback");
        }
    }
}
