package io.metastore.bench.server;

import java.util.HashMap;
import java.util.Map;

/**
 * The resources that the members of a cluster have used together. A figure that is not available is NaN.
 *
 * @param values Prometheus metrics without their labels, and the counters of the members' disk
 * @param threadSeconds the CPU time of the live threads, by name without a number
 */
public record Usage(double seconds, Map<String, Double> values, Map<String, Double> threadSeconds) {
    static final String DISK_REQUESTS = "disk requests";
    static final String DISK_READ_BYTES = "disk read bytes";
    static final String DISK_WRITTEN_BYTES = "disk written bytes";

    private static final double MIB = 1 << 20;

    /** Subtracts every value, so the resident memory becomes its growth. */
    public Usage since(Usage earlier) {
        Map<String, Double> changes = new HashMap<>();
        values.forEach((name, value) -> changes.put(name, value - earlier.value(name)));
        Map<String, Double> threads = new HashMap<>();
        threadSeconds.forEach(
                (name, value) -> threads.put(name, value - earlier.threadSeconds.getOrDefault(name, 0.0)));
        return new Usage(seconds - earlier.seconds, changes, threads);
    }

    private double value(String name) {
        return values.getOrDefault(name, Double.NaN);
    }

    public double cpuSeconds() {
        return value("process_cpu_seconds_total");
    }

    public double cores() {
        return cpuSeconds() / seconds;
    }

    public double residentMib() {
        return value("process_resident_memory_bytes") / MIB;
    }

    public double logFsyncs() {
        return value("etcd_disk_wal_fsync_duration_seconds_count");
    }

    public double logBytes() {
        return value("etcd_disk_wal_write_bytes_total");
    }

    public double peerBytes() {
        return value("etcd_network_peer_sent_bytes_total");
    }

    public double writtenBytes() {
        return value(DISK_WRITTEN_BYTES);
    }

    public double readBytes() {
        return value(DISK_READ_BYTES);
    }

    public double diskRequests() {
        return value(DISK_REQUESTS);
    }

    public double gcPauseSeconds() {
        return values.getOrDefault("go_gc_duration_seconds_sum", value("metastore_gc_milliseconds_total") / 1000);
    }

    /** Only a Go server reports its allocations. */
    public double allocatedBytes() {
        return value("go_memstats_alloc_bytes_total");
    }

    public double allocatedObjects() {
        return value("go_memstats_mallocs_total");
    }
}
