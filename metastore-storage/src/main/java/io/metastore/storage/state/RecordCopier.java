package io.metastore.storage.state;

import io.metastore.api.log.SourceRecord;
import io.metastore.api.log.SourceRecords;
import io.metastore.api.rpc.KeyValue;
import io.metastore.storage.internal.StandbyRows;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.lease.Lessor;
import io.metastore.storage.mvcc.Head;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.Revision;
import io.metastore.storage.mvcc.WriteTxn;
import org.jspecify.annotations.Nullable;

/** Applies one command's key changes from a standby's source cluster, and keeps lease attachments up to date. */
final class RecordCopier {
    private final WriteTxn keys;
    private final Lessor leases;
    private final boolean seeding;
    private long mismatchRevision;

    /** @param seeding whether the history may have gaps; otherwise each record must follow from the key's last version */
    RecordCopier(WriteTxn keys, Lessor leases, boolean seeding) {
        this.keys = keys;
        this.leases = leases;
        this.seeding = seeding;
    }

    /** The first revision that did not follow from the local state, or 0. No revision is started after that. */
    long mismatchRevision() {
        return mismatchRevision;
    }

    void copyAll(SourceRecords part) {
        part.getRecordsList().forEach(this::copy);
    }

    private void copy(SourceRecord record) {
        Revision at = new Revision(record.getRevision(), record.getSub());
        KeyValue change = record.getKv();
        Key key = Key.of(change.getKey());
        Head before = keys.head(key);
        boolean ahead = keys.isAhead(at);
        if (mismatchRevision == 0 && !(ahead && (seeding || follows(record, before)))) {
            mismatchRevision = Math.max(1, at.main());
        }
        if (!ahead
                || (mismatchRevision != 0 && at.main() > keys.revision())
                || (record.getDeleted() && !deletes(change, before))) {
            return;
        }
        keys.copy(at, record.getDeleted(), change);
        if (before != null && before.lease() != Lease.NONE && before.lease() != change.getLease()) {
            leases.detach(keys.batch(), before.lease(), key);
        }
        if (change.getLease() != Lease.NONE) {
            attach(change.getLease(), key);
        }
    }

    private boolean follows(SourceRecord record, @Nullable Head before) {
        KeyValue change = record.getKv();
        if (record.getRevision() > keys.revision() + 1) {
            return false;
        }
        if (before == null) {
            return !record.getDeleted()
                    && change.getVersion() == 1
                    && change.getCreateRevision() == record.getRevision();
        }
        return record.getDeleted()
                || (change.getVersion() == before.version() + 1
                        && change.getCreateRevision() == before.createRevision());
    }

    private static boolean deletes(KeyValue deletion, @Nullable Head before) {
        return before != null && (deletion.getModRevision() == 0 || deletion.getModRevision() == before.modRevision());
    }

    private void attach(long lease, Key key) {
        if (!leases.existsNow(lease)) {
            if (seeding) {
                // When a snapshot is copied, its leases precede its keys, so this lease has been revoked.
                return;
            }
            // Without a lease, the key would never expire after a forced promotion or a restore.
            long ttl = StandbyRows.PROVISIONAL_TTL_SECONDS;
            leases.grant(keys.batch(), new Lease(lease, ttl, ttl));
        }
        leases.attach(keys.batch(), lease, key);
    }
}
