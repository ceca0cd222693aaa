package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.CompactedException;
import io.metastore.storage.mvcc.Revision;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;

/**
 * One pass over a large revision, shared by many watchers, that finds where their events are and how large they are.
 * Confined to the catch-up thread.
 */
final class LargeRevisionScan {
    /** The position and size of the revision's events that match one {@link WatchFilter}. */
    private static final class Extent {
        final WatchFilter filter;
        long firstSub;
        long lastSub;
        long bytes;

        Extent(WatchFilter filter) {
            this.filter = filter;
        }

        void add(Change change, int previousBytes) {
            if (filter.kindIncluded(change)) {
                lastSub = change.revision().sub();
                if (bytes == 0) {
                    firstSub = lastSub;
                }
                bytes += (long) LargeRevisionReader.EVENT_BYTES
                        + change.keyValue().length
                        + (filter.prevKv() ? previousBytes : 0);
            }
        }
    }

    private final long revision;
    private final Map<EventLoopWatches, List<Watcher>> watchers = new LinkedHashMap<>();
    private final Map<WatchFilter, Extent> extents = new HashMap<>();
    private final WatcherIndex<Extent> index = new WatcherIndex<>();
    private Revision position;

    LargeRevisionScan(long revision) {
        this.revision = revision;
        this.position = new Revision(revision, 0);
    }

    /** Whether watchers that need this revision can still join. */
    boolean isOpenFor(long needed) {
        return position.equals(new Revision(needed, 0));
    }

    void add(Watcher watcher, EventLoopWatches loop) {
        watchers.computeIfAbsent(loop, first -> new ArrayList<>()).add(watcher);
        extents.computeIfAbsent(watcher.filter(), filter -> {
            Extent extent = new Extent(filter);
            index.add(filter.range(), extent);
            return extent;
        });
    }

    /** Reads one page. Returns true once the results have been submitted to the watchers' event loops. */
    boolean step(WatchHistory history, int pageBytes) {
        try {
            position = history.changesBetween(
                    position,
                    new Revision(revision + 1, 0),
                    1,
                    pageBytes,
                    (change, previousBytes) ->
                            index.forEachWatching(change.key(), extent -> extent.add(change, previousBytes)));
        } catch (CompactedException compacted) {
            onLoops((watcher, states) -> states.compacted(watcher, compacted.compactRevision()));
            return true;
        }
        if (position.main() == revision) {
            return false;
        }
        // In this order, a stream can read the events of neighbouring watchers together.
        watchers.values().forEach(all -> all.sort(Comparator.comparingLong(watcher -> extentOf(watcher).firstSub)));
        onLoops((watcher, states) -> {
            Extent extent = extentOf(watcher);
            if (extent.bytes == 0) {
                states.resumeAt(watcher, revision + 1);
            } else {
                watcher.stream()
                        .queueLargeRevision(
                                watcher,
                                new Revision(revision, extent.firstSub),
                                new Revision(revision, extent.lastSub + 1),
                                extent.bytes);
            }
        });
        return true;
    }

    private Extent extentOf(Watcher watcher) {
        return Objects.requireNonNull(extents.get(watcher.filter()));
    }

    private void onLoops(BiConsumer<Watcher, WatcherStates> action) {
        watchers.forEach((loop, all) -> loop.submit(
                () -> {
                    for (Watcher watcher : all) {
                        if (watcher.state() == Watcher.State.READING) {
                            action.accept(watcher, loop.states());
                        }
                    }
                },
                () -> {}));
    }
}
