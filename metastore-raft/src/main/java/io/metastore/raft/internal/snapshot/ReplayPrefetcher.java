package io.metastore.raft.internal.snapshot;

import io.metastore.raft.log.LogRecord;
import io.metastore.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets the state machine warm its caches for the backlog of entries, after a snapshot install and whenever it waits for
 * the disk. The apply thread would otherwise wait for one read per key, and could be slower than the leader's. With warm
 * caches, prefetching would only decode each entry twice.
 * Confined to the apply thread.
 */
public final class ReplayPrefetcher implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ReplayPrefetcher.class);

    private static final int THREADS = 4;
    /** Entries closer than this to the applied index are not prefetched: the apply thread would reach them first. */
    static final int MIN_DISTANCE = 2;

    static final int MAX_DISTANCE = 256;
    /** Bounds memory. Larger entries mostly have few keys for their size. */
    static final int MAX_ENTRY_BYTES = 256 << 10;
    /** Prefetching hides the waits that started it, so it pauses after this long to let them show again. */
    private static final long RUN_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final SegmentedLog log;
    private final Consumer<ByteBuffer> prefetch;
    private final BooleanSupplier needed;
    private final LongSupplier nanoTime;
    private final ThreadPoolExecutor pool;

    private boolean running;
    private long startNanos;
    private long next;
    private volatile long applied;

    public ReplayPrefetcher(
            SegmentedLog log,
            Consumer<ByteBuffer> prefetch,
            BooleanSupplier needed,
            ThreadFactory threads,
            LongSupplier nanoTime) {
        this.needed = needed;
        this.log = log;
        this.prefetch = prefetch;
        this.nanoTime = nanoTime;
        pool = new ThreadPoolExecutor(
                THREADS,
                THREADS,
                1,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(MAX_DISTANCE),
                threads,
                new ThreadPoolExecutor.DiscardOldestPolicy());
        pool.allowCoreThreadTimeOut(true);
    }

    /** Starts prefetching, because the caches are cold. */
    public void start() {
        running = true;
        startNanos = nanoTime.getAsLong();
    }

    /** Called before the entries up to {@code index} are applied. */
    public void applying(long index) {
        if (needed.getAsBoolean()) {
            start();
        }
        running = running && nanoTime.getAsLong() - startNanos < RUN_NANOS;
        if (!running) {
            return;
        }
        applied = index;
        long last = Math.min(log.lastIndex(), index + MAX_DISTANCE);
        for (next = Math.max(next, index + MIN_DISTANCE); next <= last; next++) {
            long entry = next;
            pool.execute(() -> prefetch(entry));
        }
    }

    private void prefetch(long index) {
        try {
            // Read this size first, so that a concurrent append cannot make the entry look smaller than it is.
            long following = log.bytesAfter(index);
            if (index <= applied || log.bytesAfter(index - 1) - following > MAX_ENTRY_BYTES) {
                return;
            }
            LogRecord entry = log.read(index);
            if (entry != null && entry.kind() == LogRecord.DATA && entry.data().hasRemaining()) {
                prefetch.accept(entry.data());
            }
        } catch (IOException | RuntimeException e) {
            // The entry may never commit. If it does, the apply thread reports a lasting failure.
            LOG.debug("cannot prefetch for entry {}", index, e);
        }
    }

    /** Does not interrupt the threads, which would close the files that they read. */
    @Override
    public void close() {
        pool.getQueue().clear();
        pool.shutdown();
    }
}
