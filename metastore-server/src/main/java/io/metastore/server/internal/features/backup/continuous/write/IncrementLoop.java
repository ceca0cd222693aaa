package io.metastore.server.internal.features.backup.continuous.write;

import io.metastore.internal.concurrent.Backoff;
import io.metastore.server.internal.features.backup.continuous.AppliedEntry;
import io.metastore.server.internal.features.backup.continuous.EntryBuffer;
import io.metastore.server.internal.features.backup.continuous.InSync;
import io.metastore.server.internal.features.backup.continuous.Lineage;
import io.metastore.server.internal.features.backup.continuous.MemberDirectory;
import io.metastore.server.internal.features.backup.continuous.Position;
import io.metastore.server.internal.features.backup.store.Activity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Backs up every applied entry, from the {@link EntryBuffer} or else from the {@link AppliedLog}. It starts a new
 * {@link Chain} only if neither has the next entry, or if the chain's files are lost.
 */
final class IncrementLoop implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(IncrementLoop.class);
    private static final long POLL_MILLIS = 20;

    private final MemberDirectory directory;
    private final EntryBuffer buffer;
    private final SyncMonitor sync;
    private final Duration interval;
    private final long clusterId;
    private final InstantSource clock;
    private final long firstIndex;
    private final BooleanSupplier awaitsCatchUp;
    private final BooleanSupplier awaitsSeed;

    private final boolean startedUnseeded;
    private final AppliedLog log = new AppliedLog();
    private final Activity activity = new Activity();
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final AtomicLong interruptions = new AtomicLong();
    private volatile @Nullable OpenChain chain;
    private volatile boolean resuming = true;
    private @Nullable Lineage lineage;

    private interface Attempt<T> {
        T run() throws IOException;
    }

    IncrementLoop(
            MemberDirectory directory,
            EntryBuffer buffer,
            SyncMonitor sync,
            Duration interval,
            long clusterId,
            InstantSource clock,
            BooleanSupplier awaitsCatchUp,
            BooleanSupplier awaitsSeed) {
        this.awaitsCatchUp = awaitsCatchUp;
        this.awaitsSeed = awaitsSeed;
        this.startedUnseeded = awaitsSeed.getAsBoolean();
        this.directory = directory;
        this.buffer = buffer;
        this.sync = sync;
        this.interval = interval;
        this.clusterId = clusterId;
        this.clock = clock;
        this.firstIndex = buffer.lastIndex();
        buffer.begin();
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

    AppliedLog log() {
        return log;
    }

    Activity activity() {
        return activity;
    }

    void requestFlush() {
        buffer.requestFlush();
    }

    /** The loop writes the remaining entries and exits. */
    void stop() {
        log.close();
        stopped.countDown();
        buffer.close();
    }

    @Override
    public void run() {
        Backoff backoff = ContinuousBackup.newBackoff();
        try {
            Position start = awaitCatchUp() ? resume() : null;
            resuming = false;
            boolean reread = false;
            while (start != null) {
                String reason;
                OpenChain resumed = chain;
                try {
                    reason = write(resumed == null ? open(start) : resumed, start);
                } catch (IOException | RuntimeException failure) {
                    reason = failure.toString();
                    LOG.warn("failed to write the backup dir={} error={}", directory.path(), reason);
                    if (failure instanceof BrokenChainException.OtherWriter) {
                        if (resumed != null && resumed.writtenIndex() < 0 && !reread) {
                            // The previous process's last upload can arrive after this one has listed the chain.
                            reread = true;
                            chain = null;
                            start = buffer.begin() == null ? null : resume();
                            continue;
                        }
                        lineage = Lineage.create(clock.millis());
                    }
                }
                buffer.end(reason);
                if (log.isClosed()) {
                    return;
                }
                chain = null;
                interrupted(reason);
                var _ = stopped.await(backoff.nextNanos(System.nanoTime()), TimeUnit.NANOSECONDS);
                start = buffer.begin();
            }
        } catch (IOException failure) {
            LOG.warn("stopping before the backup has started dir={} error={}", directory.path(), failure.toString());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * A new member may catch up from a Raft snapshot, which would end an earlier chain with a gap. Returns false if the member
     * stops first.
     */
    private boolean awaitCatchUp() throws InterruptedException {
        boolean waits = awaitsCatchUp.getAsBoolean();
        while (waits) {
            boolean stopping = stopped.await(POLL_MILLIS, TimeUnit.MILLISECONDS);
            waits = awaitsCatchUp.getAsBoolean();
            if (waits && stopping) {
                return false;
            }
            if (buffer.hasEnded()) {
                buffer.begin();
            }
        }
        return true;
    }

    private void interrupted(String reason) {
        interruptions.incrementAndGet();
        LOG.warn("backup interrupted, retrying with a new snapshot dir={} error={}", directory.path(), reason);
    }

    /** Reopens the previous chain if possible. Returns the position before the buffered entries, or null to exit. */
    private @Nullable Position resume() throws IOException, InterruptedException {
        Resumption previous = retry("read the backup directory", () -> Resumption.find(directory, clusterId))
                .orElse(null);
        log.awaitOpen();
        if (previous != null) {
            Position reached = previous.await(buffer, sync, stopped);
            boolean proven = previous.precedes(reached, log, directory.positionFile());
            lineage = proven ? previous.chain().lineage().inherited() : Lineage.create(reached.millis());
            if (proven
                    && previous.extensible()
                    && canReach(previous.chain(), previous.chain().start(), reached)) {
                chain = previous.chain();
                return buffer.endReplay(true);
            }
            if (log.isClosed()) {
                return null; // the next start can consult the log
            }
            interrupted(
                    proven
                            ? "the previous chain is incomplete, and cannot be extended from the Raft log"
                            : "the previous chain may hold another history");
        } else if (log.isClosed() && buffer.lastIndex() == firstIndex) {
            return null;
        }
        Position start = buffer.endReplay(false);
        return startedUnseeded ? beginAfterSeed() : start;
    }

    private boolean canReach(OpenChain open, Position end, Position next) {
        return end.index() == next.index() || (open.seeds() == buffer.seeds() && log.covers(end, next));
    }

    /**
     * On a standby, waits for the initial copy of the source cluster, because earlier states must not be restorable.
     */
    private @Nullable Position beginAfterSeed() throws InterruptedException {
        buffer.end("the standby is not seeded");
        while (awaitsSeed.getAsBoolean()) {
            if (stopped.await(POLL_MILLIS, TimeUnit.MILLISECONDS)) {
                return null;
            }
        }
        return buffer.begin();
    }

    private OpenChain open(Position start) throws IOException, InterruptedException {
        if (lineage == null) {
            // A restored member that has seen an election ran without this backup, perhaps alongside its source.
            long restored = directory.origin().fields().getOrDefault("time", start.millis());
            lineage = Lineage.create(start.term() > 1 ? restored : start.millis());
        }
        Lineage own = lineage;
        Position identified = start.orEntryId(log.entryIdAt(start.index(), start));
        return retry("create a backup chain", () -> {
            // The lock keeps retention from taking the new chain for an abandoned one.
            synchronized (directory) {
                OpenChain opened =
                        new OpenChain(directory.createChain(clock.instant()), identified, own, buffer.seeds(), null);
                chain = opened;
                return opened;
            }
        });
    }

    /** Returns the reason for the end of the chain. */
    private String write(OpenChain open, Position firstStart) throws IOException, InterruptedException {
        ChainWriter writer = new ChainWriter(directory, open, clusterId);
        SyncMonitor.Confirmation confirmed = null;
        Position start = firstStart;
        while (start != null && canReach(open, writer.end(), start)) {
            boolean missed = writer.end().index() < start.index();
            if (missed) {
                recover(writer, start);
                confirm(open, confirmed);
            }
            String reason = drain(open, writer, missed ? start.millis() : 0);
            if (!reason.equals(EntryBuffer.OVERFLOW)) {
                return reason;
            }
            confirmed = sync.latest();
            start = buffer.begin();
        }
        return EntryBuffer.OVERFLOW + ", and they cannot be recovered from the Raft log";
    }

    private void recover(ChainWriter writer, Position last) throws IOException, InterruptedException {
        Position after = writer.end();
        publish(
                writer,
                new ChainWriter.Content(
                        out -> log.copy(after, last, out), last, after.revision() == last.revision(), InSync.NEVER));
        LOG.info(
                "backed up missed entries from the Raft log afterRevision={} lastRevision={}",
                after.revision(),
                last.revision());
    }

    /**
     * Writes the buffered entries until the buffer ends, and returns the reason.
     *
     * @param timedFrom earlier times are not restorable, because the apply times of some entries are unknown
     */
    private String drain(OpenChain open, ChainWriter writer, long timedFrom) throws IOException, InterruptedException {
        // The first increment is written at once, because a snapshot waits for it.
        long deadline = System.nanoTime();
        while (true) {
            buffer.await(deadline);
            deadline = System.nanoTime() + interval.toNanos();
            // Read before the entries, so that they include all that it confirms.
            SyncMonitor.Confirmation confirmed = sync.latest();
            EntryBuffer.Taken taken = buffer.take();
            List<AppliedEntry> entries = taken.entries();
            String endReason = taken.endReason();
            // After the end of the buffer, a confirmation may cover entries that were dropped.
            InSync period = endReason == null ? confirmed.period() : InSync.NEVER;
            Position end = entries.isEmpty() ? writer.end() : entries.getLast().position();
            publish(
                    writer,
                    new ChainWriter.Content(
                            out -> out.appendAll(entries),
                            end,
                            true,
                            new InSync(Math.max(timedFrom, period.from()), period.until())));
            entries.clear();
            if (endReason != null) {
                return endReason;
            }
            confirm(open, confirmed);
        }
    }

    private void confirm(OpenChain open, SyncMonitor.@Nullable Confirmation confirmed) {
        if (confirmed != null && open.isRestorable() && !confirmed.period().equals(InSync.NEVER)) {
            directory.age().restorableAt(confirmed.nanos());
        }
    }

    private void publish(ChainWriter writer, ChainWriter.Content content) throws IOException, InterruptedException {
        retry("write backup increment", () -> writer.append(content));
    }

    /** Retries until the member stops or the chain breaks. The buffer bounds the memory meanwhile. */
    private <T> T retry(String action, Attempt<T> attempt) throws IOException, InterruptedException {
        Backoff backoff = ContinuousBackup.newBackoff();
        while (true) {
            try {
                return attempt.run();
            } catch (BrokenChainException broken) {
                throw broken;
            } catch (IOException | UncheckedIOException failure) {
                if (stopped.getCount() == 0) {
                    throw new IOException(failure);
                }
                LOG.warn("failed to {}, retrying dir={} error={}", action, directory.path(), failure.toString());
                var _ = stopped.await(backoff.nextNanos(System.nanoTime()), TimeUnit.NANOSECONDS);
            }
        }
    }
}
