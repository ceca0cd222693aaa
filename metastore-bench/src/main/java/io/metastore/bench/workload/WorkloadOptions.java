package io.metastore.bench.workload;

import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.client.http2.Endpoint;
import io.metastore.bench.driver.ClientKind;
import io.metastore.bench.driver.LoadTarget;
import io.metastore.bench.driver.Plan;
import io.metastore.bench.measure.Numbers;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options that all workloads share. The defaults are the parameters that axfor/MetaStore published. */
final class WorkloadOptions {
    @Option(names = "--endpoint", description = "host:port of the server (${DEFAULT-VALUE})")
    String endpoint = "127.0.0.1:2379";

    @Option(
            names = "--client",
            description = "${COMPLETION-CANDIDATES} (${DEFAULT-VALUE}). Own: a minimal low-overhead client. Jetcd:"
                    + " etcd's Java client, with one blocking thread per worker")
    ClientKind client = ClientKind.OWN;

    @Option(
            names = {"--connections", "--conns"},
            description = "connections, or jetcd clients, that the workers share (${DEFAULT-VALUE})")
    int connections = 1;

    @Option(names = "--workers", description = "number of workers, each with one operation in flight")
    int workers;

    @Option(names = "--ops", description = "operations of each worker, instead of a time")
    long operations;

    @Option(
            names = {"--seconds", "--duration"},
            description = "length of the load, instead of a number of operations")
    double seconds;

    @Option(
            names = "--rate",
            description = "total operations per second (open loop); latency counts from the scheduled start")
    double rate;

    @Option(
            names = "--limit-seconds",
            defaultValue = "600",
            description = "timeout for a fixed number of operations (${DEFAULT-VALUE})")
    double limitSeconds;

    @Option(
            names = "--warmup-seconds",
            defaultValue = "10",
            description = "jetcd warm-up, once per process (${DEFAULT-VALUE})")
    double warmupSeconds;

    @Option(names = "--key-prefix", description = "prefix for every key")
    String keyPrefix = "";

    @Option(names = "--strict", description = "fail on any error instead of allowing the published error rate")
    boolean strict;

    @Option(names = "--server-pid", description = "server process whose CPU and memory to report")
    long serverPid;

    @Option(names = "--disk", description = "directory on the server's disk; reports fsync latency and disk writes")
    @Nullable
    Path disk;

    @Option(names = "--disk-flushes", description = "fsyncs to time before the load (${DEFAULT-VALUE})")
    int diskFlushes = 1_000;

    @Option(names = "--json", description = "JSON result file")
    @Nullable
    Path json;

    LoadTarget target() {
        Numbers.requireRange("connections", connections, 1, 10_000);
        return LoadTarget.of(new ClientEventLoop(), Endpoint.parse(endpoint), connections, serverPid);
    }

    /** Returns the plan of a workload that defaults to a fixed number of operations. */
    Plan counted(int defaultWorkers, long defaultOperations) {
        return plan(defaultWorkers, seconds > 0 ? 0 : defaultOperations, 0);
    }

    /** Returns the plan of a workload that defaults to a fixed duration. */
    Plan timed(int defaultWorkers, double defaultSeconds) {
        return plan(defaultWorkers, 0, defaultSeconds);
    }

    private Plan plan(int defaultWorkers, long defaultOperations, double defaultSeconds) {
        if (operations < 0 || seconds < 0 || (operations > 0 && seconds > 0)) {
            throw new IllegalArgumentException("give a positive value for either --ops or --seconds");
        }
        long count = operations > 0 ? operations : defaultOperations;
        double length = seconds > 0 ? seconds : defaultSeconds;
        return new Plan(
                workers == 0 ? defaultWorkers : workers,
                count,
                Numbers.duration(count > 0 ? limitSeconds : length),
                rate);
    }

    /** Returns the client's warm-up time. Only jetcd needs one. */
    Duration warmUp() {
        return client == ClientKind.OWN ? Duration.ZERO : Numbers.duration(warmupSeconds);
    }
}
