package io.metastore.server.backup.continuous;

import io.metastore.server.backup.store.Location;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the buffered log entries to {@link Increment} files, and starts a new {@link Chain} after any entry is lost.
 */
final class IncrementLoop implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(IncrementLoop.class);
    private static final long SEED_POLL_MILLIS = 20;

    private final MemberDirectory directory;
    private final EntryBuffer buffer;
    private final SyncMonitor sync;
    private final Duration interval;
    private final long clusterId;
    private final InstantSource clock;
    private final Position first;
    private final BooleanSupplier awaitsSeed;
    private final boolean startedUnseeded;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final AtomicLong interruptions = new AtomicLong();
    private volatile @Nullable OpenChain chain;
    private volatile boolean resuming = true;
    private volatile long restorableNanos = System.nanoTime();

    IncrementLoop(
            MemberDirectory directory,
            EntryBuffer buffer,
            SyncMonitor sync,
            Duration interval,
            long clusterId,
            InstantSource clock,
            BooleanSupplier awaitsSeed) {
        this.awaitsSeed = awaitsSeed;
        this.startedUnseeded = awaitsSeed.getAsBoolean();
        this.directory = directory;
        this.buffer = buffer;
        this.sync = sync;
        this.interval = interval;
        this.clusterId = clusterId;
        this.clock = clock;
        this.first = buffer.begin();
        // Raft can replay more than the buffer holds before the storage first responds.
        buffer.beginReplay(directory.positionFile().index());
    }

    /** Null between chains. */
    @Nullable
    OpenChain chain() {
        return chain;
    }

    /** Whether the previous chain may still be reopened. */
    boolean isResuming() {
        return resuming;
    }

    long interruptions() {
        return interruptions.get();
    }

    Duration age() {
        return Duration.ofNanos(System.nanoTime() - restorableNanos);
    }

    /** The loop writes the remaining entries and exits. */
    synchronized void stop() {
        stopped.countDown();
        buffer.end("the member is stopping");
    }

    private synchronized @Nullable Position beginUnlessStopped() {
        return stopped.getCount() == 0 ? null : buffer.begin();
    }

    @Override
    public void run() {
        Backoff backoff = new Backoff();
        try {
            Resumption resumption = resume();
            chain = resumption.chain();
            resuming = false;
            if (chain == null && stopped.getCount() == 0 && buffer.lastIndex() == first.index()) {
                // The member stopped before it applied any entry, so there is nothing to back up.
                return;
            }
            if (chain == null && resumption.start().index() > first.index()) {
                interruptions.incrementAndGet();
                LOG.warn(
                        "backup interrupted, the previous chain may hold another history dir={} afterRevision={}",
                        directory.path(),
                        first.revision());
            }
            Position start = chain == null && startedUnseeded ? beginAfterSeed() : resumption.start();
            for (; start != null; start = beginUnlessStopped()) {
                String reason;
                try {
                    OpenChain resumed = chain;
                    reason = write(resumed == null ? open(start) : resumed);
                    if (stopped.getCount() == 0) {
                        return;
                    }
                } catch (IOException | RuntimeException failure) {
                    reason = failure.toString();
                    buffer.end(reason);
                }
                chain = null;
                interruptions.incrementAndGet();
                LOG.warn("backup interrupted, retrying with a new snapshot dir={} error={}", directory.path(), reason);
                var unused = stopped.await(backoff.nextNanos(), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * On a standby, waits for the initial copy of the source cluster, because earlier states must not be restorable.
     */
    private @Nullable Position beginAfterSeed() throws InterruptedException {
        buffer.end("the standby is not seeded");
        while (awaitsSeed.getAsBoolean()) {
            if (stopped.await(SEED_POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                return null;
            }
        }
        return beginUnlessStopped();
    }

    private Resumption resume() throws InterruptedException {
        Backoff backoff = new Backoff();
        while (true) {
            try {
                OpenChain previous = Resumption.previousChain(directory, clusterId);
                return previous == null
                        ? new Resumption(buffer.endReplay(false), null)
                        : Resumption.await(previous, directory.positionFile(), buffer, sync, stopped);
            } catch (IOException | UncheckedIOException failure) {
                if (!awaitRetry("read the backup directory", failure, backoff)) {
                    return new Resumption(buffer.endReplay(false), null);
                }
            }
        }
    }

    private OpenChain open(Position start) throws IOException, InterruptedException {
        Backoff backoff = new Backoff();
        while (true) {
            try {
                // The lock keeps retention from taking the new chain for an abandoned one.
                synchronized (directory) {
                    OpenChain opened = new OpenChain(directory.createChain(clock.instant()), start, null);
                    chain = opened;
                    return opened;
                }
            } catch (IOException failure) {
                if (!awaitRetry("create a backup chain", failure, backoff)) {
                    throw failure;
                }
            }
        }
    }

    /** Pauses before the next attempt. Returns false once the buffer has ended, which bounds the retries. */
    private boolean awaitRetry(String action, Exception failure, Backoff backoff) throws InterruptedException {
        if (buffer.hasEnded()) {
            return false;
        }
        LOG.warn("failed to {}, retrying dir={} error={}", action, directory.path(), failure.toString());
        var unused = stopped.await(backoff.nextNanos(), TimeUnit.NANOSECONDS);
        return true;
    }

    /** Returns the reason for the end of the chain. */
    private String write(OpenChain open) throws IOException, InterruptedException {
        Increment previous = open.resumedAfter();
        // The first increment is written at once, so that a snapshot is restorable as soon as it exists.
        long deadline = System.nanoTime();
        while (true) {
            buffer.await(deadline);
            deadline = System.nanoTime() + interval.toNanos();
            // Read before the entries, so that they include all that it confirms.
            SyncMonitor.Confirmation confirmed = sync.latest();
            EntryBuffer.Taken taken = buffer.take();
            String endReason = taken.endReason();
            // After the end of the chain, a confirmation may cover entries that were dropped.
            previous = publish(open, previous, taken.entries(), endReason == null ? confirmed.period() : InSync.NEVER);
            directory.positionFile().write(previous.end());
            taken.entries().clear();
            if (endReason != null) {
                return endReason;
            }
            if (open.canRestore(previous.end())) {
                restorableNanos = confirmed.nanos();
            }
        }
    }

    /** Retries until the buffer overflows, the member stops or the chain's files are deleted. */
    private Increment publish(OpenChain open, @Nullable Increment previous, List<AppliedEntry> entries, InSync inSync)
            throws IOException, InterruptedException {
        long next = previous == null ? 1 : previous.sequence() + 1;
        long sequence = previous != null && entries.isEmpty() && isReplaceable(previous, inSync) ? next - 1 : next;
        Location file = open.directory().resolve(Increment.name(sequence));
        boolean isFirst = Objects.equals(previous, open.resumedAfter());
        boolean attempted = false;
        Backoff backoff = new Backoff();
        while (true) {
            try {
                // A failed attempt may have created the file.
                if (!attempted && open.directory().resolve(Increment.name(next)).exists()) {
                    throw new BrokenChainException(
                            "another member with the same backup-id writes to " + open.directory());
                }
                requireFiles(open, previous);
                attempted = true;
                Increment increment =
                        writeIncrement(file, previous == null ? open.start() : previous.end(), entries, inSync);
                if (isFirst || sequence == next) {
                    Chain.writeHead(increment);
                }
                if (isFirst) {
                    directory.origin().write(open.directory().resolve(Chain.ORIGIN));
                }
                return increment;
            } catch (IOException failure) {
                if (failure instanceof BrokenChainException
                        || !awaitRetry("write backup increment", failure, backoff)) {
                    throw failure;
                }
            }
        }
    }

    private void requireFiles(OpenChain open, @Nullable Increment previous) throws IOException {
        boolean deleted = previous == null
                ? open.directory().localPath().isPresent() && directory.isDeleted(open.directory())
                : directory.isDeleted(previous.file());
        if (deleted || open.hasLostSnapshot(directory)) {
            throw new BrokenChainException("files were deleted from " + open.directory());
        }
    }

    private Increment writeIncrement(Location file, Position start, List<AppliedEntry> entries, InSync inSync)
            throws IOException {
        try (Increment.Writer out = new Increment.Writer(file, start)) {
            directory.requireSpace(EntryBuffer.INCREMENT_BYTES);
            for (AppliedEntry entry : entries) {
                out.append(entry);
            }
            return out.publish(clusterId, inSync);
        }
    }

    /** No retry can extend the chain. */
    private static final class BrokenChainException extends IOException {
        private static final long serialVersionUID = 1;

        BrokenChainException(String message) {
            super(message);
        }
    }

    /** An idle member rewrites one empty increment instead of adding files. */
    private static boolean isReplaceable(Increment previous, InSync next) throws IOException {
        return previous.start().equals(previous.end()) && previous.inSync().from() == next.from();
    }
}
