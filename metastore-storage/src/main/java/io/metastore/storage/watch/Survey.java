package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.CompactedException;
import io.metastore.storage.mvcc.Revision;
import java.util.ArrayList;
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
final class Survey {
    /** The position and size of the revision's events that match one {@link Interest}. */
    private static final class Extent {
        final Interest interest;
        long firstSub;
        long lastSub;
        long bytes;

        Extent(Interest interest) {
            this.interest = interest;
        }

        void add(Change change, int previousBytes) {
            if (interest.kindIncluded(change)) {
                lastSub = change.revision().sub();
                if (bytes == 0) {
                    firstSub = lastSub;
                }
                bytes += (long) Transfer.EVENT_BYTES
                        + change.keyValue().length
                        + (interest.prevKv() ? previousBytes : 0);
            }
        }
    }

    private final long revision;
    private final Map<Lane, List<Watcher>> watchers = new LinkedHashMap<>();
    private final Map<Interest, Extent> extents = new HashMap<>();
    private final WatcherIndex<Extent> index = new WatcherIndex<>();
    private Revision position;

    Survey(long revision) {
        this.revision = revision;
        this.position = new Revision(revision, 0);
    }

    /** Whether watchers that need this revision can still join. */
    boolean isOpenFor(long needed) {
        return position.equals(new Revision(needed, 0));
    }

    void add(Watcher watcher, Lane lane) {
        watchers.computeIfAbsent(lane, first -> new ArrayList<>()).add(watcher);
        extents.computeIfAbsent(watcher.interest(), interest -> {
            Extent extent = new Extent(interest);
            index.add(interest.range(), extent);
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
            onLanes((watcher, lane) -> watcher.stream().compacted(watcher, compacted.compactRevision()));
            return true;
        }
        if (position.main() == revision) {
            return false;
        }
        onLanes((watcher, lane) -> {
            Extent extent = Objects.requireNonNull(extents.get(watcher.interest()));
            if (extent.bytes == 0) {
                watcher.setNext(revision + 1);
                lane.settle(watcher);
            } else {
                watcher.stream()
                        .queueTransfer(
                                watcher,
                                new Revision(revision, extent.firstSub),
                                new Revision(revision, extent.lastSub + 1),
                                extent.bytes);
            }
        });
        return true;
    }

    private void onLanes(BiConsumer<Watcher, Lane> action) {
        watchers.forEach((lane, all) -> lane.submit(
                () -> {
                    for (Watcher watcher : all) {
                        if (watcher.state() == Watcher.State.READING) {
                            action.accept(watcher, lane);
                        }
                    }
                },
                () -> {}));
    }
}
