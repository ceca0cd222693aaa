package io.metastore.bench.workload;

import io.metastore.bench.load.WatchStream.Watched;
import java.util.List;
import java.util.function.Supplier;

/**
 * How a load reaches the server, by a client of one kind or another. It also keeps the load in order: the workers, their
 * scripts and all that is counted belong to one thread at a time, which here is whichever has the turn.
 */
interface EtcdClient extends AutoCloseable {
    /** Takes a turn and returns what came of it. */
    <T> T call(Supplier<T> task);

    void run(Runnable task);

    /** Has it run in a turn some time later; to be called in one. */
    void schedule(Runnable task, long delayNanos);

    /** For so many workers. Refuses what cannot be, by an IllegalArgumentException. */
    List<Caller> callers(int workers);

    /** Sends what was called for in this turn. */
    void flush();

    /** Begins to create watchers, that last until the link is closed. */
    void watch(WatchScale.Watchers watchers, Watched watched, EventCheck check);

    /** Afterwards nobody is told of anything any more. */
    @Override
    void close();
}
