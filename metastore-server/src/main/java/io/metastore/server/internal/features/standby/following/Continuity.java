package io.metastore.server.internal.features.standby.following;

import com.google.protobuf.ByteString;
import io.metastore.api.log.SourceRecord;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.internal.features.standby.source.Scope;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.features.standby.source.StandbyException;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.backup.EtcdSnapshotReader;
import io.metastore.storage.mvcc.CompactionMarks;
import io.metastore.storage.mvcc.Head;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.mvcc.ResponseBody;
import io.metastore.storage.mvcc.Revision;
import io.metastore.storage.mvcc.RevisionBump;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks that the source continues the standby's history, before anything is copied from it. A restored or recreated
 * source can have the same cluster ID, and may have passed the standby's revision again. A contradiction throws
 * {@link StandbyException.Kind#DIVERGED}.
 */
public final class Continuity {
    private static final int COMPARED_REVISIONS = 8;

    private final StateMachine state;
    private final MvccStore store;
    private final long localRevision;

    public Continuity(StateMachine state) {
        this.state = state;
        store = state.store();
        localRevision = store.currentRevision();
    }

    /** Compares one change of each of the last revisions. Returns false if a compaction hides the very last one. */
    boolean confirm(Source source) {
        for (long revision = localRevision; revision > Math.max(1, localRevision - COMPARED_REVISIONS); revision--) {
            if (!compareChange(source, revision)) {
                return revision < localRevision;
            }
        }
        return true;
    }

    private boolean compareChange(Source source, long revision) {
        SourceRecord change;
        try (LocalHistory local = new LocalHistory(store, revision)) {
            change = local.nextUpTo(revision, Long.MAX_VALUE);
        }
        return change != null
                && compareKey(source, change.getKv().getKey(), revision)
                && (!change.getDeleted() || compareKey(source, change.getKv().getKey(), revision - 1));
    }

    private boolean compareKey(Source source, ByteString key, long revision) {
        if (revision < store.compactedRevision()) {
            return false;
        }
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(key)
                .setRevision(revision)
                .setSerializable(true)
                .setKeysOnly(revision < localRevision)
                .build();
        ResponseBody ours = store.range(RangeQuery.fromRequest(request)).body();
        Optional<List<KeyValue>> theirs = Pages.read(source, request, ours);
        if (theirs.isPresent() && !withoutLeases(theirs.get()).equals(withoutLeases(Pages.decode(ours)))) {
            throw StandbyException.diverged("it has other changes at revision " + revision);
        }
        return theirs.isPresent();
    }

    /** Only some etcd releases report leases in a read of keys alone. */
    private static List<KeyValue> withoutLeases(List<KeyValue> versions) {
        return versions.stream()
                .map(version -> version.toBuilder().clearLease().build())
                .toList();
    }

    /** Compares all history that both sides have, and checks that each later change can follow from the local keys. */
    public void require(EtcdSnapshotReader snapshot, Scope scope) throws IOException {
        requireAuth(state.auth().state(), snapshot.auth());
        if (snapshot.gaps().contains(localRevision)) {
            throw StandbyException.diverged("it was restored or forced, and has lost revision " + localRevision);
        }
        CompactionMarks marks = snapshot.compaction();
        long knownBump = store.readRows(RevisionBump::read);
        Consumer<SourceRecord> missing = ours -> requireCompacted(ours, marks);
        try (LocalHistory local = new LocalHistory(store, 0)) {
            snapshot.history((at, tombstone, keyValue) -> {
                scope.check();
                if (keyValue.length == 0) {
                    if (at.main() > knownBump) {
                        throw StandbyException.diverged("it was restored with a bump to revision " + at.main());
                    }
                    return;
                }
                SourceRecord theirs = RecordWriter.ofSnapshot(at, tombstone, keyValue);
                if (at.main() > localRevision
                        ? !canFollow(theirs.getKv())
                        : !matches(theirs, local.seek(at, missing), marks)) {
                    throw StandbyException.diverged(
                            "its snapshot contradicts the standby's data at revision " + at.main());
                }
            });
            local.seek(new Revision(localRevision, Long.MAX_VALUE), missing);
        }
    }

    /** Every auth change raises the auth revision, except for enabling auth. */
    static void requireAuth(AuthState ours, EtcdSnapshotReader.Auth theirs) {
        boolean disabled = ours.enabled() && !theirs.enabled();
        boolean differs = disabled
                || !ours.users().equals(theirs.users())
                || !ours.roles().equals(theirs.roles());
        // Without a root user, the standby has enabled auth by itself.
        if ((differs && theirs.revision() < ours.revision())
                || (disabled && theirs.revision() == ours.revision() && !ours.lacksAdministrator())) {
            throw StandbyException.diverged("its auth state is older than the standby's");
        }
    }

    private void requireCompacted(SourceRecord ours, CompactionMarks marks) {
        if (ours.getRevision() > Math.max(marks.scheduled(), store.compactedRevision())
                || (marks.scheduled() <= localRevision && LocalHistory.isLive(store, ours))) {
            throw StandbyException.diverged("its snapshot lacks a change of revision " + ours.getRevision());
        }
    }

    private boolean matches(SourceRecord theirs, @Nullable SourceRecord ours, CompactionMarks marks) {
        // An unfinished compaction on the source can still have records that are erased here.
        if (theirs.getRevision() <= store.compactedRevision()
                && (theirs.getDeleted() || marks.finished() < store.compactedRevision())) {
            return true;
        }
        if (theirs.getDeleted()) {
            return ours != null
                    && ours.getDeleted()
                    && ours.getKv().getKey().equals(theirs.getKv().getKey());
        }
        return theirs.equals(ours) && (marks.finished() < localRevision || LocalHistory.isLive(store, theirs));
    }

    /** A key that was created up to the local revision must be live here, and gains at most one version per revision. */
    private boolean canFollow(KeyValue later) {
        if (later.getVersion() == 0 || later.getCreateRevision() > localRevision) {
            return true;
        }
        return store.read(view -> {
            Head head = view.metadata(Key.of(later.getKey()));
            return head != null
                    && head.createRevision() == later.getCreateRevision()
                    && head.version() < later.getVersion()
                    && later.getVersion() - head.version() <= later.getModRevision() - localRevision;
        });
    }
}
