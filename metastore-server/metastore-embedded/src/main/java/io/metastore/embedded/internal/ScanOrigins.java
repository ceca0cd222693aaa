package io.metastore.embedded.internal;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Remembers which cluster served the latest scans. A watch that follows a scan gets only its revision, which means nothing if
 * the cluster was replaced in between. Thread-safe.
 */
final class ScanOrigins {
    private static final int CAPACITY = 1024;

    private record Position(Keys keys, long revision) {}

    @GuardedBy("this")
    private final Map<Position, Long> clusterIds = new LinkedHashMap<>();

    synchronized void record(Keys keys, long revision, long clusterId) {
        clusterIds.put(new Position(keys, revision), clusterId);
        if (clusterIds.size() > CAPACITY) {
            clusterIds.remove(clusterIds.keySet().iterator().next());
        }
    }

    /** Returns 0 if no such scan is known. */
    synchronized long clusterOf(Keys keys, long revision) {
        return clusterIds.getOrDefault(new Position(keys, revision), 0L);
    }

    synchronized void clear() {
        clusterIds.clear();
    }
}
