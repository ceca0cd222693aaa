package io.metastore.raft.internal.storage;

import com.alipay.sofa.jraft.entity.LogEntry;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The newest entries of the log, as they were appended. jraft forgets an entry when it is applied here, and then asks for it again:
 * for its term with the next one that it sends or takes, and for all of it where another member is a little behind. Any thread.
 */
public final class RecentEntries {

    /** A power of two. */
    public static final int MAX_ENTRIES = 256;

    /** Of their data; the newest entry is kept whatever its size. What stays for long costs the collector. */
    static final int MAX_BYTES = 1 << 20;

    // All under the lock.
    private final @Nullable LogEntry[] ring = new LogEntry[MAX_ENTRIES];
    private long first = 1;
    private long last;
    private long bytes;

    /** Adds the entry that follows the last one, or begins anew with it. */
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
        ring[slot(index)] = entry;
        last = index;
    }

    /** Null if it is not here. */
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
