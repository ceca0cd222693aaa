package io.metastore.storage.mvcc.internal.record;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.StateExcerpt;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.Revision;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The {@code rev} family: every change in revision order. Records are never changed, only erased by compaction. */
public final class History {
    private static final int KEY_BYTES = 2 * Long.BYTES;

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final KvEngine engine;

    public History(KvEngine engine) {
        this.engine = engine;
    }

    public static byte[] key(long main, long sub) {
        byte[] key = new byte[KEY_BYTES];
        LONG.set(key, 0, main);
        LONG.set(key, Long.BYTES, sub);
        return key;
    }

    public static long main(byte[] key) {
        return (long) LONG.get(key, 0);
    }

    public static long sub(byte[] key) {
        return (long) LONG.get(key, Long.BYTES);
    }

    public static void erase(EngineBatch batch, long main, long sub) {
        batch.delete(Bucket.REV, key(main, sub));
    }

    /** Main revision of the newest record, 0 if there is none. */
    public long newest() {
        return firstMain(engine.reverseCursor(Bucket.REV, null, null));
    }

    /** Like {@link #newest}. The excerpt holds no other record. */
    public static long newestIn(StateExcerpt excerpt) {
        return firstMain(excerpt.rows().cursor(Bucket.REV, null, null));
    }

    private static long firstMain(Cursor cursor) {
        try (cursor) {
            return cursor.next() ? main(cursor.key()) : 0;
        }
    }

    /**
     * Returns the same version with its value loaded.
     */
    public KeyVersion fill(KeyVersion slim) {
        return decode(slim.key(), stored(slim));
    }

    /** The record of that version as it is stored. */
    public byte[] stored(KeyVersion slim) {
        byte[] stored =
                engine.get(Bucket.REV, key(slim.record().main(), slim.record().sub()));
        if (stored == null) {
            throw new HistoryGoneException(slim.record().revision());
        }
        return stored;
    }

    /** All records from one main revision to another, both inclusive. */
    public HistoryCursor walk(long fromMain, long fromSub, long toMain) {
        byte[] to = toMain == Long.MAX_VALUE ? null : key(Math.max(0, toMain + 1), 0);
        return new HistoryCursor(engine.cursor(Bucket.REV, key(fromMain, fromSub), to));
    }

    /** The records in {@code [from, to)}. */
    public HistoryCursor walk(Revision from, Revision to) {
        return new HistoryCursor(engine.cursor(Bucket.REV, key(from.main(), from.sub()), key(to.main(), to.sub())));
    }

    /** A version of {@code key} by its revision; null if compaction or a snapshot restore has removed it. */
    public @Nullable KeyVersion read(Key key, long main, long sub) {
        byte[] stored = engine.get(Bucket.REV, key(main, sub));
        KeyVersion version = stored == null ? null : decode(key, stored);
        return version != null && KeyValues.isOf(key, version.buffer(), version.offset()) ? version : null;
    }

    /** The stored records at the given revisions, with null for each erased one. */
    public List<byte @Nullable []> readAll(List<Revision> revisions, boolean fillCache) {
        List<byte[]> keys = new ArrayList<>(revisions.size());
        revisions.forEach(revision -> keys.add(key(revision.main(), revision.sub())));
        return engine.getAll(Bucket.REV, keys, fillCache);
    }

    private static KeyVersion decode(Key key, byte[] stored) {
        return CurrentRecord.decodeWhole(key, stored, 0, stored.length);
    }
}
