package io.metastore.server.compat.differential;

import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * The same watch stream on both sides. The run waits for both responses to each create and cancel. Events arrive
 * asynchronously and are compared at a {@link #barrier}: a progress response proves that all events up to its revision
 * were sent, so any event still missing is lost.
 */
final class StreamPair {

    private static final Duration BOUND = Duration.ofSeconds(20);
    private static final Duration PROGRESS_RETRY = Duration.ofMillis(50);
    /** The timeout for both servers to deliver the same events on a stream without progress notifications. */
    private static final Duration CONVERGENCE_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration CATCH_UP_PAUSE = Duration.ofMillis(250);

    private final Side firstSide;
    private final Side secondSide;
    private final WatchRecorder first;
    private final WatchRecorder second;
    /** The watch IDs that the server considers in use until the client cancels them. */
    private final Set<Long> ids = new TreeSet<>();
    /** Start revisions that may not be reached yet. */
    private final Map<Long, Long> starts = new TreeMap<>();

    private int live;
    private boolean halfClosed;

    StreamPair(Side firstSide, Side secondSide, boolean hasLeader) {
        this.firstSide = firstSide;
        this.secondSide = secondSide;
        this.first = WatchRecorder.open(firstSide, hasLeader);
        this.second = WatchRecorder.open(secondSide, hasLeader);
    }

    int live() {
        return live;
    }

    boolean halfClosed() {
        return halfClosed;
    }

    /** Returns the highest start revision of this stream's watches. */
    long latestStart() {
        return starts.values().stream().mapToLong(start -> start).max().orElse(0);
    }

    Set<Long> ids() {
        return ids;
    }

    /** Whether a watch on this stream expects periodic progress notifications at this revision. */
    boolean awaitsPeriodicProgress(long revision) {
        return reduce(first, recordings -> recordings.stream().anyMatch(each -> expectsProgress(each, revision)));
    }

    void create(WatchCreateRequest request, long compacted, LongSupplier fence) {
        int before = first.createResponses().size();
        first.create(request);
        second.create(request);
        both("answer to " + request, recorder -> recorder.createResponses().size() > before);
        WatchResponse a = masked(first.createResponses().get(before), firstSide);
        WatchResponse b = masked(second.createResponses().get(before), secondSide);
        compare("response to create " + request, a, b);
        if (a.getCanceled()) {
            return;
        }
        ids.add(a.getWatchId());
        starts.put(a.getWatchId(), request.getStartRevision());
        live++;
        if (request.getStartRevision() != 0 && request.getStartRevision() < compacted) {
            int newest = reduce(first, List::size) - 1;
            both("cancel of a watch below the compact revision", recorder -> cancels(recorder, newest) == 1);
            live--;
            starts.remove(a.getWatchId());
            compareCancels(newest);
            // The server keeps the watch, which blocks the stream's progress responses, until the client cancels it.
            cancel(a.getWatchId(), fence);
        }
    }

    void cancel(long watchId, LongSupplier fence) {
        if (!ids.remove(watchId)) {
            first.cancel(watchId);
            second.cancel(watchId);
            return; // the servers ignore the request; the next barrier detects an unexpected response
        }
        if (starts.containsKey(watchId)) {
            barrier(fence.getAsLong());
            starts.remove(watchId);
            live--;
        }
        int index = newestRecordingOf(watchId);
        int before = reduce(first, recordings -> recordings.get(index).cancels().size());
        first.cancel(watchId);
        second.cancel(watchId);
        both("response to cancel of watch " + watchId, recorder -> cancels(recorder, index) > before);
        compareCancels(index);
    }

    void sendNothing() {
        first.sendNothing();
        second.sendNothing();
    }

    void halfClose() {
        halfClosed = true;
        first.halfClose();
        second.halfClose();
    }

    void close(long revision) {
        barrier(revision);
        first.close();
        second.close();
    }

    /** Closes the streams without a final comparison, after the servers have exited or a difference was found. */
    void abandon() {
        first.close();
        second.close();
    }

    /**
     * Waits for all events up to the revision on both sides, and compares them. The revision must be newer than every
     * watch, because an older progress response proves nothing about a watch created later.
     */
    void barrier(long revision) {
        boolean provable = live > 0 && !halfClosed && starts.values().stream().allMatch(start -> start <= revision);
        if (provable) {
            awaitProgress(first, firstSide, revision);
            awaitProgress(second, secondSide, revision);
        } else {
            awaitEqual();
        }
        compareAll();
        if (provable) {
            settle(first);
            settle(second);
        }
    }

    /** Fails if a side violated an invariant or a stream closed. Cheap enough for every step. */
    void check() {
        check(first, firstSide);
        check(second, secondSide);
    }

    /** Waits until each watch with progress_notify has received another notification at this revision. */
    void awaitPeriodicProgress(long revision) {
        List<Integer> before = progressCounts(first);
        List<Integer> beforeSecond = progressCounts(second);
        awaitPeriodicProgress(first, firstSide, before, revision);
        awaitPeriodicProgress(second, secondSide, beforeSecond, revision);
        check();
    }

    private void awaitPeriodicProgress(WatchRecorder recorder, Side side, List<Integer> before, long revision) {
        boolean all = recorder.await(BOUND, () -> {
            for (int i = 0; i < before.size(); i++) {
                Recording recording = recorder.recordings().get(i);
                if (expectsProgress(recording, revision)
                        && (recording.progressCount() == before.get(i) || recording.progressRevision() != revision)) {
                    return false;
                }
            }
            return true;
        });
        if (!all) {
            throw new Difference("%s sends no periodic progress of revision %d to a watch that asked for it and is idle"
                    .formatted(side.name(), revision));
        }
    }

    private static boolean expectsProgress(Recording recording, long revision) {
        return recording.request().getProgressNotify()
                && recording.cancels().isEmpty()
                && recording.request().getStartRevision() <= revision;
    }

    private static List<Integer> progressCounts(WatchRecorder recorder) {
        return reduce(
                recorder,
                recordings -> recordings.stream().map(Recording::progressCount).toList());
    }

    private void awaitProgress(WatchRecorder recorder, Side side, long revision) {
        long deadline = System.nanoTime() + BOUND.toNanos();
        while (recorder.streamProgressRevision() < revision) {
            check(recorder, side);
            if (System.nanoTime() - deadline > 0) {
                throw new Difference("%s answers no progress request of a stream with %d watches at revision %d, had %d"
                        .formatted(side.name(), live, revision, recorder.streamProgressRevision()));
            }
            recorder.requestProgress(); // the server drops the request while a watch is catching up
            recorder.await(PROGRESS_RETRY, () -> recorder.streamProgressRevision() >= revision);
        }
    }

    /**
     * Without progress responses, waits until both sides are equal and idle for longer than the watch sync interval.
     */
    private void awaitEqual() {
        long deadline = System.nanoTime() + CONVERGENCE_TIMEOUT.toNanos();
        List<Integer> before = null;
        List<Integer> now = eventCounts(first);
        while ((!now.equals(before) || !now.equals(eventCounts(second))) && System.nanoTime() - deadline < 0) {
            first.await(CATCH_UP_PAUSE, () -> false);
            before = now;
            now = eventCounts(first);
        }
    }

    private static List<Integer> eventCounts(WatchRecorder recorder) {
        return reduce(
                recorder,
                recordings ->
                        recordings.stream().map(each -> each.events().size()).toList());
    }

    private void compareAll() {
        check();
        List<List<Event>> a = takeEvents(first);
        List<List<Event>> b = takeEvents(second);
        compare("number of watches", a.size(), b.size());
        for (int i = 0; i < a.size(); i++) {
            compareEvents(i, a.get(i), b.get(i));
            compareCancels(i);
        }
    }

    private void compareEvents(int index, List<Event> a, List<Event> b) {
        if (a.equals(b)) {
            return;
        }
        int at = 0;
        while (at < Math.min(a.size(), b.size()) && a.get(at).equals(b.get(at))) {
            at++;
        }
        WatchCreateRequest request =
                reduce(first, recordings -> recordings.get(index).request());
        throw new Difference("events of the watch {%s} differ at number %d of %d and %d%n  %s: %s%n  %s: %s"
                .formatted(
                        oneLine(request),
                        at,
                        a.size(),
                        b.size(),
                        firstSide.name(),
                        at < a.size() ? oneLine(a.get(at)) : "nothing",
                        secondSide.name(),
                        at < b.size() ? oneLine(b.get(at)) : "nothing"));
    }

    private void compareCancels(int index) {
        List<WatchResponse> a = cancelsOf(first, firstSide, index);
        List<WatchResponse> b = cancelsOf(second, secondSide, index);
        compare("cancels of watch number " + index, a, b);
    }

    private static List<WatchResponse> cancelsOf(WatchRecorder recorder, Side side, int index) {
        return reduce(
                recorder,
                recordings -> recordings.get(index).cancels().stream()
                        .map(each -> masked(each, side))
                        .toList());
    }

    private static List<List<Event>> takeEvents(WatchRecorder recorder) {
        return reduce(recorder, recordings -> {
            List<List<Event>> taken = new ArrayList<>();
            for (Recording recording : recordings) {
                taken.add(List.copyOf(recording.events()));
                recording.forgetEvents();
            }
            return taken;
        });
    }

    private void settle(WatchRecorder recorder) {
        reduce(recorder, recordings -> {
            recordings.forEach(Recording::settle);
            return null;
        });
    }

    private int newestRecordingOf(long watchId) {
        return reduce(first, recordings -> {
            for (int i = recordings.size() - 1; i >= 0; i--) {
                if (recordings.get(i).created().getWatchId() == watchId) {
                    return i;
                }
            }
            throw new IllegalStateException("no watch " + watchId);
        });
    }

    private static int cancels(WatchRecorder recorder, int index) {
        return reduce(
                recorder,
                recordings -> index < recordings.size()
                        ? recordings.get(index).cancels().size()
                        : 0);
    }

    private void both(String what, Function<WatchRecorder, Boolean> condition) {
        await(first, firstSide, what, condition);
        await(second, secondSide, what, condition);
    }

    private static void await(
            WatchRecorder recorder, Side side, String what, Function<WatchRecorder, Boolean> condition) {
        if (!recorder.await(BOUND, () -> condition.apply(recorder) || recorder.end() != null)
                || recorder.end() != null) {
            throw new Difference("%s sent no %s; its stream %s"
                    .formatted(side.name(), what, recorder.end() == null ? "is open" : "ended with " + recorder.end()));
        }
    }

    private static void check(WatchRecorder recorder, Side side) {
        if (recorder.violation() != null) {
            throw new Difference("%s: %s".formatted(side.name(), recorder.violation()));
        }
        if (recorder.end() != null) {
            throw new Difference("%s closed a watch stream: %s".formatted(side.name(), recorder.end()));
        }
    }

    private void compare(String what, Object a, Object b) {
        if (!a.equals(b)) {
            throw new Difference("%s%n  %s: %s%n  %s: %s"
                    .formatted(oneLine(what), firstSide.name(), oneLine(a), secondSide.name(), oneLine(b)));
        }
    }

    private static String oneLine(Object message) {
        return Rpc.abbreviate(message.toString().replaceAll("\\s+", " "));
    }

    private static WatchResponse masked(WatchResponse response, Side side) {
        return (WatchResponse) KnownDifference.maskHeaders(response, side.identity());
    }

    private static <T> T reduce(WatchRecorder recorder, Function<List<Recording>, T> query) {
        synchronized (recorder) {
            return query.apply(recorder.recordings());
        }
    }
}
