package io.metastore.raft.internal.storage;

import com.alipay.sofa.jraft.entity.LogEntry;
import java.util.Arrays;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Caches the latest log entries. jraft evicts an entry on apply, but then needs its term for the next AppendEntries,
 * and its data for slightly lagging followers. Thread-safe.
 */
public final class RecentEntries {

    /** A power of two. */
    public static final int MAX_ENTRIES = 256;

    /** Payload limit; the latest entry is kept regardless of size. Long-lived entries increase GC cost. */
    static final int MAX_BYTES = 1 << 20;

    /** Followers rarely need older entries, so under a light load they are dropped before a collection promotes them. */
    static final long MAX_AGE_NANOS = 200_000_000;

    private final LongSupplier nanoTime;

    // All under the lock.
    private final long[] addedNanos = new long[MAX_ENTRIES];
    private final @Nullable LogEntry[] ring = new LogEntry[MAX_ENTRIES];
    private long first = 1;
    private long last;
    private long bytes;

    public RecentEntries() {
        this(System::nanoTime);
    }

    RecentEntries(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Adds an entry, first clearing the cache if it is not consecutive. */
    synchronized void add(LogEntry entry) {
        long index = entry.getId().getIndex();
        if (index != last + 1) {
            clear();
            first = index;
        }
        bytes += bytesOf(entry);
        while (first < index && (index - first == MAX_ENTRIES || bytes > MAX_BYTES)) {
            forget(first);
            first++;
        }
        long now = nanoTime.getAsLong();
        // The previous entry stays, because the next AppendEntries carries its term.
        while (first < index - 1 && now - addedNanos[slot(first)] > MAX_AGE_NANOS) {
            forget(first);
            first++;
        }
        addedNanos[slot(index)] = now;
        ring[slot(index)] = entry;
        last = index;
    }

    /** Null on a cache miss. */
    synchronized @Nullable LogEntry get(long index) {
        return index < first || index > last ? null : ring[slot(index)];
    }

    synchronized void dropAfter(long lastKept) {
        while (last >= first && last > lastKept) {
            forget(last);
            last--;
        }
    }

    synchronized void dropBefore(long firstKept) {
        while (first <= last && first < firstKept) {
            forget(first);
            first++;
        }
    }

    synchronized void clear() {
        Arrays.fill(ring, null);
        first = 1;
        last = 0;
        bytes = 0;
    }

    private void forget(long index) {
        LogEntry entry = ring[slot(index)];
        if (entry != null) {
            bytes -= bytesOf(entry);
            ring[slot(index)] = null;
        }
    }

    private static int bytesOf(LogEntry entry) {
        return entry.getData() == null ? 0 : entry.getData().remaining();
    }

    private static int slot(long index) {
        return (int) index & (MAX_ENTRIES - 1);
    }
}
