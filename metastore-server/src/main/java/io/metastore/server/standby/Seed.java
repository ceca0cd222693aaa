package io.metastore.server.standby;

import io.metastore.api.log.FinishSeed;
import io.metastore.api.log.SourceRecord;
import io.metastore.api.rpc.KeyValue;
import io.metastore.storage.backup.EtcdSnapshotReader;
import io.metastore.storage.mvcc.CompactionMarks;
import io.metastore.storage.mvcc.Head;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.Revision;
import io.metastore.storage.mvcc.RevisionBump;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Seeds a standby: brings its keys up to a snapshot of the source cluster, by appending the records after the local
 * revision. Each instance runs once.
 *
 * <p>The source's compaction leaves gaps in those records. Bridge records just below its compact revision make up for
 * them: a deletion for each local key that vanished, and a put for each tombstone that lost its predecessor. The seed's own
 * compaction hides and erases the bridge.
 *
 * <p>A first seed is applied as it arrives and can resume, because the standby serves nothing yet. A later one is atomic.
 */
final class Seed {
    private final MvccStore store;
    private final EtcdSnapshotReader snapshot;
    private final CompactionMarks marks;
    private final Scope scope;
    private final long localRevision;
    private final long bridgeRevision;
    private final boolean first;
    private final boolean hasGap;
    private final RecordWriter writer;

    private boolean bridged;
    private long bumpRevision;
    private long lastRevision;
    private long nextSub;

    Seed(StateMachine state, EtcdSnapshotReader snapshot, RecordWriter writer, Scope scope) throws IOException {
        this.store = state.store();
        this.snapshot = snapshot;
        this.writer = writer;
        this.scope = scope;
        marks = snapshot.compaction();
        localRevision = store.currentRevision();
        bridgeRevision = Math.max(marks.scheduled() - 1, localRevision + 1);
        first = state.standby().getSeeds() == 0;
        hasGap = marks.scheduled() > localRevision;
    }

    /** Throws if the snapshot contradicts the local history. Call it before copying anything from the snapshot. */
    void requireSameHistory() throws IOException {
        if (first) {
            // The initial copy is still incomplete. A hash comparison verifies it later.
            return;
        }
        // An unfinished compaction on the source can still have records that are erased here.
        long erased = marks.finished() >= store.compactedRevision() ? 0 : store.compactedRevision();
        long knownBump = store.readRows(RevisionBump::read);
        try (LocalHistory local = new LocalHistory(store, 0)) {
            snapshot.history((at, tombstone, keyValue) -> {
                scope.check();
                if (keyValue.length == 0) {
                    if (at.main() > knownBump) {
                        throw StandbyException.diverged("it was restored with a bump to revision " + at.main());
                    }
                } else if (!tombstone && at.main() > erased && at.main() <= localRevision) {
                    SourceRecord theirs = recordOf(at, false, keyValue);
                    if (!theirs.equals(seek(local, at, skipped -> {}))
                            || (marks.finished() >= localRevision && !isLive(theirs))) {
                        throw StandbyException.diverged("its snapshot differs at revision " + at.main());
                    }
                }
            });
        }
    }

    /** Proposes the records. The last ones may still be in flight on return. */
    void copyRecords() throws IOException {
        snapshot.history((at, tombstone, keyValue) -> {
            scope.check();
            if (at.main() > bridgeRevision) {
                bridge();
            }
            if (keyValue.length == 0) {
                bumpRevision = at.main();
            } else if (at.main() > localRevision) {
                write(recordOf(at, tombstone, keyValue));
            }
        });
        bridge();
        if (first || hasGap) {
            writer.endSeed(FinishSeed.newBuilder()
                    .setCompactRevision(marks.scheduled())
                    .setBumpRevision(bumpRevision));
        } else {
            writer.endRevision();
            writer.flush();
        }
    }

    private void bridge() throws IOException {
        if (bridged || !hasGap) {
            return;
        }
        bridged = true;
        try (LocalHistory local = new LocalHistory(store, 0)) {
            snapshot.history((at, tombstone, keyValue) -> {
                scope.check();
                if (at.main() <= localRevision) {
                    seek(local, at, this::deleteIfLive);
                } else if (tombstone && at.main() == marks.scheduled() && at.main() > bridgeRevision) {
                    KeyValue predecessor = KeyValue.parseFrom(keyValue).toBuilder()
                            .setCreateRevision(bridgeRevision)
                            .setVersion(1)
                            .build();
                    write(RecordWriter.put(bridgeRevision, nextBridgeSub(), predecessor));
                }
            });
            seek(local, new Revision(localRevision, Long.MAX_VALUE), this::deleteIfLive);
        }
    }

    /** The deletion is conditional, because an earlier record of the seed may supersede this version. */
    private void deleteIfLive(SourceRecord vanished) {
        if (isLive(vanished)) {
            write(RecordWriter.delete(
                    bridgeRevision, nextBridgeSub(), vanished.getKv().getKey(), vanished.getRevision()));
        }
    }

    private boolean isLive(SourceRecord record) {
        return !record.getDeleted()
                && store.read(view -> {
                    Head head = view.head(Key.of(record.getKv().getKey()));
                    return head != null
                            && head.modRevision() == record.getRevision()
                            && head.version() == record.getKv().getVersion();
                });
    }

    private long nextBridgeSub() {
        return lastRevision == bridgeRevision ? nextSub : 0;
    }

    private void write(SourceRecord record) {
        if (record.getRevision() != lastRevision && (first || !hasGap)) {
            writer.endRevision();
        }
        writer.add(record);
        lastRevision = record.getRevision();
        nextSub = record.getSub() + 1;
    }

    /** Advances to a position, and returns the record there, if any. */
    private static @Nullable SourceRecord seek(LocalHistory local, Revision at, Consumer<SourceRecord> skipped) {
        while (true) {
            SourceRecord record = local.nextUpTo(at.main(), at.sub());
            if (record == null || (record.getRevision() == at.main() && record.getSub() == at.sub())) {
                return record;
            }
            skipped.accept(record);
        }
    }

    private static SourceRecord recordOf(Revision at, boolean tombstone, byte[] keyValue) throws IOException {
        KeyValue change = KeyValue.parseFrom(keyValue);
        if (change.getKey().isEmpty()
                || (!tombstone && (change.getModRevision() != at.main() || change.getVersion() < 1))) {
            throw new IOException("the source's snapshot has a corrupt record at revision " + at.main());
        }
        return tombstone
                ? RecordWriter.delete(at.main(), at.sub(), change.getKey(), 0)
                : RecordWriter.put(at.main(), at.sub(), change);
    }
}
