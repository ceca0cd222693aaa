package io.metastore.server.internal.features.standby.following;

import io.metastore.api.log.FinishSeed;
import io.metastore.api.log.SourceRecord;
import io.metastore.api.log.StandbyState;
import io.metastore.api.rpc.KeyValue;
import io.metastore.server.internal.features.backup.Progress;
import io.metastore.server.internal.features.standby.source.Scope;
import io.metastore.storage.backup.EtcdSnapshotReader;
import io.metastore.storage.mvcc.CompactionMarks;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.Revision;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Seeds a standby: brings its keys up to a snapshot of the source cluster, by appending the records after the local
 * revision. Each instance runs once.
 *
 * <p>The source's compaction leaves gaps in those records. Bridge records just below its compact revision make up for
 * them: a deletion for each local key that vanished, and a put for each tombstone that lost its predecessor. The seed's own
 * compaction hides and erases the bridge.
 *
 * <p>A first seed is applied as it arrives and can resume, because the standby serves nothing yet. A later one is atomic.
 *
 * <p>For example, the standby is at revision 10, and the source is compacted to 50, so the bridge is revision 49:
 *
 * <pre>{@code
 * at the source             in its snapshot   bridge
 * put x@8, delete x@20      nothing           delete x
 * put y@30, delete y@50     delete y@50       put y
 * put z@40                  put z@40          none
 * }</pre>
 */
public final class Seed {
    private final MvccStore store;
    private final EtcdSnapshotReader snapshot;
    private final CompactionMarks marks;
    private final Scope scope;
    private final long localRevision;
    private final long bridgeRevision;
    private final boolean first;
    private final boolean hasGap;
    /** The revisions that the source has skipped, unless they are compacted or known here. */
    private final long[] skipped;

    private final RecordWriter writer;

    private boolean bridged;
    private long bumpRevision;
    private long lastRevision;
    private long nextSub;
    private long copiedBytes;

    public Seed(StateMachine state, EtcdSnapshotReader snapshot, RecordWriter writer, Scope scope) throws IOException {
        this.store = state.store();
        this.snapshot = snapshot;
        this.writer = writer;
        this.scope = scope;
        marks = snapshot.compaction();
        localRevision = store.currentRevision();
        bridgeRevision = Math.max(marks.scheduled() - 1, localRevision + 1);
        first = state.standby().getSeeds() == 0;
        hasGap = marks.scheduled() > localRevision;
        skipped = snapshot.gaps()
                .beyond(Math.max(marks.scheduled(), store.gaps().end()))
                .bounds();
    }

    /** Whether the seed replaces a complete copy, instead of only appending to its history. */
    boolean replacesData() {
        return hasGap && !first;
    }

    /** Proposes the records. The last ones may still be in flight on return. */
    public void copyRecords() throws IOException {
        Progress progress = Progress.inLog();
        progress.begin("seeding standby", snapshot.totalBytes());
        snapshot.history((at, tombstone, keyValue) -> {
            scope.check();
            copiedBytes += keyValue.length;
            progress.at(copiedBytes);
            if (at.main() > bridgeRevision) {
                bridge();
            }
            if (keyValue.length == 0) {
                bumpRevision = at.main();
            } else if (at.main() > localRevision) {
                write(RecordWriter.ofSnapshot(at, tombstone, keyValue));
            }
        });
        bridge();
        if (first || isAtomic()) {
            writer.endSeed(FinishSeed.newBuilder()
                    .setCompactRevision(marks.scheduled())
                    .setBumpRevision(bumpRevision)
                    .addAllRevisionGaps(Arrays.stream(skipped).boxed().toList()));
        } else {
            writer.endRevision();
            writer.flush();
        }
    }

    private boolean isAtomic() {
        return !first && (hasGap || skipped.length > 0);
    }

    private void bridge() throws IOException {
        if (bridged || !hasGap) {
            return;
        }
        bridged = true;
        Progress progress = Progress.inLog();
        progress.begin("finding deleted keys", snapshot.totalBytes());
        AtomicLong readBytes = new AtomicLong();
        try (LocalHistory local = new LocalHistory(store, 0)) {
            snapshot.history((at, tombstone, keyValue) -> {
                scope.check();
                progress.at(readBytes.addAndGet(keyValue.length));
                if (at.main() <= localRevision) {
                    local.seek(at, this::deleteIfLive);
                } else if (tombstone && at.main() == marks.scheduled() && at.main() > bridgeRevision) {
                    KeyValue predecessor = KeyValue.parseFrom(keyValue).toBuilder()
                            .setCreateRevision(bridgeRevision)
                            .setVersion(1)
                            .build();
                    write(RecordWriter.put(bridgeRevision, nextBridgeSub(), predecessor));
                }
            });
            local.seek(new Revision(localRevision, Long.MAX_VALUE), this::deleteIfLive);
        }
    }

    /** The deletion is conditional, because an earlier record of the seed may supersede this version. */
    private void deleteIfLive(SourceRecord vanished) {
        if (LocalHistory.isLive(store, vanished)) {
            write(RecordWriter.delete(
                    bridgeRevision, nextBridgeSub(), vanished.getKv().getKey(), vanished.getRevision()));
        }
    }

    private long nextBridgeSub() {
        return lastRevision == bridgeRevision ? nextSub : 0;
    }

    private void write(SourceRecord record) {
        if (record.getRevision() != lastRevision && !isAtomic()) {
            writer.endRevision();
        }
        writer.add(record);
        lastRevision = record.getRevision();
        nextSub = record.getSub() + 1;
    }

    /** Whether this is a standby that has not finished its first copy of the source's data. */
    public static boolean isIncomplete(StateMachine state) {
        StandbyState now = state.standby();
        return now.getActive() && now.getSeeds() == 0;
    }
}
