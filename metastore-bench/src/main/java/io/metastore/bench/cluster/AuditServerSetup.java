package io.metastore.bench.cluster;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Optional;

/** A server with an audit log. Reports how many audit lines were lost. */
record AuditServerSetup(String name, ServerProgram program) implements ServerSetup {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    static AuditServerSetup of(String name, ServerProgram program, Path log) {
        return new AuditServerSetup(name, program.with("--audit-log=" + log));
    }

    /** Both counters are cumulative since the server started. */
    @Override
    public Optional<String> remark(ServerProcess server) {
        String metrics = metrics(server);
        return Optional.of(String.format(
                Locale.ROOT,
                "%s: %d lines written, %d lost",
                name,
                counter(metrics, "metastore_audit_written_total"),
                counter(metrics, "metastore_audit_lost_total")));
    }

    static String metrics(ServerProcess server) {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + server.endpoint() + "/metrics"))
                .timeout(TIMEOUT)
                .build();
        try {
            return HttpClient.newHttpClient()
                    .send(request, HttpResponse.BodyHandlers.ofString())
                    .body();
        } catch (IOException e) {
            throw new IllegalStateException("no metrics: " + e.getMessage(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    /** The value of a counter without labels in Prometheus' text format. */
    static long counter(String metrics, String name) {
        return metrics.lines()
                .filter(line -> line.startsWith(name + " "))
                .mapToLong(line ->
                        (long) Double.parseDouble(line.substring(name.length()).trim()))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("no metric " + name));
    }
}
