package io.metastore.server.internal.features.diagnostics.stats;

import io.grpc.Status;
import io.metastore.api.EtcdException;
import io.metastore.server.internal.features.diagnostics.sampling.Traffic;
import io.metastore.server.internal.features.diagnostics.sampling.TrafficReport;
import io.metastore.server.internal.features.diagnostics.sampling.TrafficReport.HotKey;
import io.metastore.server.internal.features.diagnostics.sampling.TrafficReport.Requests;
import io.metastore.server.internal.services.gateway.HttpStatus;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.http.Reports;
import io.metastore.storage.internal.Refusal;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.PrefixQuery;
import io.metastore.storage.mvcc.PrefixReader;
import io.metastore.storage.mvcc.PrefixReport;
import io.metastore.storage.mvcc.PrefixReport.Prefix;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code GET /metastore/stats/prefixes}, {@code .../hot-keys} and {@code .../clients} as
 * JSON, or as text with {@code format=text}. With auth enabled they require the root role, by a token sent as
 * for the gateway or by the client's certificate. Errors have etcd's codes and texts in the gateway's format.
 * <p>Keys are shown as text, with bytes other than printable ASCII escaped as {@code \xhh}.
 */
public final class StatsEndpoint implements Reports {
    private static final String STATS = PATH_PREFIX + "stats/";
    private static final int DEFAULT_TOP = 20;
    private static final int DEFAULT_DEPTH = 2;

    private final Access access;
    private final PrefixReader prefixes;
    private final @Nullable Traffic traffic;
    private final Executor admin;

    /**
     * Creates the endpoint.
     * @param traffic null if sampling is disabled
     * @param admin builds the responses
     */
    public StatsEndpoint(Access access, PrefixReader prefixes, @Nullable Traffic traffic, Executor admin) {
        this.access = access;
        this.prefixes = prefixes;
        this.traffic = traffic;
        this.admin = admin;
    }

    @Override
    public CompletableFuture<Answer> answer(
            String path,
            Map<String, List<String>> parameters,
            @Nullable String authorization,
            @Nullable String certifiedName) {
        try {
            access.requireAdmin(authorization, certifiedName);
            Parameters parsed = new Parameters(parameters);
            boolean text = parsed.oneOf("format", "json", "text").equals("text");
            Supplier<StatsReport> report = reportAt(path, parsed);
            if (report == null) {
                return CompletableFuture.completedFuture(refusal(Status.NOT_FOUND.withDescription("Not Found")));
            }
            parsed.requireNoOthers();
            return CompletableFuture.supplyAsync(report, admin)
                    .thenApply(result -> text
                            ? new Answer(HttpStatus.OK, "text/plain; charset=utf-8", result.text())
                            : new Answer(HttpStatus.OK, "application/json", result.json()))
                    .exceptionally(failure -> refusal(Status.INTERNAL.withDescription(failure.toString())));
        } catch (EtcdException refused) {
            return CompletableFuture.completedFuture(refusal(refused.error().status()));
        } catch (RejectedExecutionException full) {
            return CompletableFuture.completedFuture(
                    refusal(Refusal.REPORT_QUEUE.refuse().status()));
        } catch (Parameters.WrongParameterException wrong) {
            return CompletableFuture.completedFuture(
                    refusal(Status.INVALID_ARGUMENT.withDescription(wrong.getMessage())));
        }
    }

    /**
     * Returns null for an unknown path.
     */
    private @Nullable Supplier<StatsReport> reportAt(String path, Parameters parsed)
            throws Parameters.WrongParameterException {
        int top = parsed.number("top", DEFAULT_TOP, 1, PrefixQuery.MAX_TOP);
        return switch (path) {
            case STATS + "prefixes" -> {
                PrefixQuery query = new PrefixQuery(
                        Key.of(parsed.text("below", "")),
                        Key.of(parsed.notEmpty("separator", "/")),
                        parsed.number("depth", DEFAULT_DEPTH, 1, PrefixQuery.MAX_DEPTH),
                        top,
                        PrefixQuery.Order.valueOf(
                                parsed.oneOf("order", "keys", "bytes").toUpperCase(Locale.ROOT)));
                yield () -> prefixes(query);
            }
            case STATS + "hot-keys" -> {
                Traffic sampled = sampled();
                yield () -> hotKeys(sampled.report(top));
            }
            case STATS + "clients" -> {
                Traffic sampled = sampled();
                boolean connections =
                        parsed.oneOf("by", "address", "connection").equals("connection");
                yield () -> clients(sampled.report(top), connections);
            }
            default -> null;
        };
    }

    private Traffic sampled() throws Parameters.WrongParameterException {
        if (traffic == null) {
            throw new Parameters.WrongParameterException("requests are not sampled: --traffic-sampling is 0");
        }
        return traffic;
    }

    private StatsReport prefixes(PrefixQuery query) {
        long since = System.nanoTime();
        PrefixReport report = prefixes.read(query);
        List<List<Object>> rows = report.prefixes().stream()
                .map(prefix -> List.<Object>of(
                        prefix.name().toString(), prefix.depth(), prefix.keys(), prefix.bytes(), prefix.bytesExact()))
                .toList();
        Prefix total = report.total();
        return new StatsReport()
                .fact("revision", report.revision())
                .fact("keys", total.keys())
                .fact("bytes", total.bytes())
                .fact("bytesExact", total.bytesExact())
                .fact("keysMissingAtMost", report.missing())
                .fact("keysRead", report.keysRead())
                .fact("millis", TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - since))
                .table("prefixes", List.of("prefix", "depth", "keys", "bytes", "bytesExact"), rows);
    }

    private static StatsReport hotKeys(TrafficReport report) {
        List<String> columns =
                List.of("key", "rangeEnd", "requests", "requestsAtLeast", "requestsAtMost", "requestsPerSecond");
        return sampleSummary(report)
                .table("reads", columns, rows(report.reads(), report))
                .table("writes", columns, rows(report.writes(), report));
    }

    private static List<List<Object>> rows(List<HotKey> keys, TrafficReport report) {
        return keys.stream()
                .map(hot -> row(
                        List.of(
                                hot.key().toString(),
                                hot.end() == null ? "" : hot.end().toString()),
                        hot.requests(),
                        report))
                .toList();
    }

    private static StatsReport clients(TrafficReport report, boolean connections) {
        return sampleSummary(report)
                .table(
                        connections ? "connections" : "clients",
                        List.of(
                                "address",
                                "via",
                                "user",
                                "requests",
                                "requestsAtLeast",
                                "requestsAtMost",
                                "requestsPerSecond"),
                        (connections ? report.connections() : report.clients())
                                .stream()
                                        .map(client -> row(
                                                List.of(client.address(), client.via(), client.user()),
                                                client.requests(),
                                                report))
                                        .toList());
    }

    private static StatsReport sampleSummary(TrafficReport report) {
        return new StatsReport()
                .fact("sampledOneOf", report.every())
                .fact("seconds", report.time().toSeconds())
                .fact("samples", report.samples())
                .fact("samplesLost", report.lost())
                .fact("requests", report.samples() * report.every());
    }

    private static List<Object> row(List<String> labels, Requests requests, TrafficReport report) {
        List<Object> row = new ArrayList<>(labels);
        row.add(requests.about());
        row.add(requests.atLeast());
        row.add(requests.atMost());
        row.add(Math.round(1000.0 * requests.about() / Math.max(1, report.time().toMillis())));
        return row;
    }

    private static Answer refusal(Status status) {
        return new Answer(HttpStatus.of(status.getCode()), "application/json", HttpStatus.json(status));
    }
}
