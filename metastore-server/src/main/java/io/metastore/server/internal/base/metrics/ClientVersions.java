package io.metastore.server.internal.base.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micrometer.core.instrument.Tags;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Counts calls by the client-api-version header (etcd: v3rpc/interceptor.go). Every call carries the header and it
 * rarely changes, so the last value is cached to avoid allocation. Thread-safe.
 */
public final class ClientVersions {
    private static final String UNKNOWN = "unknown";
    /** Bounds label cardinality. Further versions count as unknown. */
    private static final int MAX_VERSIONS = 100;
    /** A longer value counts as unknown too. */
    private static final int MAX_VERSION_BYTES = 32;

    /** The calls of one version. */
    public static final class Calls {
        private static final int UNARY = 0;
        private static final int STREAM = 1;

        private final Counts byType = new Counts(2);

        public void count(boolean isStream) {
            byType.add(isStream ? STREAM : UNARY, 1);
        }
    }

    /** A header value and its counters. */
    private static final class VersionCounters {
        private final byte[] bytes;
        private final Calls calls;

        VersionCounters(byte[] bytes, Calls calls) {
            this.bytes = bytes;
            this.calls = calls;
        }
    }

    private final Calls unknown = new Calls();
    private final Map<String, Calls> versions = new ConcurrentHashMap<>(Map.of(UNKNOWN, unknown));
    private volatile VersionCounters last = new VersionCounters(new byte[0], unknown);

    ClientVersions(Metrics metrics) {
        metrics.counters(
                "etcd_server_client_requests_total",
                "The total number of client requests per client version.",
                this::counts);
    }

    /** Returns the counters for calls without the header. */
    public Calls unknown() {
        return unknown;
    }

    /** Returns the counters for a header value. Does not retain the array. */
    public Calls of(byte[] version) {
        VersionCounters before = last;
        if (Arrays.equals(before.bytes, version)) {
            return before.calls;
        }
        if (version.length > MAX_VERSION_BYTES) {
            return unknown;
        }
        String text = new String(version, UTF_8);
        Calls calls = versions.get(text);
        if (calls == null) {
            calls = versions.size() < MAX_VERSIONS ? versions.computeIfAbsent(text, name -> new Calls()) : unknown;
        }
        last = new VersionCounters(version.clone(), calls);
        return calls;
    }

    private Map<Tags, Number> counts() {
        Map<Tags, Number> counts = new HashMap<>();
        versions.forEach((version, calls) -> {
            put(counts, version, "unary", calls.byType.sum(Calls.UNARY));
            put(counts, version, "stream", calls.byType.sum(Calls.STREAM));
        });
        return counts;
    }

    private static void put(Map<Tags, Number> counts, String version, String type, long calls) {
        if (calls > 0) {
            counts.put(Tags.of("client_api_version", version, "type", type), calls);
        }
    }
}
