package io.metastore.bench.measure;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.TreeMap;

/** The cumulative CPU time of the server and its threads, this process, and the whole machine. */
public record CpuSample(
        long atNanos, long serverNanos, long clientNanos, long machineNanos, Map<String, Long> serverThreads) {
    private static final Path MACHINE_STAT = Path.of("/proc/stat");
    private static final int PROCESSORS = Runtime.getRuntime().availableProcessors();

    /**
     * The CPU time between two samples. The foreign share is the fraction of the machine used by neither client nor
     * server. Server threads whose names differ only by a number are summed. An unknown time is negative, and an
     * unknown share is NaN.
     */
    public record Use(
            long nanos, long serverNanos, long clientNanos, double foreignShare, Map<String, Long> serverThreads) {
        /** Returns the server's CPU time, or NaN if it is unknown. */
        public double serverSeconds() {
            return serverNanos < 0 ? Double.NaN : serverNanos / 1e9;
        }

        /** Replaces the elapsed time with one that excludes the sampling itself. */
        public Use withNanos(long elapsed) {
            return new Use(elapsed, serverNanos, clientNanos, foreignShare, serverThreads);
        }
    }

    /** Takes a sample. The list is empty if the server is remote or its process is unknown. */
    public static CpuSample take(List<Long> serverPids) {
        Map<String, Long> threads = new HashMap<>();
        for (long pid : serverPids) {
            ProcessUsage.threadNanos(pid).forEach((name, used) -> threads.merge(name, used, Long::sum));
        }
        LongSummaryStatistics servers =
                serverPids.stream().mapToLong(ProcessUsage::cpuNanos).summaryStatistics();
        return new CpuSample(
                System.nanoTime(),
                serverPids.isEmpty() || servers.getMin() < 0 ? ProcessUsage.UNKNOWN_NANOS : servers.getSum(),
                ProcessUsage.cpuNanos(ProcessHandle.current().pid()),
                Files.isReadable(MACHINE_STAT)
                        ? parseMachineNanos(ProcessUsage.read(MACHINE_STAT))
                        : ProcessUsage.UNKNOWN_NANOS,
                threads);
    }

    public Use until(CpuSample later) {
        long nanos = later.atNanos - atNanos;
        long server = serverNanos < 0 ? ProcessUsage.UNKNOWN_NANOS : later.serverNanos - serverNanos;
        long client = later.clientNanos - clientNanos;
        double foreign = machineNanos < 0
                ? Double.NaN
                : (double) Math.max(0, later.machineNanos - machineNanos - Math.max(0, server) - client);
        Map<String, Long> threads = new TreeMap<>(later.serverThreads);
        // The sum for a name drops when one of its threads exits.
        threads.replaceAll((name, used) -> Math.max(0, used - serverThreads.getOrDefault(name, 0L)));
        return new Use(nanos, server, client, nanos == 0 ? 0 : foreign / nanos / PROCESSORS, threads);
    }

    /** User, nice, system and stolen time. Interrupt time is left out: most of it is the load's own loopback traffic. */
    static long parseMachineNanos(String stat) {
        String[] fields = stat.lines().findFirst().orElseThrow().trim().split("\\s+", -1);
        long ticks = 0;
        for (int i : new int[] {1, 2, 3, 8}) {
            ticks += i < fields.length ? Long.parseLong(fields[i]) : 0;
        }
        return ticks * ProcessUsage.NANOS_PER_TICK;
    }
}
