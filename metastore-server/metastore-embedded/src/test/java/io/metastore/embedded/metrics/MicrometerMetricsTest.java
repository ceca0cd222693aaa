package io.metastore.embedded.metrics;

import static io.metastore.embedded.Checks.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.recipes.Claim;
import io.metastore.embedded.recipes.PeriodicTask;
import io.metastore.embedded.recipes.WorkQueue;
import io.metastore.embedded.testing.Ports;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.config.NamingConvention;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.micrometer.prometheusmetrics.PrometheusNamingConvention;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class MicrometerMetricsTest {
    private static final String RANGE = "etcdserverpb.KV/Range";

    /** A name, or a pattern for names. */
    private static final Pattern SELECTOR =
            Pattern.compile("(\\(metastore_\\)\\?)?\\b(etcd|grpc_server|metastore)_\\w+(\\(s_total\\)\\?)?");

    private final MeterRegistry registry = new SimpleMeterRegistry();
    private final MetricsSink sink = MicrometerMetrics.of(registry);

    @Test
    void queuePublishesItsBacklogUntilItIsClosed() throws Exception {
        try (MetaStore store = MetaStore.inMemory().metrics(sink).start()) {
            try (WorkQueue queue = WorkQueue.on(store.client(), "q/")) {
                queue.add("running");
                queue.add("bad");
                queue.add("delayed", Duration.ofDays(1));
                try (Claim running = queue.take()) {
                    queue.consume(1, 2, job -> Long.parseLong(job.value()));

                    await(() -> queueGauge("dead_letters") == 1
                            && count("metastore_queue_failures", "queue", "q/") == 2
                            && queueGauge("running_jobs") == 1
                            && queueGauge("oldest_job_seconds") > 0);
                    assertThat(queueGauge("jobs")).isEqualTo(2);
                    running.complete();

                    for (String outcome : List.of("completed", "failed", "dead_letter")) {
                        assertThat(count("metastore_queue_attempts", "outcome", outcome))
                                .isOne();
                        assertThat(count("metastore_queue_attempt_seconds", "outcome", outcome))
                                .isPositive();
                    }
                }
            }
            assertThat(registry.find("metastore_queue_jobs").meters()).isEmpty();
        }
    }

    @Test
    void taskPublishesItsLastSuccessAlsoAfterARestart() throws Exception {
        Duration period = Duration.ofDays(10_000);
        try (MetaStore store = MetaStore.inMemory().metrics(sink).start()) {
            long before = System.currentTimeMillis() / 1000;
            double success;
            try (PeriodicTask _ = PeriodicTask.start(store.client(), "report", period, () -> {})) {
                await(() -> lastSuccess() >= before);
                success = lastSuccess();
            }
            assertThat(registry.find("metastore_task_last_success_seconds").meters())
                    .isEmpty();

            try (PeriodicTask task = PeriodicTask.start(store.client(), "report", period, () -> {})) {
                task.whenReady().get();
                assertThat(lastSuccess()).isEqualTo(success);
            }
        }
    }

    @Test
    void changedScheduleIsNoSuccess() throws Exception {
        long lastRun = System.currentTimeMillis() - Duration.ofHours(10).toMillis();
        try (MetaStore store = MetaStore.inMemory().metrics(sink).start()) {
            store.client().put("report", "0");
            long revision = store.client().put("report", Long.toString(lastRun));
            try (PeriodicTask _ = startEvery(store, Duration.ofDays(1))) {
                await(() -> store.client().get("report/~due").isPresent());
            }
            try (PeriodicTask _ = startEvery(store, Duration.ofHours(1))) {
                await(() -> store.client().get("report").orElseThrow().modRevision() > revision);
            }

            try (PeriodicTask task = startEvery(store, Duration.ofHours(1))) {
                task.whenReady().get();
                assertThat(lastSuccess()).isEqualTo(lastRun / 1000.0);
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"-1, true", "365, false"})
    void deletedKeyKeepsTheLastSuccessUnlessItsClockWasAhead(int days, boolean kept) throws Exception {
        long success = System.currentTimeMillis() + Duration.ofDays(days).toMillis();
        try (MetaStore store = MetaStore.inMemory().metrics(sink).start()) {
            store.client().put("report/~due", success + " " + (success + 1) + " " + success);

            try (PeriodicTask _ = startEvery(store, Duration.ofDays(1))) {
                await(() -> store.client().get("report").isPresent());
                assertThat(lastSuccess()).isEqualTo(kept ? success / 1000.0 : 0);
            }
        }
    }

    private static PeriodicTask startEvery(MetaStore store, Duration pause) {
        return PeriodicTask.start(store.client(), "report", ZoneOffset.UTC, last -> last.plus(pause), () -> {});
    }

    @Test
    void taskThatReplacesAnotherKeepsTheMetric() throws Exception {
        try (MetaStore store = MetaStore.inMemory().metrics(sink).start()) {
            PeriodicTask old = PeriodicTask.start(store.client(), "report", Duration.ofDays(10_000), () -> {});
            try (PeriodicTask _ = PeriodicTask.start(store.client(), "report", Duration.ofMillis(100), () -> {})) {
                old.close();
                double closed = System.currentTimeMillis() / 1000.0;
                await(() -> lastSuccess() > closed);
            }
        }
    }

    private double lastSuccess() {
        return registry.get("metastore_task_last_success_seconds")
                .tag("task", "report")
                .gauge()
                .value();
    }

    private double queueGauge(String name) {
        return registry.get("metastore_queue_" + name)
                .tag("queue", "q/")
                .gauge()
                .value();
    }

    @Test
    void memberAndClientPublishUntilTheyAreClosed() throws Exception {
        URI url = Ports.freeUrl();
        try (RemoteClient client = MetaStore.remote(List.of(url)).metrics(sink).connect()) {
            CompletableFuture<?> read = client.async().get("k");
            await(() -> count("metastore_client_retries", "method", RANGE) > 0);
            assertThat(state("CONNECTED")).isZero();

            try (MetaStore store =
                    MetaStore.inMemory().listen(url).metrics(sink).start()) {
                read.get();
                System.gc(); // Micrometer holds the sources of values weakly

                await(() -> count("metastore_client_calls", "method", RANGE, "code", "OK") == 1
                        && count("metastore_client_call_seconds", "method", RANGE) > 0
                        && state("CONNECTED") == 1);
                await(() -> registry.getMeters().stream()
                        .anyMatch(meter -> meter.getId().getName().startsWith("grpc_server_started")));
                assertThat(registry.get("etcd_server_has_leader")
                                .tag(
                                        "member_id",
                                        Long.toHexString(
                                                store.client().admin().status().memberId()))
                                .gauge()
                                .value())
                        .isEqualTo(1);
            }
        }
        assertThat(registry.getMeters()).isEmpty();
    }

    static List<NamingConvention> conventions() {
        NamingConvention standard = new PrometheusNamingConvention();
        return List.of(standard, new PrometheusNamingConvention() {}, standard::name);
    }

    @ParameterizedTest
    @MethodSource("conventions")
    void alertsAndDashboardFindTheirSeriesBesideTheHostsGrpcServer(NamingConvention convention) throws Exception {
        PrometheusMeterRegistry host = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        host.config().namingConvention(convention);
        host.counter("grpc_server_started_total", "service", "shop.Orders").increment();
        try (MetaStore store = MetaStore.inMemory()
                .listen(Ports.freeUrl())
                .metrics(MicrometerMetrics.of(host))
                .start()) {
            CompletableFuture<?> event = new CompletableFuture<>();
            store.client().watch("k", change -> event.complete(null));
            store.client().put("k", "v");
            event.get();
            Set<String> own;
            try (InputStream in =
                    store.clientEndpoints().get(0).resolve("/metrics").toURL().openStream()) {
                own = names(new String(in.readAllBytes(), UTF_8));
            }
            Path monitoring = Path.of("../src/main/dist/monitoring");
            List<String> selectors = SELECTOR.matcher(Files.readString(monitoring.resolve("alerts.yml"))
                            + Files.readString(monitoring.resolve("dashboard.json")))
                    .results()
                    .map(MatchResult::group)
                    .filter(selector -> own.stream().anyMatch(name -> name.matches(selector)))
                    .distinct()
                    .toList();
            await(() -> host.scrape().contains("\nmetastore_grpc_server_handled_total{")
                    && host.scrape().contains("type=\"Put\""));

            Set<String> published = names(host.scrape());
            assertThat(selectors)
                    .hasSizeGreaterThan(20)
                    .allMatch(selector -> published.stream().anyMatch(name -> name.matches(selector)));
            assertThat(host.scrape().lines().filter(line -> line.startsWith("grpc_")))
                    .singleElement()
                    .asString()
                    .contains("shop.Orders");
        }
    }

    @Test
    void memberWithoutAQuorumReportsThatItHasNoLeader() throws Exception {
        MetaStore waiting = MetaStore.inMemory()
                .cluster("a", Map.of("a", Ports.freeUrl(), "b", Ports.freeUrl()))
                .flags("--membership-checks=false") // founds the cluster without b
                .metrics(sink)
                .startAsync();
        try (waiting) {
            await(() -> registry.find("etcd_server_has_leader").gauge() != null);
            assertThat(registry.get("etcd_server_has_leader").gauge().value()).isZero();
        }
        assertThat(registry.getMeters()).isEmpty();
    }

    private static Set<String> names(String scrape) {
        return scrape.lines().map(line -> line.split("[{ ]", 2)[0]).collect(Collectors.toSet());
    }

    private double count(String name, String... tags) {
        return registry.find(name).tags(tags).functionCounters().stream()
                .mapToDouble(FunctionCounter::count)
                .sum();
    }

    private double state(String state) {
        return registry.get("metastore_client_connection_state")
                .tag("state", state)
                .gauge()
                .value();
    }
}
