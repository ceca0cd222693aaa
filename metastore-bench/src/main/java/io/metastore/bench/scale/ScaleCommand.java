package io.metastore.bench.scale;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerOptions;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.measure.Json;
import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.measure.Sample;
import io.metastore.bench.runner.BenchCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code scale}: prints the cost of an operation as one dimension grows. */
@Command(
        name = "scale",
        description =
                "Measures the cost of an operation at growing sizes, on a new MetaStore server for each" + " size.",
        mixinStandardHelpOptions = true)
public final class ScaleCommand extends BenchCommand {
    private static final long QUOTA_BYTES = 64L << 30;
    private static final List<String> COLUMNS =
            List.of("curve", "size", "operation", "per second", "server CPU µs/op", "P99 ms", "resident MiB");

    @Option(
            names = "--curves",
            split = ",",
            description = "keys, values, connections, watchers, leases, revisions (default: all)")
    private List<String> curves = new ArrayList<>();

    @Option(names = "--most", description = "largest size (${DEFAULT-VALUE})")
    private long max = 10_000_000;

    @Option(
            names = "--curve-seconds",
            description = "time budget per curve; sizes that exceed it are reported as left out (${DEFAULT-VALUE})")
    private int curveSeconds = 400;

    @Option(
            names = "--window-seconds",
            defaultValue = "2",
            description = "length of each measurement (${DEFAULT-VALUE})")
    private double windowSeconds;

    @Option(
            names = "--warmup-seconds",
            defaultValue = "15",
            description = "warm-up before the measurement (${DEFAULT-VALUE})")
    private double warmupSeconds;

    @Mixin
    private final ServerOptions servers = new ServerOptions();

    @Option(names = "--json", description = "JSON result file")
    private @Nullable Path json;

    @Override
    protected int run(PrintWriter out) throws IOException {
        if (!(windowSeconds > 0 && windowSeconds <= 600 && warmupSeconds >= 0 && warmupSeconds <= 600)) {
            throw new IllegalArgumentException(
                    "duration out of range, in seconds: %s, %s".formatted(windowSeconds, warmupSeconds));
        }
        List<Curve> chosen = (curves.isEmpty() ? Curve.labels() : curves)
                .stream().map(Curve::labelled).toList();
        ServerProgram program = servers.metastore().with("--max-leases=0"); // the lease curve exceeds a million leases
        List<Map<String, Object>> numbers = new ArrayList<>();
        List<String> skipped = new ArrayList<>();
        out.print(Markdown.table(COLUMNS, List.of()));
        try (ServerLauncher launcher = new ServerLauncher(servers.workDir, QUOTA_BYTES, 4, List.of(program))) {
            for (Curve curve : chosen) {
                long begin = System.nanoTime();
                Duration last = Duration.ZERO;
                for (int size : curve.sizes(max)) {
                    Duration spent = Duration.ofNanos(System.nanoTime() - begin);
                    if (spent.plus(last).toSeconds() > curveSeconds) {
                        skipped.add(
                                String.format(Locale.ROOT, "%s %,d: beyond %d s", curve.label(), size, curveSeconds));
                        continue;
                    }
                    for (Sample point : measure(launcher, program, curve, size, skipped)) {
                        out.println(line(point));
                        numbers.add(point.figures());
                    }
                    out.flush();
                    last = Duration.ofNanos(System.nanoTime() - begin).minus(spent);
                }
            }
        }
        skipped.forEach(line -> out.println("left out: " + line));
        if (json != null) {
            Files.writeString(json, Json.write(Map.of("points", numbers, "left_out", skipped)));
        }
        return numbers.isEmpty() ? 1 : 0;
    }

    private List<Sample> measure(
            ServerLauncher launcher, ServerProgram program, Curve curve, int size, List<String> skipped) {
        ServerProcess server = launcher.startFresh(program);
        try {
            return curve.measure(
                    new Curve.Bench(launcher, server, Numbers.duration(warmupSeconds), Numbers.duration(windowSeconds)),
                    size);
        } catch (IllegalStateException | IllegalArgumentException e) {
            skipped.add(String.format(Locale.ROOT, "%s %,d: %s", curve.label(), size, e.getMessage()));
            return List.of();
        } finally {
            launcher.stop(server);
            launcher.delete(server.dir());
        }
    }

    private static String line(Sample point) {
        return String.format(
                Locale.ROOT,
                "| %s | %,.0f | %s | %,.0f | %s | %.2f | %s |",
                point.figures().get("curve"),
                point.number("size"),
                point.figures().get("operation"),
                point.number("per_second"),
                Numbers.format("%.1f", point.number("server_cpu_us_per_op")),
                point.number("p99_us") / 1e3,
                Numbers.format("%.0f", point.number("resident_mib")));
    }
}
