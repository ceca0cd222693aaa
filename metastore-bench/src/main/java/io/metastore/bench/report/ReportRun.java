package io.metastore.bench.report;

import io.metastore.bench.client.http2.Endpoint;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.measure.Sample;
import io.metastore.bench.runner.Rounds;
import io.metastore.bench.runner.ServerUnderTest;
import io.metastore.bench.runner.StartProbe;
import io.metastore.bench.scenario.Profile;
import io.metastore.bench.scenario.ReportScenarios;
import io.metastore.bench.scenario.WorkloadScenario;
import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/** Measures the selected rows that the recording lacks, part by part. Each part has its own servers. */
record ReportRun(ReportOptions options, ServerLauncher launcher, Recording recording, Checkpoint checkpoint) {
    private static final String ONE_MEMBER = "one-member";
    private static final String RESTART = "restart";
    private static final int VALUE_BYTES = 256;
    private static final Duration FILL_TIMEOUT = Duration.ofSeconds(60);

    void measure() {
        Profile profile = options.profile();
        if (select(RESTART, RESTART)) {
            recording.command(RESTART, "report --only=" + RESTART);
            Rounds.ofPrograms(launcher.programs()).measure(recording.samples(RESTART), profile.rounds(), this::restart);
            completed(RESTART);
        }
        measureOneMember(
                select(ONE_MEMBER, ReportScenarios.of(profile)),
                select(ONE_MEMBER, ReportScenarios.ofValueSizes(profile)));
        measureOnNewClusters(launcher.programs(), 3, select("three-members", ReportScenarios.ofThree(profile)));
        List<ServerProgram> inMemory = launcher.programs().stream()
                .map(program ->
                        program.name().equals(Recording.OURS) ? program.with("--storage-engine=memory") : program)
                .toList();
        measureOnNewClusters(inMemory, 1, select("memory-engine", ReportScenarios.ofMemoryEngine(profile)));
        if (options.chosen(MicroBenchmarks.KEY, MicroBenchmarks.KEY)
                && recording.object(MicroBenchmarks.KEY).isEmpty()) {
            MicroBenchmarks.run(profile, launcher.dir(), recording);
        }
        checkpoint.save(recording);
    }

    /** Measures the start of a new member, and its restart with 10,000 keys. */
    private void restart(ServerProgram program, Sample sample) {
        recording.attempt(RESTART, program.name(), launcher.dir(), () -> {
            KeySpace keys = new KeySpace("bench/key/", 10_000);
            StartProbe fresh = StartProbe.fresh(launcher, program);
            launcher.loads(fresh.server(), keys, VALUE_BYTES)
                    .fill(1, 16, FILL_TIMEOUT)
                    .orThrow();
            launcher.stop(fresh.server());
            StartProbe restart = StartProbe.restart(launcher, fresh.server(), keys, VALUE_BYTES);
            Map<String, Object> times = new LinkedHashMap<>();
            times.put("first_put_s", fresh.firstResponseSeconds());
            times.put("ready_s", fresh.readySeconds());
            times.put("restart_first_get_s", restart.firstResponseSeconds());
            times.put("restart_ready_s", restart.readySeconds());
            sample.figures().put("details", times);
        });
        launcher.killAll();
    }

    private List<WorkloadScenario> select(String part, List<WorkloadScenario> rows) {
        return rows.stream().filter(row -> select(part, row.id())).toList();
    }

    /** Returns whether to measure the row, and records the reason if it stays without a result. */
    private boolean select(String part, String row) {
        if (recording.isMeasured(row)) {
            return false;
        }
        if (options.endpoint != null && !part.equals(ONE_MEMBER)) {
            recording.skip(row, "external server");
            return false;
        }
        if (!options.chosen(part, row)) {
            recording.skip(row, "not selected for this run");
            return false;
        }
        recording.reset(row);
        return true;
    }

    private void measureOneMember(List<WorkloadScenario> smallValues, List<WorkloadScenario> valueSizes) {
        if (smallValues.isEmpty() && valueSizes.isEmpty()) {
            return;
        }
        List<ServerUnderTest> servers = options.endpoint == null
                ? start(launcher.programs(), 1)
                : List.of(ServerUnderTest.running(Recording.OURS, Endpoint.parse(options.endpoint), options.serverPid));
        ReportRows rows = new ReportRows(servers, 1, launcher.dir());
        rows.warmUp(options.profile());
        Consumer<String> afterRow = resourceRecorder(servers).andThen(this::completed);
        rows.run(smallValues, options.repeatTime(), recording, afterRow);
        rows.run(valueSizes, options.repeatTime(), recording, afterRow);
        if (options.endpoint != null) {
            rows.cleanUp();
        }
        launcher.killAll();
    }

    /** A resumed report keeps the resource figures of the servers that ran the most rows. */
    private Consumer<String> resourceRecorder(List<ServerUnderTest> servers) {
        List<Map<String, Object>> before =
                servers.stream().map(ServerUnderTest::resources).toList();
        Set<String> rows = new HashSet<>();
        return row -> {
            rows.add(row);
            if (rows.size() >= recording.number(Recording.RESOURCE_ROWS)) {
                recording.put(Recording.RESOURCE_ROWS, rows.size());
                for (int i = 0; i < servers.size(); i++) {
                    ServerUnderTest server = servers.get(i);
                    recording.putResources(server.name(), "before", before.get(i));
                    recording.putResources(server.name(), "after", server.resources());
                }
            }
        };
    }

    private void measureOnNewClusters(List<ServerProgram> programs, int members, List<WorkloadScenario> selected) {
        if (!selected.isEmpty()) {
            ReportRows rows = new ReportRows(start(programs, members), members, launcher.dir());
            rows.warmUp(options.profile());
            rows.run(selected, options.repeatTime(), recording, this::completed);
            launcher.killAll();
        }
    }

    private List<ServerUnderTest> start(List<ServerProgram> programs, int members) {
        return programs.stream()
                .map(program -> ServerUnderTest.start(launcher, program, members))
                .toList();
    }

    private void completed(String row) {
        launcher.checkOpen(); // An interrupted row must not be saved as a failure.
        checkpoint.save(recording);
        ServerLauncher.progress("[%s] %s".formatted(recording.fact("duration"), recording.line(row)));
    }
}
