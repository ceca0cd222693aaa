package io.metastore.server.backup.continuous;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.server.backup.Progress;
import io.metastore.server.backup.store.Location;
import io.metastore.server.config.BackupConfig;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes a full snapshot for each new {@link Chain} and at an interval, and deletes files past the retention period.
 */
final class SnapshotLoop implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotLoop.class);
    private static final long POLL_MILLIS = 100;
    private static final long RETENTION_NANOS = TimeUnit.MINUTES.toNanos(10);

    private final BackupConfig config;
    private final MemberDirectory directory;
    private final StateMachine state;
    private final IncrementLoop increments;
    private final InstantSource clock;
    private final CountDownLatch stopped = new CountDownLatch(1);
    private final Backoff backoff = new Backoff();
    private volatile @Nullable SnapshotCopy copy;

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
        // Taken before Raft replays its log, so that a new chain includes the replayed entries.
        this.copy = new SnapshotCopy(state);
    }

    void stop() {
        stopped.countDown();
    }

    void releaseIfStalled(Duration limit) {
        SnapshotCopy open = copy;
        if (open != null) {
            open.closeIfStalled(limit);
        }
    }

    @Override
    public void run() {
        Location served = null;
        long snapshotDue = System.nanoTime();
        long retentionDue = snapshotDue;
        boolean stopping = false;
        while (!stopping) {
            stopping = Uninterruptibles.awaitUninterruptibly(stopped, POLL_MILLIS, TimeUnit.MILLISECONDS);
            OpenChain chain = increments.chain();
            long now = System.nanoTime();
            // A chain can start in the middle of a batch, which the snapshot must include.
            if (chain != null
                    && state.appliedIndex() >= chain.start().index()
                    && (!chain.directory().equals(served) || now - snapshotDue >= 0)) {
                boolean resumed =
                        chain.resumedAfter() != null && !chain.directory().equals(served);
                served = chain.directory();
                long pause = resumed && !stopping ? reuseSnapshot(chain) : 0;
                if (resumed && stopped.getCount() == 0) {
                    return;
                }
                if (pause <= 0) {
                    pause = snapshot(chain) ? config.snapshotInterval().toNanos() : backoff.nextNanos();
                }
                snapshotDue = System.nanoTime() + pause;
                retentionDue = now;
            }
            if (stopped.getCount() > 0 && !increments.isResuming() && now - retentionDue >= 0) {
                prune();
                retentionDue = System.nanoTime() + RETENTION_NANOS;
            }
        }
    }

    /** Verifies a resumed chain from its latest snapshot on. Returns the nanoseconds until the next one is due. */
    private long reuseSnapshot(OpenChain chain) {
        releaseIfStalled(Duration.ZERO);
        copy = null;
        try {
            Span span = Chain.read(chain.directory()).spans().stream()
                    .filter(each -> each.last().index() >= chain.start().index())
                    .reduce((earlier, later) -> later)
                    .orElseThrow(() -> new IOException("files are corrupt or missing"));
            FullSnapshot base = span.baseOf(span.last());
            base.verify(Progress.none());
            List<Increment> needed = span.log().from(base.index());
            try (ReadAhead reads = new ReadAhead(needed, "checking", Progress.none())) {
                for (int i = 0; i < needed.size() && stopped.getCount() > 0; i++) {
                    reads.next();
                }
            }
            directory.markLatest(chain.directory());
            chain.addSnapshot(base.file(), base.index());
            LOG.info("resumed backup snapshot={}", base.file());
            return config.snapshotInterval()
                    .minusMillis(Math.max(0, clock.millis() - base.millis()))
                    .toNanos();
        } catch (IOException | RuntimeException failure) {
            LOG.warn("resumed backup needs a new snapshot dir={} error={}", chain.directory(), failure.toString());
            return 0;
        }
    }

    private boolean snapshot(OpenChain chain) {
        try (SnapshotCopy source = copyFor(chain)) {
            copy = source;
            directory.requireSpace(source.totalBytes());
            Location file = chain.directory().resolve(FullSnapshot.name(source.index(), clock.millis()));
            source.write(file, bytes -> {});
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
            if (initial.index() == chain.start().index()) {
                return initial;
            }
            initial.close();
        }
        return new SnapshotCopy(state);
    }

    private void prune() {
        try {
            List<Location> chains;
            OpenChain open;
            synchronized (directory) {
                chains = directory.chains();
                open = increments.chain();
            }
            Retention.apply(
                    chains,
                    open == null ? null : open.directory(),
                    clock.millis() - config.retention().toMillis());
        } catch (IOException | RuntimeException failure) {
            LOG.warn("failed to delete old backups dir={} error={}", directory.path(), failure.toString());
        }
    }
}
