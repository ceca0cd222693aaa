package io.metastore.bench.compare;

import static io.metastore.bench.measure.Numbers.requireRange;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerOptions;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.driver.Window;
import io.metastore.bench.measure.Numbers;
import io.metastore.bench.scenario.Timing;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options of {@code compare}. The hidden ones are deprecated, and remain because they were released. */
final class CompareOptions {
    @Option(names = "--etcd", description = "etcd executable (default: from PATH)")
    @Nullable
    Path etcd;

    @Option(names = "--baseline", description = "launcher of another MetaStore build to compare with, instead of etcd")
    @Nullable
    Path baseline;

    @Mixin
    final ServerOptions servers = new ServerOptions();

    @Option(
            names = {"--etcd-arg", "--baseline-arg"},
            description = "extra argument for etcd or the baseline; repeatable")
    List<String> etcdArguments = new ArrayList<>();

    @Option(names = "--json", description = "JSON result file (${DEFAULT-VALUE})")
    Path json = Path.of("compare.json");

    @Option(names = "--rows", split = ",", description = "row IDs, prefixes, or patterns with * (default: app/,sweep/)")
    List<String> rows = new ArrayList<>();

    @Option(names = "--list-rows", description = "print all row IDs, or those that --rows selects, and exit")
    boolean listRows;

    @Option(names = "--connections", description = "connections of our own client (${DEFAULT-VALUE})")
    int connections = 4;

    @Option(names = "--alternations", description = "pairs of windows per row (${DEFAULT-VALUE})")
    int alternations = 5;

    @Option(names = "--starts", description = "times to repeat the throughput rows on new servers (${DEFAULT-VALUE})")
    int starts = 1;

    @Option(
            names = "--window-seconds",
            description = "length of a window (app rows 0.6 or 1, sweep rows 0.2, others 4)")
    @Nullable
    Double windowSeconds;

    @Option(
            names = "--lead-seconds",
            description = "unmeasured load before each window (app and sweep rows up to 0.1, others 1)")
    @Nullable
    Double leadSeconds;

    @Option(
            names = "--warmup-seconds",
            description = "warm-up before the first row of a kind; later rows get a third. By default, app and sweep"
                    + " rows stop early once the JIT compilers are idle (3 to 24, depending on the row)")
    @Nullable
    Double warmupSeconds;

    @Option(
            names = "--data-scale",
            defaultValue = "1",
            description =
                    "multiplies the data and history of the app, sweep, footprint, cold and install rows (${DEFAULT-VALUE})")
    double dataScale;

    @Option(
            names = "--max-foreign-percent",
            hidden = true,
            defaultValue = "10",
            description = "CPU share of other processes above which an alternation counts as disturbed"
                    + " (${DEFAULT-VALUE})")
    double maxForeignPercent;

    @Option(
            names = "--retries",
            description = "disturbed alternations to repeat per row (app and sweep rows 0, others 3)")
    @Nullable
    Integer retries;

    @Option(
            names = "--quiet-wait-seconds",
            description = "longest wait for an idle machine before an alternation (app and sweep rows 0, others 20)")
    @Nullable
    Integer quietWaitSeconds;

    @Option(
            names = "--no-freeze",
            hidden = true,
            description = "leave the other server running instead of suspending it")
    boolean noFreeze;

    @Option(names = "--quota-backend-bytes", description = "passed to both servers (${DEFAULT-VALUE})")
    long quotaBytes = 16L << 30;

    @Option(
            names = "--scale-keys",
            hidden = true,
            description = "keys of 100 bytes in the scale rows (${DEFAULT-VALUE})")
    int scaleKeys = 10_000_000;

    @Option(
            names = "--snapshot-gigabytes",
            hidden = true,
            defaultValue = "1",
            description = "data size for snapshot-1g (${DEFAULT-VALUE})")
    double snapshotGigabytes;

    @Option(
            names = "--defrag-gigabytes",
            hidden = true,
            defaultValue = "5",
            description = "data size for defrag-5g, half of it overwritten (${DEFAULT-VALUE})")
    double defragGigabytes;

    @Option(names = "--churn-seconds", description = "duration of the disk-churn row (${DEFAULT-VALUE})")
    int churnSeconds = 1_200;

    /** Applies {@code --data-scale} to a count. */
    int scaled(int count) {
        return (int) Math.max(1, count * dataScale);
    }

    ServerLauncher launcher(List<ServerProgram> programs) throws IOException {
        return new ServerLauncher(servers.workDir, quotaBytes, connections, programs);
    }

    Window warmUpWindow(int inFlight) {
        return new Window(inFlight, Duration.ZERO, warmup(Timing.LONG));
    }

    Duration window(Timing timing) {
        return Numbers.duration(Objects.requireNonNullElse(windowSeconds, timing.window));
    }

    Duration lead(Timing timing) {
        return Numbers.duration(Objects.requireNonNullElse(leadSeconds, timing.lead));
    }

    /** Returns the pause after resuming a server. It is short, because the server's work in it is not measured. */
    Duration settle(Timing timing) {
        return timing.isBrief() ? Duration.ofMillis(5) : window(timing).dividedBy(8);
    }

    Duration warmup(Timing timing) {
        return Numbers.duration(Objects.requireNonNullElse(warmupSeconds, timing.warmup));
    }

    int retries(Timing timing) {
        return Objects.requireNonNullElse(retries, timing.isBrief() ? 0 : 3);
    }

    int quietWaitSeconds(Timing timing) {
        return Objects.requireNonNullElse(quietWaitSeconds, timing.isBrief() ? 0 : 20);
    }

    void check() {
        if (etcd != null && baseline != null) {
            throw new IllegalArgumentException("--etcd and --baseline cannot be combined");
        }
        requireRange("--alternations", alternations, 1, 1_000);
        requireRange("--retries", retries, 0, 1_000);
        requireRange("--starts", starts, 1, 100);
        requireRange("--quiet-wait-seconds", quietWaitSeconds, 0, 3_600);
        requireRange("--window-seconds", windowSeconds, 0, 3_600);
        requireRange("--lead-seconds", leadSeconds, 0, 3_600);
        requireRange("--warmup-seconds", warmupSeconds, 0, 3_600);
        requireRange("--data-scale", dataScale, 0.001, 100);
        requireRange("--churn-seconds", churnSeconds, 1, 86_400);
        requireRange("--connections", connections, 1, 1_000);
        checkGigabytes(snapshotGigabytes);
        checkGigabytes(defragGigabytes);
    }

    private static void checkGigabytes(double gigabytes) {
        if (!(gigabytes > 0 && gigabytes <= 100)) {
            throw new IllegalArgumentException("the size must be above 0 and at most 100 gigabytes: " + gigabytes);
        }
    }
}
