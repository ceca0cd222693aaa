package io.metastore.server.internal.features.tracing.otel;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Metadata;
import io.metastore.internal.remote.ClientTls;
import io.netty.handler.ssl.SslContext;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * How spans are sent to the collector (otlptracegrpc: internal/otlpconfig/envconfig.go).
 *
 * @param tls null for plaintext
 * @param timeout covers all attempts to export one batch
 */
record CollectorSettings(@Nullable SslContext tls, Metadata headers, boolean gzip, Duration timeout) {
    private static final Logger LOG = LoggerFactory.getLogger(CollectorSettings.class);
    private static final int EXPORTER_TIMEOUT_MILLIS = 10_000;
    private static final int PROCESSOR_TIMEOUT_MILLIS = 30_000;

    /** @throws IllegalArgumentException if a TLS file is unusable. etcd then sends the spans in plaintext. */
    static CollectorSettings from(OtelEnvironment environment) {
        int timeoutMillis = Math.min(
                environment.number(environment.exporter("TIMEOUT"), 1, EXPORTER_TIMEOUT_MILLIS),
                environment.number("OTEL_BSP_EXPORT_TIMEOUT", 1, PROCESSOR_TIMEOUT_MILLIS));
        SslContext tls = tls(environment);
        Metadata headers = headers(environment);
        if (tls == null && !headers.keys().isEmpty()) {
            LOG.warn(
                    "sending headers to the trace collector without TLS; set OTEL_EXPORTER_OTLP_CERTIFICATE to protect them headers={}",
                    headers.keys());
        }
        return new CollectorSettings(tls, headers, gzip(environment), Duration.ofMillis(timeoutMillis));
    }

    /** Any variable that asks for TLS turns it on. Without a CA file, the host's CAs verify the collector. */
    private static @Nullable SslContext tls(OtelEnvironment environment) {
        List<String> used = new ArrayList<>();
        Path ca = file(environment, environment.exporter("CERTIFICATE"), used);
        Path certificate = null;
        Path key = null;
        for (String prefix : List.of("OTEL_EXPORTER_OTLP_TRACES_CLIENT_", "OTEL_EXPORTER_OTLP_CLIENT_")) {
            if (environment.isSet(prefix + "CERTIFICATE") && environment.isSet(prefix + "KEY")) {
                certificate = file(environment, prefix + "CERTIFICATE", used);
                key = file(environment, prefix + "KEY", used);
                break;
            }
        }
        if (key == null
                && (environment.isSet(environment.exporter("CLIENT_CERTIFICATE"))
                        || environment.isSet(environment.exporter("CLIENT_KEY")))) {
            throw new IllegalArgumentException(
                    "cannot use half a key pair: set both OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE and OTEL_EXPORTER_OTLP_CLIENT_KEY");
        }
        try {
            return !asksForTls(environment) && used.isEmpty()
                    ? null
                    : ClientTls.ofPem(ca, certificate, key).context();
        } catch (IllegalArgumentException unusable) {
            throw new IllegalArgumentException(
                    "cannot use " + String.join(", ", used) + ": " + unusable.getMessage(), unusable);
        }
    }

    /** The flag overrides the endpoint's address, but not its scheme. A misspelled boolean never selects plaintext. */
    private static boolean asksForTls(OtelEnvironment environment) {
        return !environment
                        .text(environment.exporter("INSECURE"))
                        .orElse("true")
                        .equalsIgnoreCase("true")
                || environment.isHttpsUrl(environment.exporter("ENDPOINT"));
    }

    private static @Nullable Path file(OtelEnvironment environment, String name, List<String> used) {
        Path file = environment.text(name).map(Path::of).orElse(null);
        if (file != null) {
            used.add(name);
        }
        return file;
    }

    private static Metadata headers(OtelEnvironment environment) {
        Metadata headers = new Metadata();
        environment.forEachPair(environment.exporter("HEADERS"), (name, value) -> {
            if (name.endsWith(Metadata.BINARY_HEADER_SUFFIX)) {
                headers.put(Metadata.Key.of(name, Metadata.BINARY_BYTE_MARSHALLER), value.getBytes(UTF_8));
            } else if (value.strip().chars().allMatch(c -> c >= ' ' && c <= '~')) {
                headers.put(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER), value.strip());
            } else {
                throw new IllegalArgumentException("not printable ASCII"); // gRPC would log the value
            }
        });
        return headers;
    }

    private static boolean gzip(OtelEnvironment environment) {
        String name = environment.exporter("COMPRESSION");
        String compression = environment.text(name).orElse("none");
        if (!compression.equals("gzip") && !compression.equals("none")) {
            environment.warnInvalid(name, "gzip or none");
        }
        return compression.equals("gzip");
    }
}
