package io.metastore.bench.workload;

import io.metastore.bench.measure.DiskProbe;
import io.metastore.bench.measure.DiskUse;
import io.metastore.bench.measure.Latency;
import io.metastore.bench.measure.Numbers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Measures the fsync latency of the server's disk and its I/O during a workload. */
record Disk(Path dir, Map<String, Object> flush, Optional<DiskUse> before) {
    /** Takes the initial sample. A flush count of 0 skips the fsync probe. */
    static Disk before(Path dir, int flushes) throws IOException {

        Map<String, Object> facts = new LinkedHashMap<>();
        if (flushes > 0) {
            Latency flush = DiskProbe.run(dir, flushes);
            facts.put("disk_flush_p50_us", Numbers.rounded(flush.p50Micros()));
            facts.put("disk_flush_p99_us", Numbers.rounded(flush.p99Micros()));
        }
        return new Disk(dir, facts, DiskUse.of(dir));
    }

    /** Returns the figures since the initial sample. They include the I/O of other processes. */
    Map<String, Object> after() throws IOException {
        Map<String, Object> facts = new LinkedHashMap<>(flush);
        Optional<DiskUse> after = DiskUse.of(dir);
        if (before.isPresent() && after.isPresent()) {
            DiskUse use = after.get().since(before.get());
            facts.put("disk_written_bytes", use.writtenBytes());
            facts.put("disk_writes", use.writes());
            facts.put("disk_flushes", use.flushes());
            facts.put("disk_read_bytes", use.readBytes());
        }
        return facts;
    }
}
