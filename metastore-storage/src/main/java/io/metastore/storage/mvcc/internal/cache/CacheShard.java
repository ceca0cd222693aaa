package io.metastore.storage.mvcc.internal.cache;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.internal.cache.CacheLookups.Cache;
import io.metastore.storage.mvcc.internal.record.CurrentRecord;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * One hash shard of a {@link RecordCache}, with its own lock.
 */
final class CacheShard {
    /**
     * A write caches a larger version's value only if the key has been read; otherwise it caches
     * only the metadata.
     */
    static final int MAX_WRITTEN_BYTES = 1 << 10;

    private static final int STRIPES = 1 << 6;
    /**
     * The number of read misses remembered: about as many as there are records in memory.
     */
    private static final int MISSED = 1 << 11;

    private final ReentrantLock lock = new ReentrantLock();
    private final CacheLookups lookups;
    private final KeyedBytes records;
    private final @Nullable SpillFile file;
    private final @Nullable SpillRegion region;
    private final AtomicIntegerArray stamps = new AtomicIntegerArray(STRIPES);
    // Key hashes, one per slot.
    private final int[] missed = new int[MISSED];

    /**
     * @param maxBytes the limit for records in memory
     * @param share this shard's region of the spill file, if there is one
     */
    CacheShard(long maxBytes, @Nullable SpillFile file, @Nullable SpillRegion share, CacheLookups lookups) {
        this.lookups = lookups;
        this.records = new KeyedBytes(maxBytes, share == null ? KeyedBytes.EvictionListener.NONE : share);
        this.file = file;
        this.region = share;
    }

    /**
     * Returns the version with its value, or without it if the value is too large for this cache. Null on a miss, or if
     * it is in the spill file, the file is currently slow and the caller must not block.
     */
    @Nullable
    KeyVersion get(Key key, int hash, boolean mayWait, History history) {
        byte[] bytes = key.bytes();
        long spilled;
        int stamp;
        lock.lock();
        try {
            int position = records.find(bytes, hash);
            if (position != KeyedBytes.NONE) {
                records.touch(position);
                byte[] payload = records.payload(position);
                KeyVersion version = hasValue(position)
                        ? CurrentRecord.decodeWhole(key, payload, 0, payload.length)
                        : CurrentRecord.decodeNumbers(key, payload, 0, payload.length, history);
                if (!version.isFull() && takes(bytes.length, version.keyValueLength())) {
                    return missedMemory(null, mayWait);
                }
                lookups.count(Cache.RECORD, true);
                return version;
            }
            spilled = region == null ? SpillRegion.NONE : region.find(hash);
            stamp = stamps.get(stripe(hash));
        } finally {
            lock.unlock();
        }
        if (spilled == SpillRegion.NONE || region == null || (!mayWait && file != null && file.isSlow())) {
            return missedMemory(null, mayWait);
        }
        byte[] record = region.read(spilled, bytes, hash);
        if (record == null) {
            return missedMemory(null, mayWait);
        }
        int start = KeyedBytes.payloadAt(record, 0);
        if (CurrentRecord.isNumbersOnly(record, start)) {
            return missedMemory(null, mayWait);
        }
        int end = start + KeyedBytes.payloadLengthAt(record, 0);
        promote(bytes, hash, record, start, end, stamp);
        return missedMemory(CurrentRecord.decodeWhole(key, record, start, end), mayWait);
    }

    /**
     * Returns the version, possibly metadata only. {@code history} loads its value on demand.
     */
    @Nullable
    KeyVersion numbers(Key key, int hash, History history) {
        byte[] bytes = key.bytes();
        long spilled;
        lock.lock();
        try {
            int position = records.find(bytes, hash);
            if (position != KeyedBytes.NONE) {
                lookups.count(Cache.RECORD, true);
                byte[] payload = records.payload(position);
                return CurrentRecord.decodeNumbers(key, payload, 0, payload.length, history);
            }
            spilled = region == null ? SpillRegion.NONE : region.find(hash);
        } finally {
            lock.unlock();
        }
        byte[] record = spilled == SpillRegion.NONE || region == null ? null : region.read(spilled, bytes, hash);
        if (record == null) {
            return missedMemory(null, true);
        }
        int start = KeyedBytes.payloadAt(record, 0);
        int end = start + KeyedBytes.payloadLengthAt(record, 0);
        KeyVersion version = CurrentRecord.isNumbersOnly(record, start)
                ? CurrentRecord.decodeNumbers(key, record, start, end, history)
                : CurrentRecord.decodeWhole(key, record, start, end);
        return missedMemory(version, true);
    }

    /** Counts a lookup that memory could not serve, and returns its result from the spill file. */
    private @Nullable KeyVersion missedMemory(@Nullable KeyVersion spilled, boolean mayWait) {
        if (spilled != null || mayWait) {
            lookups.count(Cache.RECORD, false);
            if (region != null) {
                lookups.count(Cache.SPILL_FILE, spilled != null);
            }
        }
        return spilled;
    }

    /** Needs no lock, because the limits are fixed. */
    boolean takes(int keyLength, int payloadLength) {
        return records.takes(keyLength, payloadLength);
    }

    int stamp(int hash) {
        return stamps.get(stripe(hash));
    }

    /**
     * Adds a record read from the engine, unless the key may have been written since the stamp was
     * taken.
     */
    void offer(byte[] key, int hash, byte[] stored, int stamp) {
        lock.lock();
        try {
            if (stamps.get(stripe(hash)) != stamp || !records.takes(key.length, stored.length)) {
                return;
            }
            int position = records.find(key, hash);
            if (position != KeyedBytes.NONE && hasValue(position)) {
                return;
            }
            boolean canSpill = region != null && stored.length <= MAX_WRITTEN_BYTES;
            if (!canSpill && !isAdmitted(key, hash, stored.length)) {
                return;
            }
            if (position != KeyedBytes.NONE) {
                records.remove(position);
            }
            add(key, hash, stored, 0, stored.length);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Replaces the key's record by the new version, which the engine holds.
     *
     * @param scratch of {@link CurrentRecord#MAX_NUMBERS_BYTES}
     */
    void written(KeyVersion version, int hash, byte[] scratch) {
        byte[] key = version.key().bytes();
        lock.lock();
        try {
            // Under the lock, so that a reader cannot pair the new stamp with an old version in the spill file.
            stamps.incrementAndGet(stripe(hash));
            int position = records.find(key, hash);
            int headerLength = version.record().encodeHeader(scratch);
            int length = headerLength + version.keyValueLength();
            boolean isSmall = length <= MAX_WRITTEN_BYTES;
            boolean isWhole = isSmall || (isKeptWhole(position) && records.takes(key.length, length));
            if (!isWhole) {
                length = CurrentRecord.encodeNumbers(version, scratch);
                headerLength = length;
            }
            boolean isNew = position == KeyedBytes.NONE;
            if (isNew || records.payloadLength(position) != length) {
                if (!isNew) {
                    records.remove(position);
                }
                if (!records.takes(key.length, length)) {
                    if (region != null) {
                        region.remove(hash);
                    }
                    return;
                }
                position = records.add(key, hash, length);
            }
            records.write(position, 0, scratch, 0, headerLength);
            if (isWhole) {
                records.write(position, headerLength, version.buffer(), version.offset(), version.keyValueLength());
            }
            records.setClean(position, false);
            records.setTouched(position, isSmall && !isNew);
        } finally {
            lock.unlock();
        }
    }

    /** Like {@link #written} for the keys with these hashes, but only drops the old versions. */
    void invalidate(int[] hashes, int from, int to) {
        lock.lock();
        try {
            for (int i = from; i < to; i++) {
                int hash = hashes[i];
                // Only this thread changes stamps, and readers compare them under the lock.
                stamps.lazySet(stripe(hash), stamp(hash) + 1);
                records.removeHash(hash);
                if (region != null) {
                    region.remove(hash);
                }
            }
        } finally {
            lock.unlock();
        }
    }

    /** Drops a deleted key whose tombstone was erased. */
    void erased(byte[] key, int hash) {
        lock.lock();
        try {
            int position = records.find(key, hash);
            if (position == KeyedBytes.NONE) {
                if (region != null) {
                    region.remove(hash);
                }
            } else if (RecordHeader.kindOf(records.firstPayloadByte(position)) == RecordHeader.Kind.TOMBSTONE) {
                records.remove(position);
                if (region != null) {
                    region.remove(hash);
                }
            }
        } finally {
            lock.unlock();
        }
    }

    void clear() {
        lock.lock();
        try {
            for (int i = 0; i < STRIPES; i++) {
                stamps.incrementAndGet(i);
            }
            records.clear();
            if (region != null) {
                region.clear();
            }
        } finally {
            lock.unlock();
        }
    }

    /** An estimate, because it takes no lock. */
    long unusedBytes() {
        return records.releasableBytes();
    }

    /** Empties the memory if it is mostly unused. Skips a locked shard, because the holder may wait for the disk. */
    void releaseUnused() {
        if (lock.tryLock()) {
            try {
                if (records.releasableBytes() > 0) {
                    // The file may have older versions of these records.
                    records.release(region == null ? hash -> {} : region::remove);
                }
            } finally {
                lock.unlock();
            }
        }
    }

    int size() {
        lock.lock();
        try {
            return records.size();
        } finally {
            lock.unlock();
        }
    }

    int spilled() {
        lock.lock();
        try {
            return region == null ? 0 : region.size();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Copies a repeatedly requested record from the spill file to memory.
     */
    private void promote(byte[] key, int hash, byte[] record, int start, int end, int stamp) {
        // An unlocked check. If it is wrong, a later read promotes the record.
        if (records.isFull() && !isMissedAgain(hash)) {
            return;
        }
        lock.lock();
        try {
            int length = end - start;
            if (stamps.get(stripe(hash)) == stamp
                    && records.takes(key.length, length)
                    && records.find(key, hash) == KeyedBytes.NONE) {
                int position = add(key, hash, record, start, end);
                records.setClean(position, true);
            }
        } finally {
            lock.unlock();
        }
    }

    private int add(byte[] key, int hash, byte[] source, int from, int to) {
        int position = records.add(key, hash, to - from);
        records.write(position, 0, source, from, to - from);
        return position;
    }

    private boolean hasValue(int position) {
        return !CurrentRecord.isNumbersOnly(records.firstPayloadByte(position));
    }

    private boolean isKeptWhole(int position) {
        return position != KeyedBytes.NONE && records.isTouched(position) && hasValue(position);
    }

    /**
     * A full cache admits a key only on its second miss. Otherwise reads spread over a large
     * keyspace would thrash it.
     */
    private boolean isAdmitted(byte[] key, int hash, int payloadLength) {
        return !records.isFullFor(key.length, payloadLength) || isMissedAgain(hash);
    }

    private boolean isMissedAgain(int hash) {
        int slot = hash & (MISSED - 1);
        boolean missedRecently = missed[slot] == hash;
        missed[slot] = hash;
        return missedRecently;
    }

    private static int stripe(int hash) {
        return (hash >>> 8) & (STRIPES - 1);
    }
}
