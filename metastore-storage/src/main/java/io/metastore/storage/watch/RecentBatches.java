package io.metastore.storage.watch;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The most recent batches of an event loop, without gaps, for the last step of catch-up. Without them a watcher would
 * stay one batch behind under continuous writes. Confined to the event loop.
 */
final class RecentBatches {
    /**
     * Larger backlogs are scanned by the catch-up thread instead of the event loop.
     */
    private static final int MAX_EVENTS = 1024;

    /** The limit while no watcher catches up. Each young collection copies the retained events. */
    private static final int RESTING_BYTES = 64 << 10;

    private final int maxBytes;
    private final ArrayDeque<Batch> batches = new ArrayDeque<>();
    private long bytes;
    private int events;

    /** The number of further batches during which a watcher may return from catch-up. */
    private int wantedBatches;

    /**
     * Consecutive watchers usually have the same range and filters and start revision.
     */
    private @Nullable WatchFilter lastFilter;

    private long lastFrom;
    private List<WatchEvent> lastFound = List.of();

    RecentBatches(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    void add(Batch batch) {
        assert batches.isEmpty() || batches.getLast().to() == batch.from();
        batches.addLast(batch);
        bytes += batch.weight();
        events += batch.events().size();
        lastFilter = null;
        int limit = wantedBatches > 0 ? maxBytes : Math.min(maxBytes, RESTING_BYTES);
        wantedBatches = Math.max(0, wantedBatches - 1);
        while (bytes > limit || events > MAX_EVENTS) {
            Batch oldest = batches.removeFirst();
            bytes -= oldest.weight();
            events -= oldest.events().size();
        }
    }

    void clear() {
        batches.clear();
        bytes = 0;
        events = 0;
        lastFilter = null;
    }

    /**
     * Whether all changes from this revision on are retained. After a call, more are retained for a while.
     */
    boolean coversRevision(long revision) {
        wantedBatches = MAX_EVENTS;
        Batch oldest = batches.peekFirst();
        return oldest != null && oldest.from() < revision;
    }

    List<WatchEvent> find(WatchFilter filter, long fromRevision) {
        if (filter.equals(lastFilter) && fromRevision == lastFrom) {
            return lastFound;
        }
        List<WatchEvent> found = new ArrayList<>();
        for (Batch batch : batches) {
            if (batch.to() < fromRevision) {
                continue;
            }
            for (WatchEvent event : batch.events()) {
                if (event.revision() >= fromRevision && filter.includes(event.change())) {
                    found.add(event);
                }
            }
        }
        lastFilter = filter;
        lastFrom = fromRevision;
        lastFound = List.copyOf(found);
        return lastFound;
    }
}
