package io.metastore.storage.mvcc;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.KvEngine;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The {@code rev} family: every change in revision order. Records are never changed, only erased by compaction. */
final class History {
    private static final int KEY_BYTES = 2 * Long.BYTES;
    /** Versions of a key that are followed back before it is looked for from the other end. */
    private static final int MANY_STEPS = 32;
    /** To look up a record takes some times longer than to walk over one. */
    private static final int RECORDS_PER_STEP = 4;

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private final KvEngine engine;

    History(KvEngine engine) {
        this.engine = engine;
    }

    static byte[] key(long main, long sub) {
        byte[] key = new byte[KEY_BYTES];
        LONG.set(key, 0, main);
        LONG.set(key, Long.BYTES, sub);
        return key;
    }

    static long main(byte[] key) {
        return (long) LONG.get(key, 0);
    }

    static long sub(byte[] key) {
        return (long) LONG.get(key, Long.BYTES);
    }

    static void erase(EngineBatch batch, long main, long sub) {
        batch.delete(Bucket.REV, key(main, sub));
    }

    /** Main revision of the newest record, 0 if there is none. */
    long newest() {
        try (Cursor cursor = engine.reverseCursor(Bucket.REV, null, null)) {
            return cursor.next() ? main(cursor.key()) : 0;
        }
    }

    /**
     * The version of the key alive at {@code revision}, found by going back from {@code newest}. A record that is missing
     * is erased, which it cannot be as long as the compact mark has not passed {@code revision}: the caller checks that
     * afterwards.
     */
    @Nullable
    Head aliveAt(Head newest, long revision) {
        if (newest.modRevision() <= revision) {
            return newest.isTombstone() ? null : newest;
        }
        RecordHeader next = firstAfter(revision, newest.record(), newest::key);
        return next == null || isBirth(next) ? null : read(newest.key(), next.supersededMain(), next.supersededSub());
    }

    /**
     * As {@link #aliveAt}, for those who only want to know whether there is one.
     *
     * @param key of {@code newest}; asked for only if there are many versions since
     */
    boolean isAliveAt(RecordHeader newest, Supplier<Key> key, long revision) {
        if (newest.main() <= revision) {
            return !newest.tombstone();
        }
        RecordHeader next = firstAfter(revision, newest, key);
        return next != null && !isBirth(next);
    }

    /** Whether there was no live version before a change. */
    private static boolean isBirth(RecordHeader change) {
        return !change.supersedes() || change.kind() == RecordHeader.Kind.CREATION;
    }

    /**
     * The first change of a key after a revision, found by going back from a later one; null if what lies between is erased. Where
     * there are many, because the key is changed all the time, the first is not far from the revision: so it is looked for from
     * there too, by turns, each time twice as far.
     */
    private @Nullable RecordHeader firstAfter(long revision, RecordHeader later, Supplier<Key> key) {
        RecordHeader change = later;
        KeySearch search = null;
        for (int steps = 1; change.supersededMain() > revision; steps++) {
            if (steps >= MANY_STEPS && Integer.bitCount(steps) == 1) {
                search = search == null ? new KeySearch(this, key.get(), revision + 1) : search;
                RecordHeader first = search.next(RECORDS_PER_STEP * steps);
                if (first != null) {
                    return first;
                }
            }
            byte[] stored = engine.get(Bucket.REV, key(change.supersededMain(), change.supersededSub()));
            if (stored == null) {
                return null;
            }
            change = RecordHeader.decode(stored, stored.length);
        }
        return change;
    }

    /** The same version with its bytes. */
    Head fill(Head slim) {
        return decode(slim.key(), stored(slim));
    }

    /** The record of that version as it is stored. */
    byte[] stored(Head slim) {
        byte[] stored =
                engine.get(Bucket.REV, key(slim.record().main(), slim.record().sub()));
        if (stored == null) {
            throw new HistoryGoneException(slim);
        }
        return stored;
    }

    /** All records from one main revision to another, both inclusive. */
    HistoryCursor walk(long fromMain, long fromSub, long toMain) {
        byte[] to = toMain == Long.MAX_VALUE ? null : key(Math.max(0, toMain + 1), 0);
        return new HistoryCursor(engine.cursor(Bucket.REV, key(fromMain, fromSub), to));
    }

    /** A record by its revision, null if it is erased. */
    @Nullable
    Head read(Key key, long main, long sub) {
        byte[] stored = engine.get(Bucket.REV, key(main, sub));
        return stored == null ? null : decode(key, stored);
    }

    private static Head decode(Key key, byte[] stored) {
        return HeadRecord.decodeWhole(key, stored, 0, stored.length);
    }
}
