package io.metastore.embedded.internal.calls;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.metastore.api.rpc.RangeRequest;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * Remembers which cluster served the latest scans. A watch that follows a scan gets only its revision, which means nothing if
 * the cluster was replaced in between. Thread-safe.
 */
public final class ScanOrigins {
    private static final int CAPACITY = 1024;

    private record Position(RangeRequest keys, long revision) {}

    @GuardedBy("this")
    private final SequencedMap<Position, Long> clusterIds = new LinkedHashMap<>();

    public synchronized void record(RangeRequest keys, long revision, long clusterId) {
        clusterIds.put(new Position(keys, revision), clusterId);
        if (clusterIds.size() > CAPACITY) {
            clusterIds.pollFirstEntry();
        }
    }

    /** Returns 0 if no such scan is known. */
    public synchronized long clusterOf(RangeRequest keys, long revision) {
        return clusterIds.getOrDefault(new Position(keys, revision), 0L);
    }

    public synchronized void clear() {
        clusterIds.clear();
    }
}
