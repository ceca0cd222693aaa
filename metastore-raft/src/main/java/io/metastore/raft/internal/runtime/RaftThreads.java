package io.metastore.raft.internal.runtime;

import com.alipay.sofa.jraft.util.concurrent.DefaultFixedThreadsExecutorGroup;
import com.alipay.sofa.jraft.util.concurrent.MpscSingleThreadExecutor;
import com.alipay.sofa.jraft.util.concurrent.SingleThreadExecutor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The threads of one node. jraft has additional threads that all nodes share. */
public final class RaftThreads implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(RaftThreads.class);

    private static final int SENDING_THREADS = 4;
    private static final int MAX_QUEUED_SENDS = 32_768;
    private static final long CLOSE_SECONDS = 10;
    private static final long SOON_MILLIS = 100;

    private final ThreadNames names;
    private final ScheduledThreadPoolExecutor timer;
    private final ScheduledThreadPoolExecutor node;
    private final ExecutorService snapshot;
    private final DefaultFixedThreadsExecutorGroup senders;

    public RaftThreads(long memberId, FatalErrors fatal) {
        names = new ThreadNames(memberId, fatal);
        timer = new ScheduledThreadPoolExecutor(1, names.factory("raft-timer"));
        timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        node = new ScheduledThreadPoolExecutor(1, names.factory("raft-node"));
        node.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        snapshot = Executors.newSingleThreadExecutor(names.factory("raft-snapshot"));
        SingleThreadExecutor[] threads = new SingleThreadExecutor[SENDING_THREADS];
        for (int i = 0; i < threads.length; i++) {
            threads[i] = new MpscSingleThreadExecutor(MAX_QUEUED_SENDS, names.factory("raft-send"));
        }
        senders = new DefaultFixedThreadsExecutorGroup(threads);
    }

    public ThreadNames names() {
        return names;
    }

    /** For short, non-blocking tasks, such as resuming reads. */
    public ScheduledThreadPoolExecutor timer() {
        return timer;
    }

    /** For short tasks that may wait for the node lock. */
    public ScheduledThreadPoolExecutor node() {
        return node;
    }

    /** For slow tasks: snapshots, and calls into jraft that must be made without its locks. */
    public ExecutorService snapshot() {
        return snapshot;
    }

    /** Runs the task on the snapshot thread, or drops it if the member is closing. */
    public void onSnapshotThread(Runnable task) {
        try {
            snapshot.execute(task);
        } catch (RejectedExecutionException e) {
            log.debug("snapshot task rejected during shutdown", e);
        }
    }

    /** Like {@link #onSnapshotThread}, after a short delay. */
    public void soonOnSnapshotThread(Runnable task) {
        try {
            var _ = timer.schedule(() -> onSnapshotThread(task), SOON_MILLIS, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            log.debug("delayed task rejected during shutdown", e);
        }
    }

    /** For rare tasks that may block on the node lock while a snapshot waits for the disk. */
    public void onOwnThread(Runnable task) {
        names.factory("raft-once").newThread(task).start();
    }

    /** Each executor serves a subset of the peers. */
    public DefaultFixedThreadsExecutorGroup senders() {
        return senders;
    }

    /** Waits for the threads, with a timeout. */
    @Override
    public void close() {
        senders.shutdownGracefully(CLOSE_SECONDS, TimeUnit.SECONDS);
        stop(snapshot);
        stop(node);
        stop(timer);
    }

    private static void stop(ExecutorService executor) {
        executor.shutdown();
        try {
            if (!executor.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                executor.shutdownNow();
            }
        } catch (InterruptedException e) {
            executor.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }
}
