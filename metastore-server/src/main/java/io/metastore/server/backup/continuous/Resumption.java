package io.metastore.server.backup.continuous;

import io.metastore.server.backup.store.Location;
import io.metastore.server.backup.store.StoreUnavailableException;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Where the backup continues after a restart. Extending the previous {@link Chain} saves a full snapshot.
 *
 * @param start the position before the first buffered entry
 * @param chain the previous chain, if the member's history passes through its end
 */
record Resumption(Position start, @Nullable OpenChain chain) {
    private static final Logger LOG = LoggerFactory.getLogger(Resumption.class);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Waits for Raft to replay up to the end of the previous chain, and discards those entries if the chain has them. */
    static Resumption await(
            OpenChain previous, PositionFile recorded, EntryBuffer buffer, SyncMonitor sync, CountDownLatch stopped)
            throws InterruptedException {
        Position end = previous.start();
        buffer.beginReplay(end.index());
        // A member whose data directory was rolled back catches up without reaching the end.
        while (buffer.lastIndex() < end.index()
                && !buffer.hasEnded()
                && sync.latest().period().equals(InSync.NEVER)) {
            var unused = stopped.await(POLL_NANOS, TimeUnit.NANOSECONDS);
        }
        Position reached = buffer.replayed();
        // Without entry IDs, two histories can agree in index, term and revision.
        boolean hasIds = reached.entryId() != 0 && end.entryId() != 0;
        boolean continues = reached.index() == end.index()
                && reached.term() == end.term()
                && reached.agreesWith(end)
                && (hasIds || recorded.holds(end));
        return new Resumption(buffer.endReplay(continues), continues ? previous : null);
    }

    /**
     * Reads only one increment, because entries queue up meanwhile. The snapshot thread verifies the chain later.
     *
     * @throws IOException if the volume is unavailable; a corrupt chain gives null instead
     */
    static @Nullable OpenChain previousChain(MemberDirectory directory, long clusterId) throws IOException {
        directory.requireMounted();
        Location chain = directory.chains().stream()
                .max(Comparator.comparing(Location::name))
                .orElse(null);
        OpenChain previous = chain == null ? null : reopen(chain, clusterId);
        directory.requireMounted();
        return previous;
    }

    private static @Nullable OpenChain reopen(Location chain, long clusterId) throws StoreUnavailableException {
        try {
            chain.deleteIncomplete();
            List<Location> files = chain.list().files();
            Location file = files.stream()
                    .filter(Increment::matches)
                    .max(Comparator.comparing(Location::name))
                    .orElse(null);
            if (file == null) {
                return null;
            }
            Increment last = new Increment(file);
            last.verify();
            // A snapshot after the last increment cannot be matched with this member's history.
            long snapshotIndex = files.stream()
                    .flatMap(each -> FullSnapshot.of(each).stream())
                    .mapToLong(FullSnapshot::index)
                    .max()
                    .orElse(Long.MAX_VALUE);
            return last.clusterId() == clusterId && snapshotIndex <= last.end().index()
                    ? new OpenChain(chain, last.end(), last)
                    : null;
        } catch (IOException | RuntimeException failure) {
            StoreUnavailableException.propagate(failure);
            LOG.warn("cannot resume the previous backup dir={} error={}", chain, failure.toString());
            return null;
        }
    }
}
