package io.metastore.storage.mvcc;

import io.metastore.storage.mvcc.internal.record.KeyValues;

/**
 * One key change, as stored in history and sent to watchers.
 * <p>{@code keyValue} is the marshaled {@code mvccpb.KeyValue}, with only the key for a tombstone.
 * It is shared and must not be modified. {@code supersedes} is the key's previous record, or {@link
 * Revision#NONE} if none is known.
 */
@SuppressWarnings("ArrayRecordComponent") // equals may compare keyValue by identity
public record Change(Revision revision, boolean tombstone, Key key, byte[] keyValue, Revision supersedes) {

    /**
     * Whether this put created the key.
     */
    public boolean isCreation() {
        return !tombstone && KeyValues.createRevision(keyValue) == revision.main();
    }
}
