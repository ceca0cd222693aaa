package io.metastore.storage.mvcc.internal.cache;

import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.Revision;
import io.metastore.storage.mvcc.internal.cache.CacheLookups.Cache;
import io.metastore.storage.mvcc.internal.record.CurrentRecord;
import io.metastore.storage.mvcc.internal.record.History;
import io.metastore.storage.mvcc.internal.record.HistoryGoneException;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.WouldBlockException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Loads the values that a read returns, in batches, through a bounded cache. The cache is keyed by revision, so writes
 * never invalidate it. Thread-safe.
 */
public final class ValueLoader {
    public static final int BATCH_KEYS = 128;
    /** RocksDB holds a whole batch in native memory. */
    public static final int BATCH_BYTES = 1 << 20;

    /** Fewer values do not pay for opening a cursor. */
    private static final int MIN_SCAN_KEYS = 8;
    /** A scan gives up when it passes more records than this per value found. */
    private static final int MAX_STEPS_PER_VALUE = 4;

    /** A longer KeyValue has a block of history to itself. */
    private static final int MAX_SHARING_BYTES = 4 << 10;

    private final History history;
    private final CurrentKeys keys;
    private final ClockCache<Revision, byte[]> records;

    public ValueLoader(History history, CurrentKeys keys, long maxBytes) {
        this.history = history;
        this.keys = keys;
        this.records = new ClockCache<>(maxBytes);
    }

    /**
     * Replaces each version in the list by the same version with its value.
     *
     * @throws WouldBlockException if a value is not cached and the caller may not wait
     */
    public void fill(List<KeyVersion> versions, boolean mayWait) {
        List<Integer> missing = new ArrayList<>();
        long bytes = 0;
        for (int i = 0; i < versions.size(); i++) {
            KeyVersion version = versions.get(i);
            if (version.isFull()) {
                continue;
            }
            byte[] cached = cached(version.record().revision(), mayWait);
            if (cached != null) {
                versions.set(i, version.withRecord(cached));
                continue;
            }
            if (!mayWait) {
                throw WouldBlockException.INSTANCE;
            }
            missing.add(i);
            bytes += version.keyValueLength();
            if (missing.size() == BATCH_KEYS || bytes >= BATCH_BYTES) {
                load(versions, missing);
                missing.clear();
                bytes = 0;
            }
        }
        if (!missing.isEmpty()) {
            load(versions, missing);
        }
    }

    /** One version of {@code key}, or null if it is erased. A miss is not added to the cache. */
    public @Nullable KeyVersion peek(Key key, Revision revision) {
        byte[] cached = cached(revision, true);
        return cached == null
                ? history.read(key, revision.main(), revision.sub())
                : CurrentRecord.decodeWhole(key, cached, 0, cached.length);
    }

    /** One stored record, which must exist. */
    public byte[] read(Revision revision) {
        byte[] cached = cached(revision, true);
        return cached != null
                ? cached
                : offer(revision, history.readAll(List.of(revision), true).getFirst());
    }

    /** Frees the value of a version that a compaction erases. */
    public void erased(long main, long sub) {
        records.remove(new Revision(main, sub));
    }

    public long bytes() {
        return records.bytes();
    }

    private byte @Nullable [] cached(Revision revision, boolean mayWait) {
        byte[] cached = records.get(revision);
        if (cached != null || mayWait) {
            keys.lookups().count(Cache.VALUE_LOADER, cached != null);
        }
        return cached;
    }

    private void load(List<KeyVersion> versions, List<Integer> missing) {
        scanNeighbours(versions, missing);
        missing.removeIf(i -> versions.get(i).isFull());
        List<Revision> revisions = new ArrayList<>(missing.size());
        missing.forEach(i -> revisions.add(versions.get(i).record().revision()));
        // A block of small records probably serves later batches too. A block of large ones does not.
        boolean fillCache = missing.stream().anyMatch(i -> versions.get(i).keyValueLength() <= MAX_SHARING_BYTES);
        List<byte @Nullable []> stored = history.readAll(revisions, fillCache);
        for (int m = 0; m < missing.size(); m++) {
            int i = missing.get(m);
            versions.set(i, versions.get(i).withRecord(offer(revisions.get(m), stored.get(m))));
        }
    }

    /** Current values of adjacent keys share blocks in {@code kv}, but are scattered over the history. */
    private void scanNeighbours(List<KeyVersion> versions, List<Integer> missing) {
        List<Integer> wanted = new ArrayList<>(missing);
        wanted.removeIf(i -> !keys.storesValueOf(versions.get(i)));
        if (wanted.size() < MIN_SCAN_KEYS) {
            return;
        }
        wanted.sort(Comparator.comparing(i -> versions.get(i).key()));
        KeyRange range = new KeyRange(
                versions.get(wanted.getFirst()).key(),
                versions.get(wanted.getLast()).key().successor());
        try (CurrentKeys.Scan scan = keys.scan(range, false)) {
            int next = 0;
            for (int steps = MIN_SCAN_KEYS; steps > 0 && next < wanted.size() && scan.next(); steps--) {
                KeyVersion found = scan.version();
                int i = wanted.get(next);
                if (found.key().equals(versions.get(i).key())) {
                    next++;
                    Revision revision = versions.get(i).record().revision();
                    if (found.isFull() && found.record().isAt(revision.main(), revision.sub())) {
                        versions.set(i, found);
                        offer(revision, found.buffer());
                        steps += MAX_STEPS_PER_VALUE;
                    }
                }
            }
        }
    }

    private byte[] offer(Revision revision, byte @Nullable [] stored) {
        if (stored == null) {
            throw new HistoryGoneException(revision);
        }
        records.offer(revision, stored, stored.length);
        return stored;
    }
}
