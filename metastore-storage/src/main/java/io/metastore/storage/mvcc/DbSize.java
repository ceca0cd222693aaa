package io.metastore.storage.mvcc;

import io.metastore.storage.mvcc.internal.record.SizeAccount;

/** The database size that quotas apply to. Thread-safe. */
public final class DbSize {
    private final SizeAccount account;

    DbSize(SizeAccount account) {
        this.account = account;
    }

    /** The peak of {@link #inUse} since the last defragmentation. */
    public long allocated() {
        return account.allocated();
    }

    /** Grows with writes and falls with compaction. */
    public long inUse() {
        return account.inUse();
    }
}
