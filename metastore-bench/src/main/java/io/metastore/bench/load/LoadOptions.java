package io.metastore.bench.load;

import io.metastore.bench.client.http2.Access;
import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.client.http2.Endpoint;
import io.metastore.bench.driver.LoadTarget;
import io.metastore.bench.driver.Window;
import io.metastore.bench.measure.Numbers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** Options that all loads share. */
public final class LoadOptions {
    @Option(
            names = "--endpoint",
            defaultValue = "127.0.0.1:2379",
            split = ",",
            description = "host:port of the server, or of several members (${DEFAULT-VALUE})")
    List<String> endpoints = List.of();

    @Option(names = "--connections", description = "connections (${DEFAULT-VALUE})")
    int connections = 4;

    @Option(names = "--in-flight", description = "calls in flight, over all connections (${DEFAULT-VALUE})")
    int inFlight = 50;

    @Option(names = "--value-bytes", description = "value size (${DEFAULT-VALUE})")
    int valueBytes = 256;

    @Option(names = "--keys", description = "number of keys (${DEFAULT-VALUE})")
    int keys = 100_000;

    @Option(names = "--key-prefix", description = "key prefix (${DEFAULT-VALUE})")
    String keyPrefix = "bench/key/";

    @Option(names = "--seconds", defaultValue = "10", description = "length of the measurement (${DEFAULT-VALUE})")
    double seconds;

    @Option(
            names = "--warmup-seconds",
            defaultValue = "3",
            description = "warm-up before the measurement (${DEFAULT-VALUE})")
    double warmupSeconds;

    @Option(names = "--server-pid", split = ",", description = "server processes whose CPU and memory to report")
    List<Long> serverPids = new ArrayList<>();

    @Option(names = "--fill", description = "put every key of the key space first")
    boolean fill;

    @Option(names = "--json", description = "print the result as JSON")
    boolean json;

    LoadTarget target() {
        Numbers.requireRange("connections", connections, 1, 10_000);
        return new LoadTarget(
                new ClientEventLoop(),
                endpoints.stream().map(Endpoint::parse).toList(),
                connections,
                serverPids,
                Access.PLAIN);
    }

    Window plan() {
        return new Window(inFlight, Numbers.duration(warmupSeconds), window());
    }

    Duration window() {
        return Numbers.duration(seconds);
    }
}
