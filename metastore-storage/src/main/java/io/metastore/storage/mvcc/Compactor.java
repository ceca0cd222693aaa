package io.metastore.storage.mvcc;

import io.metastore.storage.engine.EngineException;
import io.metastore.storage.mvcc.internal.compaction.Erasure;
import io.metastore.storage.mvcc.internal.compaction.Erasure.Job;
import io.metastore.storage.mvcc.internal.compaction.Hashes;
import io.metastore.storage.mvcc.internal.record.Meta;
import io.metastore.storage.mvcc.internal.txn.StoreState;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Erases compacted history in slices, on the {@code compact} thread. Its progress does not affect
 * read results. A compaction interrupted by a shutdown or crash resumes after restart.
 */
public final class Compactor implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Compactor.class);
    /** How long close waits for a running slice. */
    private static final long CLOSE_MILLIS = 30_000;
    /**
     * Erasing this many records triggers a flush. The engine drops deleted records only from files, and until then
     * every scan must skip them.
     */
    private static final long MIN_ERASED_FOR_FLUSH = 20_000;

    private static final long STOP_CHECK_MILLIS = 100;

    /** A compaction's hash reads the whole store, so a larger store computes it only for a corruption check. */
    private static final long MAX_ALWAYS_HASHED_BYTES = 16 << 20;

    private final StoreState store;
    private final Hashes hashes;
    private volatile CompactionObserver observer = CompactionObserver.NONE;
    private volatile boolean hashesAll;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    // Guarded by lock.
    private final Deque<Job> jobs = new ArrayDeque<>();
    private final TreeMap<Long, CompletableFuture<Void>> waiting = new TreeMap<>();
    private long finished;
    private boolean closed;
    private @Nullable Thread thread;

    Compactor(StoreState store, Hashes hashes) {
        this.hashes = hashes;
        this.store = store;
        findUnfinished();
    }

    /**
     * Replaces the observer.
     */
    public void observe(CompactionObserver newObserver) {
        observer = newObserver;
    }

    /** Makes later compactions store their hash at any size of the store. Each then reads the whole store. */
    public void hashAll() {
        hashesAll = true;
    }

    boolean hashesAll() {
        return hashesAll;
    }

    /** Starts the thread. Without it nothing is erased. */
    public void start() {
        lock.lock();
        try {
            if (thread != null || closed) {
                throw new IllegalStateException("the compactor is already started or closed");
            }
            thread = new Thread(this::work, "compact");
            thread.setDaemon(true);
            thread.start();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Completes when the compaction to {@code revision} is physically done. Cancelled if the
     * compactor has stopped.
     */
    public CompletableFuture<Void> erased(long revision) {
        lock.lock();
        try {
            if (revision <= finished) {
                return CompletableFuture.completedFuture(null);
            }
            if (closed) {
                CompletableFuture<Void> never = new CompletableFuture<>();
                never.cancel(false);
                return never.copy();
            }
            return waiting.computeIfAbsent(revision, r -> new CompletableFuture<>())
                    .copy();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Stops after the current slice, waiting up to 30 seconds, and cancels pending futures.
     */
    @Override
    public void close() {
        close(CLOSE_MILLIS);
    }

    /** @param timeoutMillis how long to wait for the thread to exit; must be positive */
    void close(long timeoutMillis) {
        Thread running;
        lock.lock();
        try {
            closed = true;
            running = thread;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
        if (running != null && running != Thread.currentThread()) {
            try {
                running.join(timeoutMillis);
                if (running.isAlive()) {
                    LOG.warn("compaction did not stop within {} ms", timeoutMillis);
                }
            } catch (InterruptedException interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        cancelWaiting();
    }

    /** Queues a job. The apply thread calls this after it publishes the compact revision. */
    void schedule(Job job) {
        lock.lock();
        try {
            jobs.add(job);
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Reloads the jobs after a snapshot restore, so that no old job runs on the new content. The caller holds the
     * store's write lock, so the compaction thread completes finished futures: their callbacks could deadlock here.
     */
    void resume() {
        lock.lock();
        try {
            findUnfinished();
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Runs all pending jobs on the calling thread, for callers that do not start the compaction thread. */
    void runAll() {
        reportFinished();
        while (runOne(peek())) {}
    }

    private void work() {
        try {
            while (awaitWork()) {
                reportFinished();
                runOne(peek());
            }
        } catch (RuntimeException | Error failure) {
            LOG.error("compaction stopped, space is not reclaimed until the next start", failure);
            cancelWaiting();
        }
    }

    private boolean runOne(@Nullable Job job) {
        if (job == null) {
            return false;
        }
        Erasure erasure = new Erasure(store, job);
        if (!isNext(job)) {
            return true; // a snapshot restore made the job obsolete
        }
        KvHash hash;
        try {
            hash = needsHash(job) ? hashes.hashCompaction(job, () -> isObsolete(job)) : null;
        } catch (CancellationException obsolete) {
            return false;
        }
        if (!awaitReads(job)) {
            return false;
        }
        store.pins().discardBelow(job.to());
        long start = System.nanoTime();
        boolean isDone = slice(erasure);
        while (!isDone) {
            if (!pause(job)) {
                observer.finished(System.nanoTime() - start, erasure.erased());
                return false;
            }
            isDone = slice(erasure);
        }
        if (erasure.erased() >= MIN_ERASED_FOR_FLUSH && pause(job)) {
            flush();
        }
        observer.finished(System.nanoTime() - start, erasure.erased());
        finish(job, hash);
        LOG.info("compaction finished revision={} erased={}", job.to(), erasure.erased());
        return true;
    }

    private boolean slice(Erasure erasure) {
        long start = System.nanoTime();
        boolean isDone = erasure.slice();
        observer.slice(System.nanoTime() - start);
        return isDone;
    }

    /** The flush is only an optimization, so a temporarily full disk must not stop compaction. */
    private void flush() {
        try {
            if (store.engine().hasSpaceToFlush()) {
                store.engine().flush();
            }
        } catch (EngineException failure) {
            LOG.warn("erased records stay in the engine until its next flush", failure);
        }
    }

    /** A large store skips the hash if the next compaction is already waiting, so that erasing cannot fall behind. */
    private boolean needsHash(Job job) {
        boolean isSmall = store.size().inUse() <= MAX_ALWAYS_HASHED_BYTES;
        boolean wanted = job.hashed() && (isSmall || hashesAll);
        if (wanted && !isSmall && store.compactedRevision() != job.to()) {
            LOG.warn("compaction hash check did not run: the next compaction is waiting revision={}", job.to());
            return false;
        }
        return wanted;
    }

    private boolean isObsolete(Job job) {
        lock.lock();
        try {
            return closed || !isNext(job);
        } finally {
            lock.unlock();
        }
    }

    /** Waits for the long reads that began before the compaction. Returns false if the job must stop. */
    private boolean awaitReads(Job job) {
        try {
            while (!store.pins().awaitReads(job.to(), STOP_CHECK_MILLIS)) {
                if (!pause(job)) {
                    return false;
                }
            }
            return true;
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Waits between slices. Returns false if the job must stop. */
    private boolean pause(Job job) {
        lock.lock();
        try {
            long left = store.config().compactionPause().toNanos();
            while (left > 0 && !closed) {
                left = changed.awaitNanos(left);
            }
            return !closed && isNext(job);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return false;
        } finally {
            lock.unlock();
        }
    }

    /** Compares by identity, because a job from before a snapshot restore may be equal. */
    @SuppressWarnings("ReferenceEquality")
    private boolean isNext(Job job) {
        lock.lock();
        try {
            return jobs.peek() == job;
        } finally {
            lock.unlock();
        }
    }

    /** Waits until there is a job to run or a future to complete. Returns false once closed. */
    private boolean awaitWork() {
        lock.lock();
        try {
            while (jobs.isEmpty() && waiting.headMap(finished, true).isEmpty() && !closed) {
                changed.awaitUninterruptibly();
            }
            return !closed;
        } finally {
            lock.unlock();
        }
    }

    private @Nullable Job peek() {
        lock.lock();
        try {
            return jobs.peek();
        } finally {
            lock.unlock();
        }
    }

    private void finish(Job job, @Nullable KvHash hash) {
        lock.lock();
        try {
            if (!isNext(job)) {
                return;
            }
            jobs.remove();
            if (hash != null) {
                hashes.put(hash);
            }
            finished = job.to();
        } finally {
            lock.unlock();
        }
        reportFinished();
    }

    /** Completes the futures of finished compactions, outside the lock. */
    private void reportFinished() {
        List<CompletableFuture<Void>> futures;
        lock.lock();
        try {
            Map<Long, CompletableFuture<Void>> done = waiting.headMap(finished, true);
            futures = List.copyOf(done.values());
            done.clear();
        } finally {
            lock.unlock();
        }
        futures.forEach(future -> future.complete(null));
    }

    /** Cancels pending futures and marks the compactor closed, so that later callers do not wait forever. */
    private void cancelWaiting() {
        Map<Long, CompletableFuture<Void>> left;
        lock.lock();
        try {
            closed = true;
            left = new TreeMap<>(waiting);
            waiting.clear();
        } finally {
            lock.unlock();
        }
        left.values().forEach(future -> future.cancel(false));
    }

    private void findUnfinished() {
        long scheduled = store.compactedRevision();
        finished = Meta.FINISHED_COMPACTION.read(store.engine(), -1)[0];
        jobs.clear();
        if (scheduled > finished) {
            // Resume an interrupted job with its original target revision. It leaves the tombstones at that revision,
            // so a later compaction must start there, as a separate job.
            long[] erasing = Meta.ERASING.read(store.engine(), 0, 0, scheduled);
            long startedRevision = erasing.length < 3 ? scheduled : erasing[2];
            // Skip the hash, because records may have been erased before the restart.
            jobs.add(new Job(finished, startedRevision, false));
            if (startedRevision < scheduled) {
                jobs.add(new Job(startedRevision, scheduled, false));
            }
        }
    }
}
