package io.metastore.embedded.internal;

import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.internal.remote.CallTimer;
import io.metastore.internal.remote.ClientTls;
import io.metastore.internal.remote.Endpoint;
import io.metastore.internal.remote.FailoverRouter;
import io.metastore.internal.remote.Invoker;
import io.metastore.internal.remote.Login;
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
import org.jspecify.annotations.Nullable;

/** The threads and the open watches and leases of all clients of one member, test cluster or connection. Threads start on demand. */
public final class ClientRuntime implements AutoCloseable {
    private static final Duration RETRY_PAUSE = Duration.ofMillis(100);
    public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration DEFAULT_LOCK_TTL = Duration.ofSeconds(10);

    /** Runs renewals, retries and timeouts, and never application code. */
    private final CallTimer timer = new CallTimer(daemons("timer"));
    /** Has at most one task for each watch, lease or lock, so that a blocked listener delays no other. */
    private final ExecutorService listeners = Executors.newCachedThreadPool(daemons("listener"));
    /** A fork-join pool adds a thread while a callback waits for another request. */
    private final ExecutorService callbacks =
            new ForkJoinPool(Math.max(4, Runtime.getRuntime().availableProcessors()), CallbackThread::new, null, true);

    private final Set<CompletableFuture<?>> lifetimes = ConcurrentHashMap.newKeySet();
    private volatile boolean closed;

    /** Creates an in-process client. */
    public MetaStoreClient newClient(Router router) {
        return new BlockingClient(new Rpc(this, new Invoker(router, timer, null, DEFAULT_TIMEOUT)), DEFAULT_LOCK_TTL);
    }

    /** Creates a remote client with a runtime of its own. */
    public static RemoteClient connect(
            List<Endpoint> endpoints, ClientTls tls, @Nullable Login login, Duration timeout) {
        BlockingClient.requirePositive(timeout, "timeout");
        ClientRuntime runtime = new ClientRuntime();
        FailoverRouter router = FailoverRouter.start(endpoints, tls, runtime.timer.executor());
        return new ConnectedClient(
                new Rpc(runtime, new Invoker(router, runtime.timer, login, timeout)), DEFAULT_LOCK_TTL, router);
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
        lifetimes.forEach(lifetime -> lifetime.completeExceptionally(closedError()));
    }

    /** Call after the members have stopped or the connection is closed. */
    @Override
    public void close() {
        closed = true;
        abortAll();
        timer.close();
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
