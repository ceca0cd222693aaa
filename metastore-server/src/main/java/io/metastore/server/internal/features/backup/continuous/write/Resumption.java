package io.metastore.server.internal.features.backup.continuous.write;

import io.metastore.server.internal.features.backup.continuous.Chain;
import io.metastore.server.internal.features.backup.continuous.EntryBuffer;
import io.metastore.server.internal.features.backup.continuous.FullSnapshot;
import io.metastore.server.internal.features.backup.continuous.InSync;
import io.metastore.server.internal.features.backup.continuous.Increment;
import io.metastore.server.internal.features.backup.continuous.Lineage;
import io.metastore.server.internal.features.backup.continuous.MemberDirectory;
import io.metastore.server.internal.features.backup.continuous.Position;
import io.metastore.server.internal.features.backup.continuous.PositionFile;
import io.metastore.server.internal.features.backup.store.Location;
import io.metastore.server.internal.features.backup.store.Marker;
import io.metastore.server.internal.features.backup.store.StoreUnavailableException;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The member's newest {@link Chain} from before a restart. Extending it saves a full snapshot and leaves no gap.
 *
 * <p>The member must first prove that it has applied the end of the chain. Its data directory could have been rolled
 * back, and then have other entries at the same indexes. Either proof is enough:
 *
 * <ul>
 *   <li>Its Raft log has the same sequence number at the index of the chain's end.
 *   <li>If the log cannot tell, {@code member/backup-position} holds the chain's end position. The member overwrites
 *       this file after each increment, so an earlier copy of the data directory does not match.
 * </ul>
 *
 * @param chain starts at the end of the last intact increment
 * @param extensible whether its files allow more increments
 */
record Resumption(OpenChain chain, boolean extensible) {
    private static final Logger LOG = LoggerFactory.getLogger(Resumption.class);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    /** Waits for Raft to replay up to the end of the chain. Returns the position there, or the nearest known one. */
    Position await(EntryBuffer buffer, SyncMonitor sync, CountDownLatch stopped) throws InterruptedException {
        long end = chain.start().index();
        buffer.beginReplay(end);
        while (true) {
            // A member whose data directory was rolled back catches up without reaching the end.
            boolean done = buffer.lastIndex() >= end
                    || stopped.getCount() == 0
                    || !sync.latest().period().equals(InSync.NEVER);
            if (buffer.hasEnded() && buffer.replayed().index() < end) {
                buffer.begin();
            }
            if (done) {
                return buffer.replayed();
            }
            var _ = stopped.await(POLL_NANOS, TimeUnit.NANOSECONDS);
        }
    }

    /** Whether the history that led to a position provably passes through the end of the chain. */
    boolean precedes(Position reached, AppliedLog log, PositionFile recorded) {
        Position end = chain.start();
        boolean atEnd = reached.index() == end.index();
        if (reached.index() < end.index()
                || reached.revision() < end.revision()
                || (atEnd && (reached.term() != end.term() || !reached.agreesWith(end)))) {
            return false;
        }
        long entryId = atEnd && reached.entryId() != 0 ? reached.entryId() : log.entryIdAt(end.index(), reached);
        // Without entry IDs, two histories can agree in index, term and revision.
        if (entryId != 0 && end.entryId() != 0) {
            return entryId == end.entryId();
        }
        return end.index() == 0 || recorded.holds(end);
    }

    /**
     * Reads only one increment, because entries queue up meanwhile. The snapshot thread verifies the chain later.
     *
     * @throws IOException if the storage is unavailable
     */
    static Optional<Resumption> find(MemberDirectory directory, long clusterId) throws IOException {
        directory.requireMounted();
        Optional<Resumption> found = Optional.empty();
        Iterator<Location> chains = directory.chains().reversed().iterator();
        for (boolean newest = true; found.isEmpty() && chains.hasNext(); newest = false) {
            found = reopen(chains.next(), clusterId, newest);
        }
        directory.requireMounted();
        return found;
    }

    private static Optional<Resumption> reopen(Location chain, long clusterId, boolean newest) throws IOException {
        chain.deleteIncomplete();
        List<Location> files = chain.list().files();
        long snapshotIndex = files.stream()
                .flatMap(each -> FullSnapshot.of(each).stream())
                .mapToLong(FullSnapshot::index)
                .max()
                .orElse(Long.MAX_VALUE);
        boolean intact = newest;
        Map<String, Long> origin = Map.of();
        try {
            origin =
                    Marker.read(chain.resolve(Chain.ORIGIN)).map(Marker::fields).orElse(origin);
        } catch (IOException failure) {
            warn(chain.resolve(Chain.ORIGIN), failure);
            intact = false;
        }
        Lineage lineage = Lineage.of(chain, origin);
        if (!lineage.recorded() && snapshotIndex == Long.MAX_VALUE) {
            return Optional.empty();
        }
        for (Location file : files.stream().filter(Increment::matches).toList().reversed()) {
            Increment last = new Increment(file);
            try {
                last.verify();
                OpenChain open = new OpenChain(chain, last.end(), lineage, origin.getOrDefault(Chain.SEEDS, 0L), last);
                // A snapshot after the last increment cannot be matched with this member's history.
                return last.clusterId() == clusterId
                        ? Optional.of(new Resumption(
                                open, intact && snapshotIndex <= last.end().index()))
                        : Optional.empty();
            } catch (IOException failure) {
                warn(file, failure);
                intact = false;
            }
        }
        return Optional.empty();
    }

    private static void warn(Location file, IOException failure) throws StoreUnavailableException {
        StoreUnavailableException.propagate(failure);
        LOG.warn("cannot resume the previous backup path={} error={}", file, failure.toString());
    }
}
