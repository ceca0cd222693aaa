package io.metastore.storage.watch;

import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.CompactedException;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.Revision;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Reads history for watchers that lag behind, on the single catch-up thread.
 *
 * <p>Work proceeds in rounds. Each watcher that was waiting when a round began gets one slice of history, bounded in
 * bytes. The round first tries to read each watched range by key, which skips the changes of other keys. The remaining
 * watchers share scans of the full history, oldest cursor first. Events go
 * to the watcher's event loop, which moves the cursor and requests another slice if needed.
 */
final class CatchUp {
    private static final int MAX_SLICE_REVISIONS = 1_000;
    private static final long SLICE_BYTES = 1 << 20;
    /** A revision that is larger than this many responses is left to a {@link LargeRevisionScan}. */
    private static final long MAX_SLICE_REPLIES = 4;
    /** Bounds the slices that event loops have not taken yet. */
    private static final long MAX_IN_FLIGHT_BYTES = 16 << 20;
    /** Bounds events times interested watchers, so that the matches of a slice fit the heap. */
    private static final long MAX_MATCHES = 1_000_000;
    /** This many matches per event are always allowed: the event itself is larger. */
    private static final long MATCHES_PER_EVENT = 16;

    private record Request(Watcher watcher, EventLoopWatches loop, WatchFilter filter, long from) {}

    /** Identifies watchers that receive the same events. */
    private record GroupKey(WatchFilter filter, long from) {}

    private final WatchHistory history;
    private final int maxReplyBytes;
    private final Stepper stepper;

    // any thread
    private final Queue<List<Request>> incoming = new ConcurrentLinkedQueue<>();

    private final AtomicLong inFlightBytes = new AtomicLong();

    // catch-up thread only
    private final ArrayDeque<Request> round = new ArrayDeque<>();
    /** The requests of this round that have yet to try a search by key, grouped by range. */
    private final ArrayDeque<List<Request>> searches = new ArrayDeque<>();

    private final List<Request> toScan = new ArrayList<>();
    private final ArrayDeque<LargeRevisionScan> largeScans = new ArrayDeque<>();
    private int rangesInRound;
    private int sliceRevisions = MAX_SLICE_REVISIONS;
    private long matches;

    CatchUp(WatchHistory history, WatchConfig config, Executor executor) {
        this.history = history;
        this.maxReplyBytes = config.maxReplyBytes();
        this.stepper = new Stepper(executor, this::step);
    }

    /**
     * Called on the watchers' event loop. Each watcher has at most one pending request. Those of one call begin the same
     * round, so that they can share its scans.
     */
    void request(List<Watcher> watchers, EventLoopWatches loop) {
        incoming.add(watchers.stream()
                .map(watcher -> new Request(watcher, loop, watcher.filter(), watcher.next()))
                .toList());
        stepper.schedule();
    }

    private boolean step() {
        if (inFlightBytes.get() > MAX_IN_FLIGHT_BYTES) {
            return false; // catch-up resumes when an event loop consumes a slice
        }
        serveOneSlice();
        if (!largeScans.isEmpty() && largeScans.getFirst().step(history, maxReplyBytes)) {
            largeScans.removeFirst();
        }
        return !round.isEmpty() || !searches.isEmpty() || !incoming.isEmpty() || !largeScans.isEmpty();
    }

    private void serveOneSlice() {
        if (round.isEmpty() && searches.isEmpty()) {
            beginRound();
        }
        while (!searches.isEmpty()) {
            if (serveByKey(searches.remove()) && !searches.isEmpty()) {
                return;
            }
        }
        toScan.sort(Comparator.comparingLong(Request::from));
        toScan.forEach(request -> request.watcher().scanned());
        round.addAll(toScan);
        toScan.clear();
        Request oldest = round.peekFirst();
        if (oldest == null) {
            return;
        }
        try {
            Slice slice = read(oldest.from());
            if (slice == null) {
                scanLargeRevision(oldest.from());
                return;
            }
            List<Request> requests = takeBelow(slice.next());
            Map<GroupKey, List<WatchEvent>> found = find(slice, requests);
            while (found == null) {
                requeueSecondHalf(requests);
                found = find(slice, requests);
            }
            serve(slice, requests, found);
        } catch (CompactedException compacted) {
            notifyCompacted(compacted.compactRevision());
        }
    }

    private void scanLargeRevision(long revision) {
        LargeRevisionScan scan = largeScans.stream()
                .filter(waiting -> waiting.isOpenFor(revision))
                .findAny()
                .orElse(null);
        if (scan == null) {
            scan = new LargeRevisionScan(revision);
            largeScans.add(scan);
        }
        for (Request request : takeBelow(revision + 1)) {
            scan.add(request.watcher(), request.loop());
        }
    }

    private void beginRound() {
        Map<KeyRange, List<Request>> byRange = new LinkedHashMap<>();
        for (List<Request> requests = incoming.poll(); requests != null; requests = incoming.poll()) {
            for (Request request : requests) {
                if (request.watcher().shouldSearchByKey()) {
                    byRange.computeIfAbsent(request.filter().range(), range -> new ArrayList<>(1))
                            .add(request);
                } else {
                    toScan.add(request);
                }
            }
        }
        byRange.values().forEach(requests -> requests.sort(Comparator.comparingLong(Request::from)));
        searches.addAll(byRange.values());
        rangesInRound = byRange.size();
    }

    /**
     * Serves the oldest of the requests for one range, by reading only that range's changes. Returns false if all
     * requests must use the full history scan.
     */
    private boolean serveByKey(List<Request> requests) {
        Request oldest = requests.get(0);
        List<WatchEvent> events = new ArrayList<>();
        long next = history.changesIn(
                oldest.filter().range(), oldest.from(), rangesInRound, change -> events.add(new WatchEvent(change)));
        Slice slice = new Slice(events, next);
        List<Request> covered =
                requests.stream().takeWhile(request -> request.from() < next).toList();
        Map<GroupKey, List<WatchEvent>> found = covered.isEmpty() ? null : find(slice, covered);
        if (found == null) {
            toScan.addAll(requests);
            return false;
        }
        serve(slice, covered, found);
        if (covered.size() < requests.size()) {
            searches.add(requests.subList(covered.size(), requests.size()));
        }
        return true;
    }

    private List<Request> takeBelow(long revision) {
        List<Request> taken = new ArrayList<>();
        taken.add(round.removeFirst());
        while (!round.isEmpty() && round.peekFirst().from() < revision) {
            taken.add(round.removeFirst());
        }
        return taken;
    }

    /** Requeues the second half of the requests, which a later scan in this round serves. */
    private void requeueSecondHalf(List<Request> requests) {
        List<Request> later = requests.subList(requests.size() / 2, requests.size());
        for (int i = later.size() - 1; i >= 0; i--) {
            round.addFirst(later.get(i));
        }
        later.clear();
    }

    private void notifyCompacted(long compactRevision) {
        Map<EventLoopWatches, List<Delivery>> deliveries = new HashMap<>();
        for (Request request : takeBelow(compactRevision)) {
            deliveries
                    .computeIfAbsent(request.loop(), loop -> new ArrayList<>())
                    .add(Delivery.compacted(request.watcher(), compactRevision));
        }
        deliveries.forEach((loop, all) -> loop.deliver(all, () -> {}));
    }

    private void serve(Slice slice, List<Request> requests, Map<GroupKey, List<WatchEvent>> found) {
        Map<EventLoopWatches, Map<GroupKey, List<Watcher>>> byLoop = new LinkedHashMap<>();
        for (Request request : requests) {
            byLoop.computeIfAbsent(request.loop(), loop -> new LinkedHashMap<>())
                    .computeIfAbsent(new GroupKey(request.filter(), request.from()), wanted -> new ArrayList<>())
                    .add(request.watcher());
        }
        byLoop.forEach((loop, wanted) -> deliver(loop, wanted, found, slice.next()));
    }

    /** Each event loop gets its own blocks. The encoded events in them are shared. */
    private void deliver(
            EventLoopWatches loop,
            Map<GroupKey, List<Watcher>> watchers,
            Map<GroupKey, List<WatchEvent>> found,
            long next) {
        List<Delivery> deliveries = new ArrayList<>();
        long bytes = 0;
        for (Map.Entry<GroupKey, List<Watcher>> entry : watchers.entrySet()) {
            List<WatchEvent> events = found.getOrDefault(entry.getKey(), List.of());
            WatchFilter.Payload payload = entry.getKey().filter().payload();
            List<Watcher> readers = entry.getValue();
            // Where very many ranges overlap, a copy of the events for each would not fit the heap.
            int sharers = bytes < MAX_IN_FLIGHT_BYTES ? readers.size() : 1;
            Iterator<EventBlock> cut = EventBlock.cut(events, payload, history, maxReplyBytes, sharers, false);
            List<EventBlock> blocks = new ArrayList<>(1);
            cut.forEachRemaining(blocks::add);
            for (EventBlock block : blocks) {
                bytes += block.weight();
            }
            for (Watcher watcher : readers) {
                deliveries.add(Delivery.found(watcher, blocks, next));
            }
        }
        long size = bytes;
        inFlightBytes.addAndGet(size);
        loop.deliver(deliveries, () -> {
            long before = inFlightBytes.getAndAdd(-size);
            if (before > MAX_IN_FLIGHT_BYTES) {
                stepper.schedule();
            }
        });
    }

    /** Matches events to requests. Returns null above the match limit; a few requests never exceed it. */
    private @Nullable Map<GroupKey, List<WatchEvent>> find(Slice slice, List<Request> requests) {
        Map<GroupKey, List<WatchEvent>> found = new HashMap<>();
        WatcherIndex<GroupKey> index = new WatcherIndex<>();
        for (Request request : requests) {
            GroupKey wanted = new GroupKey(request.filter(), request.from());
            if (found.putIfAbsent(wanted, new ArrayList<>()) == null) {
                index.add(wanted.filter().range(), wanted);
            }
        }
        long limit = Math.max(MAX_MATCHES, MATCHES_PER_EVENT * slice.events().size());
        matches = 0;
        for (WatchEvent event : slice.events()) {
            if (matches > limit) {
                return null;
            }
            Change change = event.change();
            index.forEachWatching(change.key(), wanted -> {
                if (event.revision() >= wanted.from() && wanted.filter().kindIncluded(change)) {
                    found.getOrDefault(wanted, List.of()).add(event);
                    matches++;
                }
            });
        }
        return found;
    }

    /** The events of consecutive, complete revisions. */
    private record Slice(List<WatchEvent> events, long next) {}

    /** Returns null if the first revision is too large for a slice. */
    private @Nullable Slice read(long from) throws CompactedException {
        long to = history.currentRevision();
        if (from > to) {
            return new Slice(List.of(), from);
        }
        List<WatchEvent> events = new ArrayList<>();
        Revision next = history.changesBetween(
                new Revision(from, 0),
                new Revision(to + 1, 0),
                sliceRevisions,
                MAX_SLICE_REPLIES * maxReplyBytes,
                (change, previousBytes) -> events.add(new WatchEvent(change)));
        if (next.sub() > 0) {
            return next.main() == from ? null : new Slice(List.of(), next.main());
        }
        adapt(events, history.gaps().distance(from, next.main()));
        return new Slice(events, next.main());
    }

    /** Sizes the next slice from the bytes per revision of this one. */
    private void adapt(List<WatchEvent> events, long revisions) {
        long bytes = 1;
        for (WatchEvent event : events) {
            bytes += event.weight();
        }
        sliceRevisions = Math.clamp(SLICE_BYTES * revisions / bytes, 1, MAX_SLICE_REVISIONS);
    }
}
