package io.metastore.embedded.internal.watches;

import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.WatchResponse;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The position of a watch in its cluster's history. Confined to the multiplexer's executor. */
final class WatchCursor {
    /** 0 until the first registration of a watch that starts at the next change. */
    private long next;
    /** The events of revision {@link #next} that were taken. A stream can break between its fragments. */
    private long taken;

    // The current registration can repeat the revisions below the floor, and this many events of the floor.
    private long floor;
    private long repeated;

    private long clusterId;
    private @Nullable String history;
    private long seenRevision;

    /** Takes the cluster that has the revision before {@code next}, or 0 if that is unknown. */
    WatchCursor(long next, long clusterId) {
        this.next = next;
        this.clusterId = clusterId;
        this.seenRevision = clusterId == 0 ? 0 : next - 1;
    }

    /** Whether only some events of revision {@link #next} were taken. */
    boolean isInsideRevision() {
        return taken > 0;
    }

    long next() {
        return next;
    }

    long clusterId() {
        return clusterId;
    }

    /** Returns the highest revision that any member has reported. */
    long seenRevision() {
        return seenRevision;
    }

    boolean isOtherCluster(ResponseHeader header) {
        return clusterId != 0 && isGenuine(header) && header.getClusterId() != clusterId;
    }

    /** Cluster IDs derive from flags, so a store that was emptied, restored or forced can differ only in its history. */
    boolean isOtherHistory(ResponseHeader header, @Nullable String serverHistory) {
        return history != null && serverHistory != null && !history.equals(serverHistory) && !isOtherCluster(header);
    }

    boolean isAheadOf(ResponseHeader header) {
        return isGenuine(header) && header.getRevision() < seenRevision;
    }

    /** etcd's gRPC proxy makes up the header for a watch that joins another. */
    private static boolean isGenuine(ResponseHeader header) {
        return header.getClusterId() != 0;
    }

    void observe(ResponseHeader header) {
        if (isGenuine(header)) {
            history = isOtherCluster(header) ? null : history;
            clusterId = header.getClusterId();
            seenRevision = Math.max(seenRevision, header.getRevision());
        }
    }

    void onRegistered(long currentRevision) {
        if (next == 0) {
            next = currentRevision + 1;
        }
        floor = next;
        repeated = taken;
    }

    void observeHistory(@Nullable String serverHistory) {
        history = serverHistory == null ? history : serverHistory;
    }

    void onProgress(long revision) {
        if (taken == 0) {
            next = Math.max(next, revision + 1);
        }
    }

    /** Advances past a response, and returns the events that are new. */
    List<Event> take(WatchResponse response) {
        List<Event> fresh = new ArrayList<>(response.getEventsCount());
        long revision = 0;
        for (Event event : response.getEventsList()) {
            revision = event.getKv().getModRevision();
            if (revision == floor && repeated > 0) {
                repeated--;
            } else if (revision >= floor) {
                taken = revision == next ? taken + 1 : 1;
                next = revision;
                fresh.add(event);
            }
        }
        if (revision >= floor && !response.getFragment()) {
            next = revision + 1;
            taken = 0;
        }
        return fresh;
    }
}
