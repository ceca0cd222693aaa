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

    private record Reader(Watcher watcher, Extent extent) {}

    private final long revision;
    private final Map<EventLoopWatches, List<Reader>> readers = new LinkedHashMap<>();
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
        Extent extent = extents.computeIfAbsent(watcher.filter(), filter -> {
            Extent first = new Extent(filter);
            index.add(filter.range(), first);
            return first;
        });
        readers.computeIfAbsent(loop, first -> new ArrayList<>()).add(new Reader(watcher, extent));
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
            onLoops((reader, states) -> states.compacted(reader.watcher(), compacted.compactRevision()));
            return true;
        }
        if (position.main() == revision) {
            return false;
        }
        // In this order, a stream can read the events of neighbouring watchers together.
        readers.values().forEach(all -> all.sort(Comparator.comparingLong(reader -> reader.extent().firstSub)));
        onLoops((reader, states) -> {
            Watcher watcher = reader.watcher();
            Extent extent = reader.extent();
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

    private void onLoops(BiConsumer<Reader, WatcherStates> action) {
        readers.forEach((loop, all) -> loop.submit(
                () -> {
                    for (Reader reader : all) {
                        if (reader.watcher().state() == Watcher.State.READING) {
                            action.accept(reader, loop.states());
                        }
                    }
                },
                () -> {}));
    }
}
