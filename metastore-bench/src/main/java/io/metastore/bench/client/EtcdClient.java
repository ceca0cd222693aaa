package io.metastore.bench.client;

import java.util.List;
import java.util.function.Supplier;

/**
 * Open connections to a server. Each client has a <em>serial context</em>, an event loop or a lock, in which all
 * callbacks run. Workers, scripts and counters therefore need no synchronization of their own.
 */
public interface EtcdClient extends AutoCloseable {
    /** Runs the task in the serial context and waits for its result. */
    <T> T call(Supplier<T> task);

    /** Runs the task in the serial context and waits for it. */
    void run(Runnable task);

    void schedule(Runnable task, long delayNanos);

    /**
     * Returns one caller for each worker. Consecutive runs get the same callers.
     *
     * @throws IllegalArgumentException if the client cannot have that many calls in flight
     */
    List<Caller> callers(int workers);

    /** Sends buffered requests. Call it in the serial context. */
    default void flush() {}

    /**
     * Starts creating watchers and returns the action that cancels them. Call both outside the serial context.
     *
     * @param streams the number of streams to spread them over; jetcd always opens one for each watcher
     */
    Runnable watch(List<WatchSpec> watchers, int streams, WatchListener listener);

    @Override
    void close();
}
