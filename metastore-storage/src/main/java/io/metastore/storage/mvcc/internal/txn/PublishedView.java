package io.metastore.storage.mvcc.internal.txn;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.internal.index.FirstChanges;
import io.metastore.storage.mvcc.internal.index.VersionIndex;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The published key space at one revision. The records that it finds may be newer than that revision, never older, and
 * newer ones are resolved through the {@link VersionIndex}. The view takes no engine snapshot, so the caller must check
 * afterwards that no compaction has passed the revision.
 */
public final class PublishedView implements VersionSource {
    /** Visiting a key costs about as much as loading this many bytes. */
    private static final int KEY_BYTES = 512;

    private final ReadTxn txn;

    private final long revision;

    public PublishedView(ReadTxn txn, long revision) {
        this.txn = txn;
        this.revision = revision;
    }

    /** The view at a revision that a client requested; see {@link ReadTxn#requireReadable}. */
    public static PublishedView at(ReadTxn txn, long revision) {
        txn.requireReadable(revision);
        return new PublishedView(txn, revision);
    }

    @Override
    public @Nullable KeyVersion metadata(Key key) {
        KeyVersion newest = txn.keys().newestIfHot(key);
        return resolve(newest == null ? txn.keys().newestMetadata(key) : newest);
    }

    @Override
    public @Nullable KeyVersion withValue(Key key) {
        if (revision < txn.revision()) {
            return VersionSource.super.withValue(key);
        }
        KeyVersion version = resolve(txn.keys().newest(key));
        txn.charge(version == null ? 0 : version.keyValueLength());
        return version == null || version.isFull()
                ? version
                : version.withRecord(txn.values().read(version.record().revision()));
    }

    private @Nullable KeyVersion resolve(@Nullable KeyVersion newest) {
        return newest == null ? null : txn.versions().aliveAt(newest, revision);
    }

    @Override
    public Versions versions(KeyRange range, boolean reverse) {
        return resolveAll(range, new IndexCursor(txn, range, reverse, revision, true));
    }

    /** Like {@link #versions} in key order, for a stream that reads about {@code keys} values once. */
    public Versions stream(KeyRange range, long keys) {
        return resolveAll(range, new IndexCursor(txn, range, false, revision, true).streaming(keys));
    }

    /** Like {@link #versions} in key order, for keys that will not be read again. */
    Versions onePass(KeyRange range) {
        return resolveAll(range, new IndexCursor(txn, range, false, revision, true).onePass());
    }

    private Versions resolveAll(KeyRange range, IndexCursor cursor) {
        FirstChanges ahead = new FirstChanges(range, revision);
        return () -> {
            for (KeyVersion newest = cursor.next(); newest != null; newest = cursor.next()) {
                txn.abortIfRestorePending();
                txn.charge(KEY_BYTES);
                KeyVersion version = txn.versions().aliveAt(newest, revision, ahead);
                if (version != null) {
                    return version;
                }
            }
            return null;
        };
    }

    @Override
    public long count(KeyRange range) {
        if (range.isSingleKey()) {
            return metadata(range.start()) == null ? 0 : 1;
        }
        return txn.counts().count(range, revision, true, this::scanCount);
    }

    @Override
    public long countPaged(KeyRange range, boolean reverse, Key last, long passed) {
        long count = txn.pageCounts().count(revision, reverse, range, this::count);
        if (txn.isValid()) {
            // The rest includes the last key, because some clients start their next page with it.
            KeyRange rest = reverse ? new KeyRange(range.start(), last.successor()) : new KeyRange(last, range.end());
            txn.pageCounts().remember(revision, reverse, rest, count - passed);
        }
        return count;
    }

    @Override
    public KeyVersion slim(KeyVersion version) {
        return version.slim(txn.history());
    }

    @Override
    public void fill(List<KeyVersion> versions) {
        txn.abortIfRestorePending();
        versions.forEach(version -> txn.charge(version.keyValueLength()));
        txn.values().fill(versions, true);
    }

    private long scanCount(KeyRange range) {
        long count = 0;
        FirstChanges ahead = new FirstChanges(range, revision);
        IndexCursor cursor = new IndexCursor(txn, range, false, revision, true);
        while (cursor.nextPage()) {
            txn.abortIfRestorePending();
            txn.charge((long) KEY_BYTES * cursor.page().size());
            if (cursor.pageChanged()) {
                for (KeyVersion newest : cursor.page()) {
                    count += txn.versions().isAliveAt(newest, revision, ahead) ? 1 : 0;
                }
            } else {
                count += cursor.page().size();
            }
        }
        return count;
    }
}
