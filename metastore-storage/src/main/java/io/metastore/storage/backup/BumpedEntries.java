package io.metastore.storage.backup;

import io.metastore.storage.bolt.BoltEntries;
import io.metastore.storage.mvcc.RevisionBump;
import java.util.Arrays;

/** Inserts the empty record of a {@link RevisionBump} into the history. */
final class BumpedEntries implements BoltEntries {
    /** The record's key and bbolt's element header. */
    static final int RECORD_BYTES = 17 + 16;

    private final BoltEntries history;
    private final byte[] bumpKey;
    private boolean inserted;
    private boolean atBump;
    private boolean historyHasEntry;

    BumpedEntries(BoltEntries history, long revision) {
        this.history = history;
        this.bumpKey = RevisionBump.revisionKey(revision);
    }

    @Override
    public boolean next() {
        if (!atBump) {
            historyHasEntry = history.next();
        }
        atBump = !inserted && (!historyHasEntry || Arrays.compareUnsigned(history.key(), bumpKey) > 0);
        inserted |= atBump;
        return atBump || historyHasEntry;
    }

    @Override
    public byte[] key() {
        return atBump ? bumpKey : history.key();
    }

    @Override
    public byte[] value() {
        return atBump ? new byte[0] : history.value();
    }

    @Override
    public int valueStart() {
        return atBump ? 0 : history.valueStart();
    }

    @Override
    public int valueLength() {
        return atBump ? 0 : history.valueLength();
    }

    @Override
    public void pause() {
        history.pause();
    }

    @Override
    public void close() {
        history.close();
    }
}
