package io.metastore.bench.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.client.EtcdClient;
import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.client.http2.Endpoint;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.ClientKind;
import io.metastore.bench.driver.Driver;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.LoadTarget;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.Loads;
import io.metastore.bench.load.Values;
import io.metastore.server.MetaStoreServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the default scenarios briefly, on little data, against an embedded member. */
@Timeout(180)
@Tag("long")
class ScenariosTest {
    private static final double SCALE = 0.03; // Scales the data down to two pages of a paginated list.

    private MetaStoreServer server;
    private LoadTarget target;
    private final Map<ClientKind, EtcdClient> clients = new EnumMap<>(ClientKind.class);

    @BeforeEach
    void start(@TempDir Path dir) throws Exception {
        server = MetaStoreServer.builder().dataDir(dir).build().start();
        target = LoadTarget.of(
                new ClientEventLoop(),
                Endpoint.parse(server.clientEndpoints().get(0).toString()),
                1,
                0);
    }

    @AfterEach
    void stop() throws Exception {
        clients.values().forEach(EtcdClient::close);
        target.close();
        server.close();
    }

    private Loads loads(Dataset dataset, ClientKind kind) {
        return new Loads(
                new Driver(target, clients.computeIfAbsent(kind, target::connect)), dataset.keys(), dataset.values());
    }

    private LoadResult run(Scenario scenario) {
        return scenario.load()
                .run(
                        loads(scenario.dataset(), scenario.client()),
                        new Window(scenario.inFlight(), Duration.ZERO, Duration.ofMillis(2)));
    }

    @Test
    void theFixedRateRowHasFiveRounds() {
        assertThat(ReportScenarios.of(Profile.STANDARD))
                .filteredOn(row -> row.arguments().contains("--rate=2000"))
                .extracting(WorkloadScenario::rounds)
                .containsExactly(5);
    }

    @Test
    void everyScenarioAcceptsCorrectResponses() {
        Set<Dataset> loaded = new HashSet<>();
        List<Scenario> scenarios = Scenarios.defaults(SCALE);
        assertThat(scenarios).map(Scenario::id).hasSize(12 * 2 + 7 * 4 * 3).doesNotHaveDuplicates();
        for (Scenario scenario : scenarios) {
            if (loaded.add(scenario.dataset())) {
                scenario.dataset().writer().accept(loads(scenario.dataset(), ClientKind.OWN));
            }
            LoadResult result = run(scenario);
            assertThat(result.errorTexts()).as(scenario.id()).isEmpty();
            assertThat(result.operations()).as(scenario.id()).isGreaterThanOrEqualTo(scenario.inFlight());
        }
    }

    @Test
    void everyScenarioThatReadsValuesRejectsWrongOnes() {
        Set<Dataset> loaded = new HashSet<>();
        List<Scenario> readers = Scenarios.defaults(0.003).stream()
                .filter(scenario ->
                        scenario.id().matches("app/(?!put|lock|list-keys-only).*|sweep/(limit|sort|revision)/.*/100B"))
                .toList();
        assertThat(readers).hasSize(30);
        for (Scenario scenario : readers) {
            Dataset dataset = scenario.dataset();
            if (loaded.add(dataset)) {
                Values truncated = new Values(dataset.values().valueBytes() - 1);
                dataset.writer().accept(new Loads(loads(dataset, ClientKind.OWN).driver(), dataset.keys(), truncated));
            }
            LoadResult result = run(scenario);
            assertThat(result.operations()).as(scenario.id()).isZero();
            assertThat(result.errorTexts().toString()).as(scenario.id()).contains("wrong value");
        }
    }

    @Test
    void wrongKeysVersionsAndCountsAreErrors() {
        Dataset dataset = Dataset.filled("/k/", 3, 8);
        Loads loads = loads(dataset, ClientKind.OWN);
        dataset.writer().accept(loads);
        Map<String, ExpectedKeys> checks = Map.of(
                "wrong key at position 0",
                        ExpectedKeys.consecutive(loads, 1, 2, 1).outOf(3),
                "version 1 instead of 2",
                        ExpectedKeys.consecutive(loads, 0, 2, 2).outOf(3),
                "2 key-values instead of 3", ExpectedKeys.consecutive(loads, 0, 3, 1),
                "count 3 instead of 2", ExpectedKeys.consecutive(loads, 0, 2, 1),
                "wrong value at position 0",
                        ExpectedKeys.consecutive(loads, 0, 2, 1).outOf(3).withoutValues());
        checks.forEach((problem, check) -> {
            LoadResult result = loads.driver()
                    .runOnce(
                            "range", Dataset.TIMEOUT, Call.of(loads.keys().all().withLimit(2), check));
            assertThat(result.errorTexts()).containsOnlyKeys("WRONG_ANSWER: " + problem);
        });
    }
}
