package io.metastore.server.backup.continuous;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes the buffered entries as increments, and starts a new chain after any entry is lost. */
final class IncrementLoop implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(IncrementLoop.class);
    /** Keeps each fsync short, because entries queue up meanwhile. */
    private static final long MAX_INCREMENT_BYTES = 4 << 20;

    private final MemberDirectory directory;
    private final EntryBuffer buffer;
    private final SyncMonitor sync;
    private final Duration interval;
    private final long clusterId;
    private final InstantSource clock;
    private final Position first;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final AtomicLong interruptions = new AtomicLong();
    private volatile @Nullable OpenChain chain;
    private volatile long restorableNanos = System.nanoTime();

    IncrementLoop(
            MemberDirectory directory,
            EntryBuffer buffer,
            SyncMonitor sync,
            Duration interval,
            long clusterId,
            InstantSource clock) {
        this.directory = directory;
        this.buffer = buffer;
        this.sync = sync;
        this.interval = interval;
        this.clusterId = clusterId;
        this.clock = clock;
        this.first = buffer.begin();
    }

    /** Null between chains. */
    @Nullable
    OpenChain chain() {
        return chain;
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
            for (Position start = first; start != null; start = beginUnlessStopped()) {
                String reason;
                try {
                    reason = write(open(start));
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

    /** Holds the directory's lock, so that retention cannot take the new chain for an abandoned one. */
    private OpenChain open(Position start) throws IOException {
        synchronized (directory) {
            OpenChain opened = new OpenChain(directory.createChain(clock.instant()), start);
            chain = opened;
            return opened;
        }
    }

    /** Returns the reason for the end of the chain. */
    private String write(OpenChain open) throws IOException, InterruptedException {
        Increment previous = null;
        long sequence = 0;
        String endReason = null;
        while (endReason == null) {
            // The first increment is written at once, so that a snapshot is restorable as soon as it exists.
            long deadline = System.nanoTime() + (previous == null ? 0 : interval.toNanos());
            directory.requireSpace(MAX_INCREMENT_BYTES);
            try (Increment.Writer out =
                    new Increment.Writer(open.directory(), previous == null ? open.start() : previous.end())) {
                SyncMonitor.Confirmation confirmed;
                do {
                    buffer.await(deadline);
                    confirmed = sync.latest(); // before the entries, so that they include all that it confirms
                    endReason = drainTo(out);
                } while (endReason == null
                        && out.entryBytes() < MAX_INCREMENT_BYTES
                        && deadline - System.nanoTime() > 0);
                // After the end of the chain, a confirmation may cover entries that were dropped.
                InSync inSync = endReason == null ? confirmed.period() : InSync.NEVER;
                if (previous != null && !Files.exists(previous.file())) {
                    throw new NoSuchFileException(previous.file().toString());
                }
                if (previous == null || out.entryBytes() > 0 || !isReplaceable(previous, inSync)) {
                    sequence++;
                }
                previous = out.publish(sequence, clusterId, inSync);
                if (endReason == null && open.canRestore(previous.end())) {
                    restorableNanos = confirmed.nanos();
                }
            }
        }
        return endReason;
    }

    private @Nullable String drainTo(Increment.Writer out) throws IOException {
        EntryBuffer.Taken taken = buffer.take();
        for (AppliedEntry entry : taken.entries()) {
            out.append(entry);
        }
        return taken.endReason();
    }

    /** An idle member rewrites one empty increment instead of adding files. */
    private static boolean isReplaceable(Increment previous, InSync next) {
        return previous.start().equals(previous.end()) && previous.inSync().from() == next.from();
    }
}
