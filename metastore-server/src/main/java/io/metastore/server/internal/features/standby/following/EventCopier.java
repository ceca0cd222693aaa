package io.metastore.server.internal.features.standby.following;

import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.KeyValue;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.features.standby.source.StandbyException;
import java.io.IOException;

/** Turns the source's watch events after the local revision into records. Each instance runs once. */
final class EventCopier {
    private final Source source;
    private final SourceWatch watch;
    private final RecordWriter writer;
    private final LeaseSync leases;
    private final long localRevision;
    private long revision;
    private long sub;

    EventCopier(long localRevision, Source source, SourceWatch watch, RecordWriter writer, LeaseSync leases) {
        this.localRevision = localRevision;
        this.source = source;
        this.watch = watch;
        this.writer = writer;
        this.leases = leases;
        revision = localRevision;
    }

    /** Copies events until the session fails. */
    void run() throws IOException {
        while (true) {
            byte[] response = watch.poll();
            if (response != null && !EventBatch.read(response, this::copy).getFragment()) {
                writer.endRevision();
            }
            if (watch.isDrained()) {
                writer.flush();
            }
        }
    }

    private void copy(Event event) {
        KeyValue change = event.getKv();
        if (change.getModRevision() <= localRevision) {
            return; // the watch started before the snapshot
        }
        if (change.getModRevision() != revision) {
            begin(change.getModRevision());
        }
        writer.add(
                event.getType() == Event.EventType.DELETE
                        ? RecordWriter.delete(revision, sub, change.getKey(), 0)
                        : RecordWriter.put(revision, sub, change));
        sub++;
        leases.onEvent(change.getLease());
    }

    private void begin(long next) {
        if (next != revision + 1) {
            throw StandbyException.needsSnapshot("the source's watch went from revision " + revision + " to " + next);
        }
        // Up to 3.5.15, etcd drops the deletions at its compact revision.
        if (revision == localRevision
                && next <= watch.createdRevision()
                && source.isCompacted(revision)
                && !source.isCompacted(next)) {
            throw StandbyException.needsSnapshot(
                    "the source compacted to revision " + next + " while the watch started");
        }
        writer.endRevision();
        revision = next;
        sub = 0;
    }
}
