package io.metastore.storage.mvcc.internal.cache;

import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.internal.cache.CacheLookups.Cache;
import io.metastore.storage.mvcc.internal.record.CurrentRecord;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Cached access to the {@code kv} column family, which holds the newest record of each key,
 * including tombstones until they are compacted. It may be ahead of the published revision; older
 * versions are in {@link History}.
 * <p>{@code kv} holds only the metadata, unless {@link InlineValues} allows a copy of the value. Readers accept both forms
 * for any size.
 */
public final class CurrentKeys {
    private static final byte[] NOTHING = {};

    /** A lookup in the page cache takes a fraction of this, and a read from even a fast disk about as long. */
    private static final long SLOW_LOOKUP_NANOS = 100_000;

    /** Of the latest 64. A few can be due to preemption or garbage collection. */
    private static final int MANY_SLOW_LOOKUPS = 8;

    private final KvEngine engine;
    private final RecordCache cache;
    private final History history;
    private final InlineValues inline;
    // Confined to the writer.
    private final byte[] scratch = new byte[CurrentRecord.MAX_NUMBERS_BYTES];
    // The writer's last lookup since its last write (null if none), and the result. Meanwhile
    // compaction can only remove tombstones, which by then are equivalent to no record.
    private @Nullable Key lastLookupKey;
    private @Nullable KeyVersion found;

    /** One bit for each of the writer's latest engine lookups, which is set if it was slow. */
    private long slowLookups;

    public CurrentKeys(KvEngine engine, RecordCache cache, History history, InlineValues inline) {
        this.engine = engine;
        this.cache = cache;
        this.history = history;
        this.inline = inline;
    }

    /** The counters of all the store's caches. They survive a snapshot restore, as this object does. */
    public CacheLookups lookups() {
        return cache.lookups();
    }

    /**
     * Writer only. The version must be in history once the batch is written.
     */
    public void put(EngineBatch batch, KeyVersion version) {
        boolean isWhole = storesValueOf(version);
        int length = isWhole ? version.record().encodeHeader(scratch) : CurrentRecord.encodeNumbers(version, scratch);
        batch.put(Bucket.KV, version.key().bytes(), scratch, length, isWhole ? version.keyValue() : NOTHING);
    }

    /**
     * The newest version, possibly a tombstone; null if there is no record. A value that is too large for the record cache
     * is left to the {@link ValueLoader}, which caches it without a copy.
     */
    public @Nullable KeyVersion newest(Key key) {
        KeyVersion cached = cache.get(key);
        if (cached != null) {
            return cached;
        }
        int stamp = cache.stamp(key);
        byte[] stored = engine.get(Bucket.KV, key.bytes());
        if (stored == null) {
            return null;
        }
        boolean isWhole = !CurrentRecord.isNumbersOnly(stored, 0);
        lookups().count(Cache.INLINE_VALUES, isWhole);
        if (!isWhole) {
            KeyVersion slim = CurrentRecord.decodeNumbers(key, stored, 0, stored.length, history);
            if (!cache.takes(key, slim.keyValueLength())) {
                cache.offer(key, stored, stamp);
                return slim;
            }
            stored = history.stored(slim);
        }
        cache.offer(key, stored, stamp);
        return CurrentRecord.decodeWhole(key, stored, 0, stored.length);
    }

    /**
     * Like {@link #newest}, but returns null instead of blocking.
     */
    public @Nullable KeyVersion newestIfHot(Key key) {
        return cache.getIfQuick(key);
    }

    /**
     * Like {@link #newest} for the apply thread, possibly metadata only. A compare-and-put requests
     * its key three times in a row. The result is memoized, because a new key needs an engine
     * lookup.
     */
    public @Nullable KeyVersion newestForWriter(Key key) {
        Key last = lastLookupKey;
        if (last == null || !last.equals(key)) {
            found = cache.numbers(key);
            if (found == null) {
                long start = System.nanoTime();
                found = loadMetadata(key);
                slowLookups = slowLookups << 1 | (System.nanoTime() - start > SLOW_LOOKUP_NANOS ? 1 : 0);
            }
            lastLookupKey = key;
        }
        return found;
    }

    /** Writer only: whether many of its lookups since the last true result have waited for the disk. */
    public boolean takeSlowLookups() {
        boolean many = Long.bitCount(slowLookups) >= MANY_SLOW_LOOKUPS;
        if (many) {
            slowLookups = 0;
        }
        return many;
    }

    /** Whether {@code kv} gets the whole KeyValue of such a version now. For a stored version, this is only a hint. */
    boolean storesValueOf(KeyVersion version) {
        return inline.allows(version.keyValueLength()) || version.isTombstone();
    }

    /** Like {@link #newest}, but never reads a large value. */
    public @Nullable KeyVersion newestMetadata(Key key) {
        KeyVersion cached = cache.numbers(key);
        return cached != null ? cached : loadMetadata(key);
    }

    private @Nullable KeyVersion loadMetadata(Key key) {
        int stamp = cache.stamp(key);
        byte[] stored = engine.get(Bucket.KV, key.bytes());
        if (stored == null) {
            return null;
        }
        cache.offer(key, stored, stamp);
        return CurrentRecord.isNumbersOnly(stored, 0)
                ? CurrentRecord.decodeNumbers(key, stored, 0, stored.length, history)
                : CurrentRecord.decodeWhole(key, stored, 0, stored.length);
    }

    /** Caches the record that {@link #newestForWriter} will need, without a large value. */
    public void prefetch(Key key) {
        if (cache.numbers(key) != null) {
            return;
        }
        int stamp = cache.stamp(key);
        byte[] stored = engine.get(Bucket.KV, key.bytes());
        if (stored == null) {
            return;
        }
        if (stored.length > CacheShard.MAX_WRITTEN_BYTES) {
            byte[] numbers = new byte[CurrentRecord.MAX_NUMBERS_BYTES];
            KeyVersion version = CurrentRecord.decodeWhole(key, stored, 0, stored.length);
            stored = Arrays.copyOf(numbers, CurrentRecord.encodeNumbers(version, numbers));
        }
        cache.offer(key, stored, stamp);
    }

    /** Apply thread, when the engine holds the new version. */
    public void written(KeyVersion version) {
        lastLookupKey = null;
        cache.written(version);
    }

    /** Like {@link #written} for a large batch, whose versions would evict everything else from the cache. */
    public void staged(List<KeyVersion> versions) {
        lastLookupKey = null;
        cache.invalidate(versions);
    }

    /**
     * Apply thread, after a snapshot restore.
     */
    public void clearCache() {
        lastLookupKey = null;
        cache.clear();
    }

    /**
     * Scans the newest records of a range in ascending or descending key order.
     */
    public Scan scan(KeyRange range, boolean reverse) {
        byte[] from = range.start().bytes();
        byte[] to = range.end() == null ? null : range.end().bytes();
        return new Scan(
                reverse ? engine.reverseCursor(Bucket.KV, from, to) : engine.cursor(Bucket.KV, from, to), history);
    }

    /** An ascending scan of many records that are unlikely to be read again soon. */
    public Scan bulkScan(KeyRange range) {
        return new Scan(
                engine.bulkCursor(
                        Bucket.KV,
                        range.start().bytes(),
                        range.end() == null ? null : range.end().bytes()),
                history);
    }

    /**
     * A cursor over newest records. Not thread-safe.
     */
    public static final class Scan implements AutoCloseable {
        private final Cursor cursor;
        private final History history;
        private final byte[] header = new byte[CurrentRecord.MAX_NUMBERS_BYTES];

        private Scan(Cursor cursor, History history) {
            this.cursor = cursor;
            this.history = history;
        }

        public boolean next() {
            return cursor.next();
        }

        public Key key() {
            return Key.of(cursor.key());
        }

        /**
         * The current version; metadata only if its value is large.
         */
        public KeyVersion version() {
            byte[] stored = cursor.value();
            return CurrentRecord.isNumbersOnly(stored, 0)
                    ? CurrentRecord.decodeNumbers(key(), stored, 0, stored.length, history)
                    : CurrentRecord.decodeWhole(null, stored, 0, stored.length);
        }

        /** The record alone, without reading the value. */
        public RecordHeader record() {
            int length = cursor.peekValue(header);
            return CurrentRecord.entry(header, 0, length);
        }

        @Override
        public void close() {
            cursor.close();
        }
    }
}
