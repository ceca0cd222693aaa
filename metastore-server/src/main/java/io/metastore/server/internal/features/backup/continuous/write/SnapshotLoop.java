package io.metastore.server.internal.features.backup.continuous.write;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.internal.concurrent.Backoff;
import io.metastore.server.config.BackupConfig;
import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.backup.continuous.Chain;
import io.metastore.server.internal.features.backup.continuous.FullSnapshot;
import io.metastore.server.internal.features.backup.continuous.Increment;
import io.metastore.server.internal.features.backup.continuous.MemberDirectory;
import io.metastore.server.internal.features.backup.continuous.ReadAhead;
import io.metastore.server.internal.features.backup.continuous.SnapshotCopy;
import io.metastore.server.internal.features.backup.continuous.Span;
import io.metastore.server.internal.features.backup.store.Activity;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a full snapshot for each new {@link Chain} and at an interval, and runs the {@link Upkeep}.
 */
final class SnapshotLoop implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotLoop.class);
    private static final long POLL_MILLIS = 100;
    private static final Duration STALL = Duration.ofMinutes(1);
    private static final int MAX_STALL_DOUBLINGS = 5;

    private final BackupConfig config;
    private final MemberDirectory directory;
    private final StateMachine state;
    private final IncrementLoop increments;
    private final InstantSource clock;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final Backoff backoff = ContinuousBackup.newBackoff();
    private final Repairs repairs = new Repairs();
    private final Activity activity = new Activity();
    private final AtomicInteger stalls = new AtomicInteger();
    private final Upkeep upkeep;
    private volatile @Nullable SnapshotCopy copy;
    private volatile boolean failing;

    /** If listings lag behind writes, every snapshot seems lost, and frequent ones would fill the store. */
    static final class Repairs {
        private final Backoff pauses = new Backoff(ContinuousBackup.FIRST_PAUSE, Duration.ofHours(1));

        /** Returns when to take a snapshot after a loss, which is never later than without the loss. */
        long dueNanos(long now, long scheduled) {
            return now + Math.min(pauses.nextNanos(now), scheduled - now);
        }
    }

    SnapshotLoop(
            BackupConfig config,
            MemberDirectory directory,
            StateMachine state,
            IncrementLoop increments,
            InstantSource clock) {
        this.config = config;
        this.directory = directory;
        this.state = state;
        this.increments = increments;
        this.clock = clock;
        this.upkeep = new Upkeep(config, directory, increments::chain, clock);
        // Taken before Raft replays its log, so that a new chain includes the replayed entries.
        this.copy = new SnapshotCopy(state);
    }

    void stop() {
        stopped.countDown();
    }

    Activity activity() {
        return activity;
    }

    Upkeep upkeep() {
        return upkeep;
    }

    boolean isFailing() {
        return failing;
    }

    /** A long fsync shows no progress, so each cancellation doubles the timeout. */
    void releaseIfStalled() {
        if (activity.isIdleFor(STALL.multipliedBy(1L << Math.min(MAX_STALL_DOUBLINGS, stalls.get()))) && release()) {
            stalls.incrementAndGet();
            failing = !increments.isResuming(); // no snapshot is attempted before that
        }
    }

    boolean release() {
        SnapshotCopy open = copy;
        return open != null && open.tryClose();
    }

    @Override
    public void run() {
        Location served = null;
        long snapshotDue = System.nanoTime();
        boolean stopping = false;
        while (!stopping) {
            stopping = Uninterruptibles.awaitUninterruptibly(stopped, POLL_MILLIS, TimeUnit.MILLISECONDS);
            OpenChain chain = increments.chain();
            // A chain can start in the middle of a batch, which the snapshot must include.
            if (chain != null
                    && chain.writtenIndex() >= 0
                    && state.appliedIndex() >= chain.start().index()) {
                boolean first = !chain.directory().equals(served);
                boolean resumed = first && chain.resumedAfter() != null;
                if (first || System.nanoTime() - snapshotDue >= 0) {
                    served = chain.directory();
                    state.setBackupLineage(chain.lineage().id());
                    long pause = resumed && !stopping ? reuseSnapshot(chain) : 0;
                    if (resumed && stopped.getCount() == 0) {
                        return;
                    }
                    failing = pause <= 0 && !snapshot(chain);
                    if (pause <= 0) {
                        pause = failing
                                ? backoff.nextNanos(System.nanoTime())
                                : config.snapshotInterval().toNanos();
                    }
                    snapshotDue = System.nanoTime() + pause;
                    upkeep.runSoon();
                }
            }
            if (stopped.getCount() > 0 && !increments.isResuming()) {
                boolean wasRestorable = chain != null && chain.isRestorable();
                upkeep.runIfDue();
                if (chain != null && wasRestorable && !chain.isRestorable()) {
                    snapshotDue = repairs.dueNanos(System.nanoTime(), snapshotDue);
                }
            }
        }
    }

    /** Verifies a resumed chain from its latest snapshot on. Returns the nanoseconds until the next one is due. */
    private long reuseSnapshot(OpenChain chain) {
        release();
        copy = null;
        try {
            Span span = Chain.read(chain.directory()).spans().stream()
                    .filter(each -> each.last().index() >= chain.start().index())
                    .reduce((earlier, later) -> later)
                    .orElseThrow(() -> new IOException("files are corrupt or missing"));
            FullSnapshot base = span.baseOf(span.last());
            base.verify(Progress.inLog());
            List<Increment> needed = span.log().from(base.index());
            try (ReadAhead reads = new ReadAhead(needed, "checking", Progress.none())) {
                for (int i = 0; i < needed.size() && stopped.getCount() > 0; i++) {
                    reads.next();
                    if (i > 0 && !needed.get(i).start().equals(needed.get(i - 1).end())) {
                        throw new IOException("gap before " + needed.get(i).file());
                    }
                }
            }
            directory.markLatest(chain.directory());
            chain.addSnapshot(base.file(), base.index());
            LOG.info("resumed backup snapshot={}", base.file());
            return config.snapshotInterval()
                    .minusMillis(Math.max(0, clock.millis() - base.millis()))
                    .toNanos();
        } catch (IOException | RuntimeException failure) {
            if (!(failure instanceof StoreUnavailableException)) {
                upkeep.suspectCorruption();
            }
            LOG.warn("resumed backup needs a new snapshot dir={} error={}", chain.directory(), failure.toString());
            return 0;
        }
    }

    private boolean snapshot(OpenChain chain) {
        try (SnapshotCopy source = copyFor(chain)) {
            activity.reset();
            copy = source;
            awaitIncrements(chain, source);
            directory.requireSpace(source.totalBytes());
            Location file = chain.directory().resolve(FullSnapshot.name(source.index(), clock.millis()));
            Progress progress = Progress.inLog();
            progress.begin("saving backup snapshot", source.totalBytes());
            source.write(file, progress::at);
            directory.markLatest(chain.directory());
            chain.addSnapshot(file, source.index());
            LOG.info("saved backup snapshot path={} bytes={}", file, source.totalBytes());
            return true;
        } catch (IOException | RuntimeException failure) {
            LOG.warn("failed to save backup snapshot dir={} error={}", chain.directory(), failure.toString());
            return false;
        } finally {
            copy = null;
        }
    }

    private SnapshotCopy copyFor(OpenChain chain) {
        SnapshotCopy initial = copy;
        if (initial != null) {
            if (initial.index() == chain.start().index() && !initial.isClosed()) {
                return initial;
            }
            initial.close();
        }
        return new SnapshotCopy(state);
    }

    /** A snapshot after the last increment is not restorable, and would keep a restarted member from resuming the chain. */
    private void awaitIncrements(OpenChain chain, SnapshotCopy source) throws IOException {
        if (chain.writtenIndex() < source.index()) {
            increments.requestFlush();
        }
        while (chain.writtenIndex() < source.index()) {
            source.requireOpen();
            if (!chain.equals(increments.chain()) || stopped.getCount() == 0) {
                throw new IOException("the chain ended before the snapshot");
            }
            if (!increments.activity().isIdleFor(Duration.ofSeconds(1))) {
                activity.reset();
            }
            var _ = Uninterruptibles.awaitUninterruptibly(stopped, POLL_MILLIS, TimeUnit.MILLISECONDS);
        }
    }
}
