package io.metastore.bench.jmh;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;
import org.openjdk.jmh.infra.BenchmarkParams;
import org.openjdk.jmh.infra.IterationParams;
import org.openjdk.jmh.profile.InternalProfiler;
import org.openjdk.jmh.results.AggregationPolicy;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.ScalarResult;

/**
 * A JMH profiler that counts the objects allocated per operation; JMH's own counts only bytes. It compares two heap
 * histograms that include unreachable objects, so a garbage collection during an iteration makes the result NaN.
 */
public final class AllocatedObjects implements InternalProfiler {
    private static final Pattern TOTAL = Pattern.compile("^Total +(\\d+)", Pattern.MULTILINE);

    private long objectsBefore;
    private long collectionsBefore;

    @Override
    public String getDescription() {
        return "Objects allocated per operation. The young generation must hold one iteration's garbage.";
    }

    @Override
    public void beforeIteration(BenchmarkParams benchmark, IterationParams iteration) {
        ManagementFactory.getMemoryMXBean().gc();
        collectionsBefore = collections();
        objectsBefore = objects();
    }

    @Override
    public List<ScalarResult> afterIteration(
            BenchmarkParams benchmark, IterationParams iteration, IterationResult result) {
        double allocated = objects() - objectsBefore;
        // JMH would average an omitted result as 0.
        double perOperation = collections() == collectionsBefore
                ? allocated / result.getMetadata().getAllOps()
                : Double.NaN;
        return List.of(new ScalarResult("objects", perOperation, "objects/op", AggregationPolicy.AVG));
    }

    private static long collections() {
        return ManagementFactory.getGarbageCollectorMXBeans().stream()
                .mapToLong(GarbageCollectorMXBean::getCollectionCount)
                .sum();
    }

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
}
