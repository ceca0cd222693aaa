package io.metastore.bench.workload;

import io.metastore.bench.client.jetcd.CallException;
import io.metastore.bench.client.jetcd.JetcdClient;
import io.metastore.bench.client.jetcd.WatchListener;
import io.metastore.bench.load.LoadTarget;
import io.metastore.bench.load.WatchStream.Watched;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/** Over jetcd, as a Java service uses it: each worker is a thread that waits for its answers. Who holds the lock has the turn. */
final class JetcdLink implements EtcdClient {
    private static final int MOST_WORKERS = 10_000;
    private static final long LIMIT_SECONDS = 10;

    private final ReentrantLock turn = new ReentrantLock();
    private final List<JetcdClient> clients = new ArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool(JetcdLink::thread);
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor(JetcdLink::thread);
    private boolean closed;

    JetcdLink(LoadTarget target) {
        try {
            for (int i = 0; i < target.connectionCount(); i++) {
                clients.add(JetcdClient.connect(target.endpoint().toString()));
            }
        } catch (CallException e) {
            close();
            throw new IllegalStateException("%s: %s %s".formatted(target.endpoint(), e.code(), e.getMessage()), e);
        } catch (InterruptedException e) {
            close();
            throw interrupted(e);
        }
    }

    private static Thread thread(Runnable task) {
        Thread thread = new Thread(task, "load");
        thread.setDaemon(true);
        return thread;
    }

    private static IllegalStateException interrupted(InterruptedException e) {
        Thread.currentThread().interrupt();
        return new IllegalStateException("interrupted", e);
    }

    @Override
    public <T> T call(Supplier<T> task) {
        turn.lock();
        try {
            return task.get();
        } finally {
            turn.unlock();
        }
    }

    @Override
    public void run(Runnable task) {
        turn.lock();
        try {
            task.run();
        } finally {
            turn.unlock();
        }
    }

    @Override
    public void schedule(Runnable task, long delayNanos) {
        var unused = timer.schedule(() -> run(task), delayNanos, TimeUnit.NANOSECONDS);
    }

    @Override
    public List<Caller> callers(int workers) {
        if (workers > MOST_WORKERS) {
            throw new IllegalArgumentException(
                    String.format(Locale.ROOT, "%d workers, each a thread: at most %d", workers, MOST_WORKERS));
        }
        List<Caller> callers = new ArrayList<>();
        for (int i = 0; i < workers; i++) {
            JetcdCaller caller = new JetcdCaller(clients.get(i % clients.size()), turn);
            threads.execute(caller);
            callers.add(caller);
        }
        return callers;
    }

    @Override
    public void flush() {}

    @Override
    public void watch(WatchScale.Watchers watchers, Watched watched, EventCheck check) {
        for (int i = 0; i < watchers.count(); i++) {
            int watcher = i;
            clients.get(i % clients.size()).watch(watched.key(i), watchers.sharedPrefix(), new WatchListener() {
                @Override
                public void created() {
                    tell(check::created);
                }

                @Override
                public void event(boolean put, long revision, byte[] value) {
                    long now = System.nanoTime();
                    tell(() -> check.event(watcher, put, revision, value, 0, value.length, now));
                }

                @Override
                public void failed(String why) {
                    tell(() -> check.lost(why));
                }
            });
        }
    }

    private void tell(Runnable news) {
        run(() -> {
            if (!closed) {
                news.run();
            }
        });
    }

    @Override
    public void close() {
        run(() -> closed = true);
        timer.shutdownNow();
        threads.shutdownNow();
        try {
            // Threads first: jetcd would complain to those that still call it.
            var unused = threads.awaitTermination(LIMIT_SECONDS, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            throw interrupted(e);
        } finally {
            clients.forEach(JetcdClient::close);
        }
    }
}
