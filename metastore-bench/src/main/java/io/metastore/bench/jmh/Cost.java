package io.metastore.bench.jmh;

import com.sun.management.OperatingSystemMXBean;
import com.sun.management.ThreadMXBean;
import io.metastore.bench.server.Cluster;
import io.metastore.bench.server.Usage;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.ObjectName;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.profile.InternalProfiler;
import org.openjdk.jmh.results.AggregationPolicy;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.ScalarResult;
import org.openjdk.jmh.runner.IterationType;

/**
 * A JMH profiler for the server's CPU time, and for the allocations of client and server. JMH's own profilers would include
 * the start and the shutdown of the member, so {@link Server} starts and stops this one.
 *
 * <p>Counting objects takes two heap histograms with no collection between them. That would spare a measured iteration its
 * collections, so only the last warm-up iterations count objects.
 */
public final class Cost implements InternalProfiler {
    static final String CPU = "cpu-us-per-op";
    static final String BYTES = "bytes-per-op";
    static final String OBJECTS = "objects-per-op";

    private static final Pattern TOTAL = Pattern.compile("^Total +(\\d+)", Pattern.MULTILINE);
    private static final Pattern CLIENT_THREAD = Pattern.compile("jmh-worker|grpc-default-worker");
    private static final int COUNTING_ITERATIONS = 2;

    // JMH creates profilers and states separately, and runs one iteration at a time.
    private static volatile boolean countsObjects;
    private static volatile @Nullable Counters atStart;
    private static volatile @Nullable Counters used;

    private int warmUps;
    private double objectsPerOperation = Double.NaN;

    private record Counters(double cpuSeconds, double bytes, double objects, long collections) {}

    static void start(@Nullable Cluster process) throws InterruptedException {
        Usage usage = process == null ? null : process.usage();
        if (countsObjects) {
            ManagementFactory.getMemoryMXBean().gc();
        }
        atStart = read(usage, countsObjects ? objects() : Double.NaN, allocatedBytes());
    }

    static void stop(@Nullable Cluster process) throws InterruptedException {
        long bytes = allocatedBytes();
        double objects = countsObjects ? objects() : Double.NaN;
        Counters end = read(process == null ? null : process.usage(), objects, bytes);
        Counters start = Objects.requireNonNull(atStart);
        used = new Counters(
                end.cpuSeconds - start.cpuSeconds,
                end.bytes - start.bytes,
                end.objects - start.objects,
                end.collections - start.collections);
    }

    /** Adds a separate server's allocations to those of this JVM. */
    private static Counters read(@Nullable Usage server, double objects, long bytes) {
        long collections = ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                .sum();
        return server == null
                ? new Counters(embeddedCpuSeconds(), bytes, objects, collections)
                : new Counters(
                        server.cpuSeconds(),
                        bytes + server.allocatedBytes(),
                        objects + server.allocatedObjects(),
                        collections);
    }

    /** Everything but the client's threads counts as the member's, including the collector and the compilers. */
    private static double embeddedCpuSeconds() {
        ThreadMXBean threads = ManagementFactory.getPlatformMXBean(ThreadMXBean.class);
        long client = Arrays.stream(threads.getThreadInfo(threads.getAllThreadIds()))
                .filter(thread -> thread != null
                        && CLIENT_THREAD.matcher(thread.getThreadName()).find())
                .mapToLong(thread -> Math.max(0, threads.getThreadCpuTime(thread.getThreadId())))
                .sum();
        long process =
                ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getProcessCpuTime();
        return process < 0 ? Double.NaN : (process - client) / 1e9;
    }

    private static long allocatedBytes() {
        return ManagementFactory.getPlatformMXBean(ThreadMXBean.class).getTotalThreadAllocatedBytes();
    }

    /** Includes unreachable objects. */
    private static long objects() {
        try {
            Object histogram = ManagementFactory.getPlatformMBeanServer()
                    .invoke(
                            new ObjectName("com.sun.management:type=DiagnosticCommand"),
                            "gcClassHistogram",
                            new Object[] {new String[] {"-all"}},
                            new String[] {String[].class.getName()});
            Matcher total = TOTAL.matcher(histogram.toString());
            if (!total.find()) {
                throw new IllegalStateException("the heap histogram has no total");
            }
            return Long.parseLong(total.group(1));
        } catch (JMException failure) {
            throw new IllegalStateException("this JVM has no heap histogram", failure);
        }
    }

    @Override
    public String getDescription() {
        return "Server CPU time, and allocated bytes and objects, per operation";
    }

    @Override
    public void beforeIteration(BenchmarkParams benchmark, IterationParams iteration) {
        used = null;
        countsObjects =
                iteration.getType() == IterationType.WARMUP && ++warmUps > iteration.getCount() - COUNTING_ITERATIONS;
    }

    @Override
    public List<ScalarResult> afterIteration(
            BenchmarkParams benchmark, IterationParams iteration, IterationResult result) {
        Counters counters = used;
        if (counters == null) {
            return List.of();
        }
        double operations = result.getMetadata().getAllOps();
        if (countsObjects && counters.collections == 0) {
            objectsPerOperation = counters.objects / operations;
        }
        return Stream.of(
                        new ScalarResult(CPU, counters.cpuSeconds * 1e6 / operations, "us/op", AggregationPolicy.AVG),
                        new ScalarResult(BYTES, counters.bytes / operations, "B/op", AggregationPolicy.AVG),
                        new ScalarResult(OBJECTS, objectsPerOperation, "objects/op", AggregationPolicy.AVG))
                .filter(figure -> Double.isFinite(figure.getScore()))
                .toList();
    }
}
