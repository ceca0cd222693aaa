package io.metastore.storage.mvcc;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.KvEngine;
import org.jspecify.annotations.Nullable;

/**
 * The {@code kv} family behind its caches: the newest record of each key, tombstones too until compaction passes them.
 * It may be ahead of the published revision; {@link History} leads back.
 *
 * <p>A long KeyValue is in history only, and {@code kv} has its numbers: written twice, it would cost the disk more than a read
 * that looks twice.
 */
final class CurrentKeys {
    private static final byte[] NOTHING = {};

    private final KvEngine engine;
    private final RecordCache cache;
    private final History history;
    private final int maxWholeBytes;
    // Of who writes.
    private final byte[] scratch = new byte[HeadRecord.MAX_NUMBERS_BYTES];
    // Of who writes: the key that he last looked for since he wrote, null if none, and what he found. Only tombstones
    // can go meanwhile, erased by compaction, and those count as nothing by then.
    private @Nullable Key lookedFor;
    private @Nullable Head found;

    /** @param maxWholeBytes a longer KeyValue is in history only */
    CurrentKeys(KvEngine engine, RecordCache cache, History history, int maxWholeBytes) {
        this.engine = engine;
        this.cache = cache;
        this.history = history;
        this.maxWholeBytes = maxWholeBytes;
    }

    /** By one thread; the version is in history when the batch is written. */
    void put(EngineBatch batch, Head head) {
        boolean isWhole = storesValueOf(head);
        int length = isWhole ? head.record().encodeHeader(scratch) : HeadRecord.encodeNumbers(head, scratch);
        batch.put(Bucket.KV, head.key().bytes(), scratch, length, isWhole ? head.keyValue() : NOTHING);
    }

    /** The newest version with its bytes, a tombstone perhaps; null if there is no record. */
    @Nullable
    Head newest(Key key) {
        Head cached = cache.get(key);
        if (cached != null) {
            return cached;
        }
        int stamp = cache.stamp(key);
        byte[] stored = engine.get(Bucket.KV, key.bytes());
        if (stored == null) {
            return null;
        }
        if (HeadRecord.isNumbersOnly(stored, 0)) {
            stored = history.stored(HeadRecord.decodeNumbers(key, stored, 0, stored.length, history));
        }
        cache.offer(key, stored, stamp);
        return HeadRecord.decodeWhole(key, stored, 0, stored.length);
    }

    /** As {@link #newest} if it can be had at once, else null. */
    @Nullable
    Head newestIfHot(Key key) {
        return cache.getIfQuick(key);
    }

    /**
     * As {@link #newest}, perhaps only its numbers, for the apply thread. Who compares a key and puts it asks for it
     * three times in a row; it is looked for once, because a new one has to be looked for in the engine.
     */
    @Nullable
    Head newestForWriter(Key key) {
        Key last = lookedFor;
        if (last == null || !last.equals(key)) {
            found = newestMetadata(key);
            lookedFor = key;
        }
        return found;
    }

    /** Whether {@code kv} holds the whole KeyValue of such a version, and not only its metadata. */
    boolean storesValueOf(Head head) {
        return head.keyValueLength() <= maxWholeBytes || head.isTombstone();
    }

    /** Like {@link #newest}, but never reads a large value. */
    @Nullable
    Head newestMetadata(Key key) {
        Head cached = cache.numbers(key);
        if (cached != null) {
            return cached;
        }
        int stamp = cache.stamp(key);
        byte[] stored = engine.get(Bucket.KV, key.bytes());
        if (stored == null) {
            return null;
        }
        cache.offer(key, stored, stamp);
        return HeadRecord.isNumbersOnly(stored, 0)
                ? HeadRecord.decodeNumbers(key, stored, 0, stored.length, history)
                : HeadRecord.decodeWhole(key, stored, 0, stored.length);
    }

    /** Apply thread, when the engine holds the new version. */
    void written(Head head) {
        lookedFor = null;
        cache.written(head);
    }

    /** Apply thread, when the engine has been given another content. */
    void clearCache() {
        lookedFor = null;
        cache.clear();
    }

    /** Newest records of a range in key order, or against it. */
    Scan scan(KeyRange range, boolean reverse) {
        byte[] from = range.start().bytes();
        byte[] to = range.end() == null ? null : range.end().bytes();
        return new Scan(
                reverse ? engine.reverseCursor(Bucket.KV, from, to) : engine.cursor(Bucket.KV, from, to), history);
    }

    /** A walk over newest records. Belongs to one thread. */
    static final class Scan implements AutoCloseable {
        private final Cursor cursor;
        private final History history;
        private final byte[] header = new byte[HeadRecord.MAX_NUMBERS_BYTES];

        private Scan(Cursor cursor, History history) {
            this.cursor = cursor;
            this.history = history;
        }

        boolean next() {
            return cursor.next();
        }

        Key key() {
            return Key.of(cursor.key());
        }

        /** The version; of a long one its numbers only. */
        Head head() {
            byte[] stored = cursor.value();
            return HeadRecord.isNumbersOnly(stored, 0)
                    ? HeadRecord.decodeNumbers(key(), stored, 0, stored.length, history)
                    : HeadRecord.decodeWhole(null, stored, 0, stored.length);
        }

        /** The record alone, without reading the value. */
        RecordHeader record() {
            int length = cursor.peekValue(header);
            return HeadRecord.entry(header, 0, length);
        }

        @Override
        public void close() {
            cursor.close();
        }
    }
}
