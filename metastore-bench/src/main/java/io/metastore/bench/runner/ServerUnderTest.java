package io.metastore.bench.runner;

import io.metastore.bench.client.http2.Endpoint;
import io.metastore.bench.cluster.GcLog;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.measure.ProcessUsage;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A server being measured; for a cluster, its leader.
 *
 * @param pid 0 if unknown
 * @param cluster empty for a server that this tool did not start, which is never suspended
 * @param process null in the same case
 */
public record ServerUnderTest(
        String name,
        Endpoint endpoint,
        long pid,
        List<ServerProcess> cluster,
        @Nullable ServerProcess process) {
    public static ServerUnderTest running(String name, Endpoint endpoint, long pid) {
        return new ServerUnderTest(name, endpoint, pid, List.of(), null);
    }

    /** Starts a cluster. */
    public static ServerUnderTest start(ServerLauncher launcher, ServerProgram program, int members) {
        List<ServerProcess> cluster = launcher.startCluster(program, members);
        ServerProcess leader = launcher.leaderOf(cluster);
        return new ServerUnderTest(program.name(), leader.endpoint(), leader.pid(), cluster, leader);
    }

    /** Suspends a single member. Larger clusters keep running, because their election timeouts would fire on resuming. */
    public void freeze() {
        if (cluster.size() == 1) {
            cluster.get(0).freeze();
        }
    }

    public void thaw() {
        cluster.forEach(ServerProcess::thaw);
    }

    public Optional<GcLog> gcLog() {
        return process == null ? Optional.empty() : Optional.of(process.gcLog());
    }

    /** Returns the resource usage of the process so far. */
    public Map<String, Object> resources() {
        Map<String, Object> now = new LinkedHashMap<>();
        if (pid != 0 && ProcessUsage.HAS_PROC) {
            ProcessUsage.Memory memory = ProcessUsage.memory(pid);
            now.put("rss_bytes", memory.residentBytes());
            now.put("peak_bytes", memory.peakBytes());
            now.put("cpu_seconds", ProcessUsage.cpuNanos(pid) / 1e9);
        }
        gcLog().ifPresent(gc -> {
            now.put("gc_pauses", gc.pauses());
            now.put("gc_pause_ms", gc.totalMillis());
            now.put("gc_longest_ms", gc.longestMillis());
        });
        return now;
    }
}
