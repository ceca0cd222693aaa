package io.metastore.bench.cluster;

import io.metastore.bench.client.AuthTokens;
import io.metastore.bench.load.Loads;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;

/**
 * One side of a comparison.
 *
 * @param name the name for column headers
 * @param auth whether the load runs as a user who may access the benchmark's keys only
 * @param remark returns a note from the server's own counters, after all measurements
 */
public record ServerSetup(
        String name, ServerProgram program, boolean auth, Function<ServerProcess, Optional<String>> remark) {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration AUTH_TIMEOUT = Duration.ofSeconds(30);

    /** Long enough that no token expires while its server is suspended. */
    private static final Duration TOKEN_TTL = Duration.ofDays(1);

    static ServerSetup plain(String name, ServerProgram program) {
        return new ServerSetup(name, program, false, server -> Optional.empty());
    }

    ServerSetup withAuth() {
        return new ServerSetup(
                name + " with auth", program.with("--auth-token-ttl=" + TOKEN_TTL.toSeconds()), true, remark);
    }

    /** Reports how many audit lines were lost. Both counters are cumulative since the server started. */
    ServerSetup withAudit(Path log) {
        String title = name + " with audit";
        return new ServerSetup(title, program.with("--audit-log=" + log), auth, server -> {
            String metrics = metrics(server);
            long written = counter(metrics, "metastore_audit_written_total");
            long lost = counter(metrics, "metastore_audit_lost_total");
            return Optional.of(title + ": " + written + " lines written, " + lost + " lost");
        });
    }

    /** Reports interruptions of the continuous backup, during which it costs nothing. */
    ServerSetup withBackup(Path directory) {
        String title = name + " with backup";
        return new ServerSetup(title, program.with("--backup-dir=" + directory), auth, server -> {
            long interruptions = counter(metrics(server), "metastore_backup_interruptions_total");
            return Optional.of(title + ": " + interruptions + " interruptions");
        });
    }

    /** Runs once after the servers have started, and returns the tokens that clients must send. */
    public AuthTokens prepare(Loads loads) {
        return auth
                ? loads.driver()
                        .admin(AUTH_TIMEOUT)
                        .enableAuth(loads.keys().all().key())
                : AuthTokens.NONE;
    }

    private static String metrics(ServerProcess server) {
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
