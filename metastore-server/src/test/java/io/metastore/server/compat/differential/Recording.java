package io.metastore.server.compat.differential;

import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Records one watch on one side. During catch-up, the batching of events depends on timing, so they are stored as a
 * flat list. Invariants are checked as responses arrive, and the first violation is kept. Guarded by its {@link
 * WatchRecorder}.
 */
final class Recording {

    private final WatchCreateRequest request;
    private final WatchResponse created;
    private final List<Event> events = new ArrayList<>();
    private final List<WatchResponse> cancels = new ArrayList<>();
    private long lastRevision;
    private long progressRevision;
    private int progressCount;
    private boolean insideFragments;
    private boolean settled;
    private @Nullable String violation;

    Recording(WatchCreateRequest request, WatchResponse created) {
        this.request = request;
        this.created = created;
        this.lastRevision =
                request.getStartRevision() == 0 ? created.getHeader().getRevision() : request.getStartRevision() - 1;
    }

    WatchCreateRequest request() {
        return request;
    }

    WatchResponse created() {
        return created;
    }

    List<Event> events() {
        return events;
    }

    List<WatchResponse> cancels() {
        return cancels;
    }

    int progressCount() {
        return progressCount;
    }

    /** Revision of the newest progress response, 0 before the first. */
    long progressRevision() {
        return progressRevision;
    }

    @Nullable
    String violation() {
        return violation;
    }

    /** Marks the watch as synced: each later response has the events of one revision, which its header reports. */
    void settle() {
        settled = cancels.isEmpty() && request.getStartRevision() <= lastRevisionKnown();
    }

    /** Discards the events that have already been compared. */
    void forgetEvents() {
        events.clear();
    }

    void canceled(WatchResponse response) {
        check(response.getEventsCount() == 0, "a cancel has no events", response);
        cancels.add(response);
    }

    /** Records a progress notification for this watch or, with watch ID -1, for its whole stream. */
    void progress(WatchResponse response) {
        long revision = response.getHeader().getRevision();
        check(cancels.isEmpty(), "no progress after a cancel", response);
        check(revision >= request.getStartRevision(), "no progress below the start revision", response);
        check(revision >= lastRevision, "no progress below what was sent", response);
        check(revision >= progressRevision, "the progress revision never decreases", response);
        progressRevision = revision;
    }

    void periodicProgress(WatchResponse response) {
        check(request.getProgressNotify(), "no progress notification unless requested", response);
        progressCount++;
        progress(response);
    }

    void events(WatchResponse response) {
        List<Event> arrived = response.getEventsList();
        long first = arrived.get(0).getKv().getModRevision();
        long last = arrived.get(arrived.size() - 1).getKv().getModRevision();
        check(cancels.isEmpty(), "no event after a cancel", response);
        check(first >= request.getStartRevision(), "no event below the start revision", response);
        check(first > progressRevision, "no event at or below a progress revision", response);
        check(
                first > lastRevision || (insideFragments && first == lastRevision),
                "each revision is delivered once and completely",
                response);
        check(isAscending(arrived), "events come in revision order", response);
        check(response.getHeader().getRevision() >= last, "the header is not below the events", response);
        check(!response.getFragment() || request.getFragment(), "no fragments unless requested", response);
        if (settled) {
            check(first == last, "a live response holds one revision", response);
            check(
                    response.getHeader().getRevision() == last,
                    "a live response's header has the revision of its events",
                    response);
        }
        lastRevision = last;
        insideFragments = response.getFragment();
        events.addAll(arrived);
    }

    private long lastRevisionKnown() {
        return Math.max(
                Math.max(lastRevision, progressRevision), created.getHeader().getRevision());
    }

    private static boolean isAscending(List<Event> events) {
        for (int i = 1; i < events.size(); i++) {
            if (events.get(i).getKv().getModRevision()
                    < events.get(i - 1).getKv().getModRevision()) {
                return false;
            }
        }
        return true;
    }

    private void check(boolean holds, String rule, WatchResponse response) {
        if (!holds && violation == null) {
            violation = "\"%s\" is violated by %s on watch %s".formatted(rule, brief(response), brief(request));
        }
    }

    private static String brief(Object message) {
        return Rpc.abbreviate(message.toString().lines().map(String::strip).collect(Collectors.joining(" ")));
    }
}
