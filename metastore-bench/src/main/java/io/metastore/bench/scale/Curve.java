package io.metastore.bench.scale;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.LeaseLoads;
import io.metastore.bench.load.Loads;
import io.metastore.bench.load.WatchLoad;
import io.metastore.bench.measure.Sample;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** A dimension that grows, and the measurements at each size, each on a new server. */
enum Curve {
    /** The number of keys with 100-byte values. Measures random puts and gets, and a first page with its count. */
    KEYS(10_000, 100_000, 1_000_000, 10_000_000, 100_000_000),

    /** The value size in bytes. */
    VALUES(100, 1_024, 10_240, 102_400, 1_048_576),

    /** The number of connections, each with one call in flight. */
    CONNECTIONS_OPEN(1, 10, 100, 1_000, 5_000),

    /** The number of watchers, each on its own prefix. Measures the cost of an event that matches one of them. */
    WATCHERS(100, 1_000, 10_000, 100_000),

    /** The number of live leases. Measures granting them, further grants and revocations, and keep-alives. */
    LEASES(10_000, 100_000, 1_000_000),

    /** The number of uncompacted records of 10,000 keys. Measures the cost of compaction per record. */
    REVISIONS(10_000, 100_000, 1_000_000);

    /** A server and the durations of its measurements. */
    record Bench(ServerLauncher launcher, ServerProcess server, Duration warmup, Duration window) {
        Loads loads(int connections, int keys, int valueBytes) {
            return launcher.loads(server, connections, new KeySpace("bench/key/", keys), valueBytes);
        }

        Window plan(int inFlight) {
            return new Window(inFlight, warmup, window);
        }
    }

    private static final int CONNECTIONS = 4;
    private static final int IN_FLIGHT = 64;
    private static final int SMALL_VALUE = 100;
    private static final int VALUE = 256;
    private static final long TTL_SECONDS = 3_600;
    private static final Duration FILL_TIMEOUT = Duration.ofMinutes(30);

    @SuppressWarnings("ImmutableEnumChecker") // List.of returns an immutable list
    private final List<Integer> sizes;

    Curve(Integer... sizes) {
        this.sizes = List.of(sizes);
    }

    /** Returns the sizes up to the limit, in ascending order. */
    List<Integer> sizes(long max) {
        return sizes.stream().filter(size -> size <= max).toList();
    }

    String label() {
        return name().toLowerCase(java.util.Locale.ROOT).replace("_open", "");
    }

    static Curve labelled(String label) {
        for (Curve curve : values()) {
            if (curve.label().equals(label)) {
                return curve;
            }
        }
        throw new IllegalArgumentException("no curve %s, there are %s".formatted(label, labels()));
    }

    static List<String> labels() {
        return Stream.of(values()).map(Curve::label).toList();
    }

    List<Sample> measure(Bench bench, int size) {
        List<Sample> points = new ArrayList<>();
        BiConsumer<String, LoadResult> add =
                (operation, result) -> points.add(point(size, operation, result.orThrow()));
        Window usual = bench.plan(IN_FLIGHT);
        switch (this) {
            case KEYS -> {
                Loads loads = fill(bench.loads(CONNECTIONS, size, SMALL_VALUE));
                putAndGet(loads, usual, add);
                add.accept("count", loads.count(500, bench.plan(4)));
            }
            case VALUES -> {
                Loads loads = bench.loads(CONNECTIONS, 64, size);
                loads.fill(1, 4, FILL_TIMEOUT).orThrow();
                putAndGet(loads, bench.plan(16), add);
            }
            case CONNECTIONS_OPEN -> {
                fill(bench.loads(CONNECTIONS, 10_000, VALUE));
                putAndGet(bench.loads(size, 10_000, VALUE), bench.plan(size), add);
            }
            case WATCHERS -> {
                WatchLoad watch = new WatchLoad(size, size, Math.min(size, 1_000), VALUE);
                add.accept("put and event", watch.run(bench.loads(CONNECTIONS, 1, VALUE), usual));
            }
            case LEASES -> {
                LeaseLoads leases = bench.loads(CONNECTIONS, 1, VALUE).leases();
                add.accept("grant", leases.grant(TTL_SECONDS, size, FILL_TIMEOUT));
                add.accept("grant or revoke", leases.grantAndRevoke(TTL_SECONDS, usual));
                add.accept("keep-alive", leases.keepAlive(TTL_SECONDS, 1_000, usual));
            }
            case REVISIONS -> {
                int keys = Math.min(size, 10_000);
                Loads loads = fill(bench.loads(CONNECTIONS, keys, VALUE));
                loads.compact(FILL_TIMEOUT).orThrow();
                for (int written = 0; written < size; written += keys) {
                    fill(loads);
                }
                add.accept("record erased", loads.compact(FILL_TIMEOUT).withOperations(size));
            }
        }
        return points;
    }

    private static Loads fill(Loads loads) {
        loads.fill(100, 16, FILL_TIMEOUT).orThrow();
        return loads;
    }

    private static void putAndGet(Loads loads, Window window, BiConsumer<String, LoadResult> add) {
        add.accept("put", loads.put(window));
        add.accept("get", loads.get(window));
    }

    Sample point(long size, String operation, LoadResult result) {
        Sample point = new Sample(0);
        point.figures().put("curve", label());
        point.figures().put("size", size);
        point.figures().put("operation", operation);
        point.put("per_second", result.perSecond());
        point.put("server_cpu_us_per_op", result.serverMicrosPerOperation());
        point.put("p99_us", result.latency().p99Micros());
        point.put("resident_mib", result.serverMemory().residentMebibytes());
        return point;
    }
}
