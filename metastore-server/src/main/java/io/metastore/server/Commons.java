package io.metastore.server;

import io.metastore.server.config.ServerConfig;
import io.metastore.server.metrics.Metrics;
import io.metastore.server.metrics.RequestMetrics;
import io.metastore.server.replication.LoopContext;
import io.metastore.server.slow.RoughClock;
import io.metastore.server.slow.SlowApplies;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;

/** What all parts of a member share: its settings, its threads, its measures, and who closes what was opened. */
record Commons(
        ServerConfig config,
        Closer closer,
        MemberThreads threads,
        ScheduledExecutorService timer,
        ExecutorService replies,
        ExecutorService readers,
        ExecutorService urgentReaders,
        ExecutorService admin,
        ExecutorService defrag,
        LoopContext loops,
        SecureRandom random,
        Metrics metrics,
        RequestMetrics requests,
        RoughClock clock,
        SlowApplies slow) {
    private static final int READ_QUEUE = 10_000;
    private static final int ADMIN_QUEUE = 64;

    /** Threads begin with their first task; the caller registers them with the closer. */
    static Commons of(ServerConfig config, Closer closer, Thread.UncaughtExceptionHandler onDeath) {
        MemberThreads threads = new MemberThreads("metastore-" + config.name() + "-", onDeath);
        ExecutorService replies = threads.pool("reply", 1, Integer.MAX_VALUE);
        Metrics metrics = new Metrics();
        RoughClock clock = new RoughClock();
        return new Commons(
                config,
                closer,
                threads,
                threads.timer("maintenance"),
                replies,
                threads.pool("read", 2, READ_QUEUE),
                threads.pool("urgent-read", 2, READ_QUEUE),
                threads.pool("admin", 1, ADMIN_QUEUE),
                threads.pool("defrag", 1, ADMIN_QUEUE),
                LoopContext.shared(replies),
                new SecureRandom(),
                metrics,
                new RequestMetrics(metrics),
                clock,
                new SlowApplies(config.slow().apply(), clock));
    }

    /** Runs the task again and again until the member stops; what it throws is fatal. */
    void repeat(Duration pause, Runnable task) {
        threads.repeat(timer, pause, task);
    }
}
