package io.metastore.server.standby;

import io.metastore.api.log.SourceRecord;
import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.storage.mvcc.MvccStore;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Turns the source's watch events into records. The watch starts at the last local revision, whose events must match the
 * local ones: a restored source keeps its cluster ID, and may have passed that revision again. Each instance runs once.
 */
final class EventCopier {
    /** etcd needs quadratic time to fragment a response, which is minutes for a large delete. A snapshot is faster. */
    private static final long STALL_POLLS = Duration.ofSeconds(10).dividedBy(Scope.POLL);

    private final MvccStore store;
    private final Source source;
    private final RecordWriter writer;
    private final Lag lag;
    private final LeaseSync leases;
    private final Runnable onConfirmed;
    private final long localRevision;

    /** The local records that the source has yet to repeat; null once the histories are known to match. */
    private @Nullable LocalHistory overlap;

    private boolean overlaps;
    private long revision;
    private long sub;

    /** @param onConfirmed runs once the source is known to continue the local history */
    EventCopier(MvccStore store, Source source, RecordWriter writer, Lag lag, LeaseSync leases, Runnable onConfirmed) {
        this.store = store;
        this.source = source;
        this.writer = writer;
        this.lag = lag;
        this.leases = leases;
        this.onConfirmed = onConfirmed;
        localRevision = store.currentRevision();
        revision = localRevision;
    }

    /** Copies events until the session fails. After a seed, the snapshot has already confirmed the history. */
    void run(boolean afterSeed) {
        if (source.isCompacted(localRevision)) {
            // Even if the next revision is available: up to 3.5.15, etcd drops the deletions at its compact revision.
            throw needsSnapshot("the source has compacted past revision " + localRevision);
        }
        overlaps = !afterSeed && localRevision > 1;
        try (SourceWatch watch = new SourceWatch(source, overlaps ? localRevision : localRevision + 1)) {
            if (overlaps) {
                overlap = new LocalHistory(store, localRevision);
            } else {
                onConfirmed.run();
            }
            copyFrom(watch);
        } finally {
            if (overlap != null) {
                overlap.close();
            }
        }
    }

    private void copyFrom(SourceWatch watch) {
        long silentPolls = 0;
        boolean inFragment = false;
        while (true) {
            WatchResponse response = watch.poll();
            if (response != null && response.getEventsCount() > 0) {
                silentPolls = 0;
                inFragment = response.getFragment();
                response.getEventsList().forEach(this::copy);
                if (!inFragment) {
                    confirm();
                    writer.endRevision();
                }
            } else if ((inFragment || overlap != null || lag.sourceRevision() > revision) && !source.isHashing()) {
                onSilence(++silentPolls);
            }
            if (watch.isDrained()) {
                writer.flush();
            }
        }
    }

    private void onSilence(long polls) {
        if (overlap != null && polls == STALL_POLLS / 10 && source.isCompacted(localRevision - 1)) {
            confirm(); // the compact revision may have no events left
        } else if (polls >= STALL_POLLS) {
            source.current(); // an unreachable member is no reason for a snapshot
            throw needsSnapshot("the source's watch has stalled at revision " + revision);
        }
    }

    private void copy(Event event) {
        KeyValue change = event.getKv();
        boolean deleted = event.getType() == Event.EventType.DELETE;
        if (change.getModRevision() == localRevision && revision == localRevision) {
            requireLocal(change, deleted);
            return;
        }
        if (change.getModRevision() != revision) {
            if (change.getModRevision() != revision + 1) {
                throw needsSnapshot(
                        "the source's watch went from revision " + revision + " to " + change.getModRevision());
            }
            if (revision == localRevision
                    && !overlaps
                    && source.isCompacted(revision)
                    && !source.isCompacted(revision + 1)) {
                throw needsSnapshot("the source compacted to revision " + (revision + 1) + " while the watch started");
            }
            confirm();
            writer.endRevision();
            revision++;
            sub = 0;
        }
        writer.add(
                deleted
                        ? RecordWriter.delete(revision, sub, change.getKey(), 0)
                        : RecordWriter.put(revision, sub, change));
        sub++;
        leases.onEvent(change.getLease());
    }

    /** Skips local records that the source's compaction may have removed. */
    private void requireLocal(KeyValue change, boolean deleted) {
        if (overlap == null || (deleted && localRevision <= store.compactedRevision())) {
            return;
        }
        KeyValue expected =
                deleted ? KeyValue.newBuilder().setKey(change.getKey()).build() : change;
        SourceRecord local;
        do {
            local = overlap.nextUpTo(localRevision, Long.MAX_VALUE);
            if (local == null) {
                throw StandbyException.diverged("it has other changes at revision " + localRevision);
            }
        } while (!local.getKv().equals(expected));
    }

    private void confirm() {
        if (overlap != null) {
            overlap.close();
            overlap = null;
            onConfirmed.run();
        }
    }

    private static StandbyException needsSnapshot(String reason) {
        return new StandbyException(StandbyException.Kind.NEEDS_SNAPSHOT, reason);
    }
}
