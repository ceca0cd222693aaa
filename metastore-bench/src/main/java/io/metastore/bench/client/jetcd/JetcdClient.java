package io.metastore.bench.client.jetcd;

import io.metastore.bench.client.Caller;
import io.metastore.bench.client.EtcdClient;
import io.metastore.bench.client.Request;
import io.metastore.bench.client.Response;
import io.metastore.bench.client.ResponseCheck;
import io.metastore.bench.client.WatchListener;
import io.metastore.bench.client.WatchSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/** jetcd as a Java service uses it: each caller is a thread that blocks on its calls. The serial context is a lock. */
public final class JetcdClient implements EtcdClient {
    private static final int MAX_WORKERS = 10_000;

    private final Object lock = new Object();
    private final List<JetcdConnection> connections = new ArrayList<>();
    private final List<ExecutorService> threads = new ArrayList<>();
    private final List<Caller> callers = new ArrayList<>();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(JetcdClient::thread);

    /** Returns once the server has responded on every connection. */
    public JetcdClient(String host, int port, int connectionCount) {
        try {
            for (int i = 0; i < connectionCount; i++) {
                connections.add(new JetcdConnection(host, port));
                connections.get(i).call(Request.get(new byte[] {'/'}), ResponseCheck.ANY);
            }
        } catch (CallException e) {
            close();
            throw new IllegalStateException(host + ":" + port + ": " + e.code() + " " + e.getMessage(), e);
        } catch (InterruptedException e) {
            close();
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private static Thread thread(Runnable task) {
        Thread thread = new Thread(task, "load");
        thread.setDaemon(true);
        return thread;
    }

    @Override
    public <T> T call(Supplier<T> task) {
        synchronized (lock) {
            return task.get();
        }
    }

    @Override
    public void run(Runnable task) {
        synchronized (lock) {
            task.run();
        }
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        var _ = timer.schedule(() -> run(task), delayNanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public List<Caller> callers(int workers) {
        if (workers > MAX_WORKERS) {
            throw new IllegalArgumentException(
                    "jetcd needs a thread for each worker: at most " + MAX_WORKERS + ", not " + workers);
        }
        while (callers.size() < workers) {
            JetcdConnection connection = connections.get(callers.size() % connections.size());
            // Its queue holds at most one task, because a caller makes one call at a time.
            ExecutorService thread = Executors.newSingleThreadExecutor(JetcdClient::thread);
            threads.add(thread);
            thread.execute(() -> {}); // Starts the thread before the measurement.
            callers.add(
                    (request, check, callback) -> thread.execute(() -> execute(connection, request, check, callback)));
        }
        return List.copyOf(callers.subList(0, workers));
    }

    private void execute(JetcdConnection connection, Request request, ResponseCheck check, Caller.Callback callback) {
        try {
            Response response = connection.call(request, check);
            long now = System.nanoTime();
            run(() -> callback.onResponse(response, now));
        } catch (CallException e) {
            run(() -> callback.onError(e.code(), String.valueOf(e.getMessage())));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // The client is closing.
        }
    }

    @Override
    public Runnable watch(List<WatchSpec> watchers, int streams, WatchListener listener) {
        AtomicBoolean canceled = new AtomicBoolean();
        Executor untilCanceled = callback -> run(() -> {
            if (!canceled.get()) {
                callback.run();
            }
        });
        List<Runnable> cancels = new ArrayList<>();
        for (int i = 0; i < watchers.size(); i++) {
            cancels.add(connections.get(i % connections.size()).watch(watchers.get(i), i, listener, untilCanceled));
        }
        return () -> {
            run(() -> canceled.set(true));
            cancels.forEach(Runnable::run);
        };
    }

    @Override
    public void close() {
        timer.shutdownNow();
        threads.forEach(ExecutorService::shutdownNow);
        connections.forEach(JetcdConnection::close);
    }
}
