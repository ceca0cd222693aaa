package io.metastore.storage.mvcc.internal.cache;

import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

/**
 * Counts the hits and misses of one store's read caches. A non-blocking lookup counts no miss, because its caller repeats
 * it on a thread that may block. Thread-safe.
 */
public final class CacheLookups {
    /** The names, in lower case, are metric labels. */
    public enum Cache {
        /** The newest record of a key was in memory. */
        RECORD,
        /** A record that was not in memory was in the spill file. */
        SPILL_FILE,
        /** A get that read the engine needed no second lookup in history. */
        INLINE_VALUES,
        /** A page of keys was loaded already. */
        KEY_INDEX,
        /** A lookup of an old version did not read history. */
        VERSION_INDEX,
        /** A value was in memory. */
        VALUE_LOADER,
        /** A slice of a watcher's catch-up needed no history scan. */
        RANGE_CHANGES,
        /** A count did not visit every key of its range. */
        KEY_COUNTS
    }

    private final LongAdder[] hits = adders();
    private final LongAdder[] misses = adders();

    public void count(Cache cache, boolean hit) {
        of(cache, hit).increment();
    }

    /** Returns the hits, or else the misses, by label. */
    public Map<String, Long> totals(boolean hit) {
        Map<String, Long> totals = new TreeMap<>();
        for (Cache cache : Cache.values()) {
            totals.put(cache.name().toLowerCase(Locale.ROOT), of(cache, hit).sum());
        }
        return totals;
    }

    @SuppressWarnings("EnumOrdinal") // the index never leaves this class
    private LongAdder of(Cache cache, boolean hit) {
        return (hit ? hits : misses)[cache.ordinal()];
    }

    private static LongAdder[] adders() {
        return Stream.of(Cache.values()).map(cache -> new LongAdder()).toArray(LongAdder[]::new);
    }
}
