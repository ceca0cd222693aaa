package io.metastore.bench.report;

import io.metastore.bench.client.http2.Endpoint;
import io.metastore.bench.cluster.Environment;
import io.metastore.bench.cluster.LaunchOptions;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.runner.ServerUnderTest;
import io.metastore.bench.scenario.Profile;
import io.metastore.bench.scenario.ReportScenarios;
import io.metastore.bench.scenario.WorkloadScenario;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code report}: writes the performance report from new measurements or from a recording. */
@Command(
        name = "report",
        description = "Measures MetaStore, alternating with etcd if available, and writes the performance"
                + " report as Markdown, HTML, charts and JSON.",
        mixinStandardHelpOptions = true)
public final class ReportCommand implements Callable<Integer> {
    private static final long QUOTA_BYTES = 16L << 30;

    @Spec
    @SuppressWarnings("NullAway.Init") // set by picocli
    private CommandSpec spec;

    @Mixin
    private final ReportOptions options = new ReportOptions();

    @Override
    public Integer call() throws IOException {
        PrintWriter out = spec.commandLine().getOut();
        Recording recording;
        Recording earlier;
        try {
            options.check();
            // Reads the earlier figures first, because this run may overwrite their file.
            earlier = options.against == null ? null : ReportFiles.read(options.against);
            if (options.from != null) {
                recording = ReportFiles.read(options.from);
            } else {
                // Rounds the figures through JSON, so that --from reproduces the report exactly.
                recording = Recording.read(measure().toJson());
            }
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.commandLine(), String.valueOf(e.getMessage()), e);
        }
        ReportFiles files = new ReportFiles(options.out);
        files.write(recording, options.from == null);
        out.println(files.markdown());
        out.println(files.html());
        if (earlier != null) {
            out.print(Agreement.of(earlier, recording));
        }
        out.flush();
        return 0;
    }

    private Recording measure() throws IOException {
        List<ServerProgram> programs = new ArrayList<>();
        if (options.endpoint == null) {
            options.etcd()
                    .ifPresent(etcd -> programs.add(
                            new ServerProgram(Recording.ETCD, etcd, options.etcdArguments).withGcLogging()));
            programs.add(
                    ServerProgram.of(Recording.OURS, options.metastore, ServerProgram.BUILT, options.metastoreArguments)
                            .withGcLogging());
        }
        Profile profile = options.profile();
        long start = System.nanoTime();
        try (ServerLauncher launcher =
                new ServerLauncher(new LaunchOptions(options.workDir, QUOTA_BYTES, 4), programs)) {
            List<ServerUnderTest> servers = new ArrayList<>();
            Map<String, Object> environment = new LinkedHashMap<>(Environment.describe(launcher));
            for (ServerProgram program : programs) {
                if (program.name().equals(Recording.OURS)) {
                    environment.put("release", program.release().orElse("unknown release"));
                }
            }
            Recording recording = Recording.begin(profile, names(programs), environment);
            recording.put(Recording.REPEAT_SECONDS, options.repeatTime().toSeconds());
            if (options.endpoint != null) {
                servers.add(
                        ServerUnderTest.running(Recording.OURS, Endpoint.parse(options.endpoint), options.serverPid));
                recording.skip(RestartRuns.ID, "the server was running before");
            } else if (options.chosen(RestartRuns.ID)) {
                RestartRuns.run(launcher, profile.rounds(), recording);
            } else {
                recording.skip(RestartRuns.ID, "not chosen for this run");
            }
            for (ServerProgram program : programs) {
                servers.add(ServerUnderTest.leaderOf(launcher.startCluster(program, 1), launcher));
            }
            measure(servers, profile, launcher, recording);
            launcher.stopAll();
            measureOnNewClusters(programs, 3, ReportScenarios.ofThree(profile), launcher, recording);
            List<ServerProgram> inMemory = programs.stream()
                    .map(program ->
                            program.name().equals(Recording.OURS) ? program.with("--storage-engine=memory") : program)
                    .toList();
            measureOnNewClusters(inMemory, 1, ReportScenarios.ofMemoryEngine(profile), launcher, recording);
            if (options.chosen("jmh")) {
                MicroBenchmarks.run(profile, launcher.dir(), recording);
            }
            recording.environment(
                    "duration", String.format(Locale.ROOT, "%.1f minutes", (System.nanoTime() - start) / 60e9));
            return recording;
        }
    }

    private void measure(List<ServerUnderTest> servers, Profile profile, ServerLauncher launcher, Recording recording) {
        ReportRows measurement = new ReportRows(servers, profile, options::chosen, launcher.dir());
        measurement.warmUp(1);
        servers.forEach(one -> recording.putResources(one.name(), "before", one.resources()));
        measurement.run(ReportScenarios.of(profile), options.repeatTime(), recording);
        measurement.run(ReportScenarios.ofValueSizes(profile), options.repeatTime(), recording);
        servers.forEach(one -> recording.putResources(one.name(), "after", one.resources()));
        measurement.cleanUp();
    }

    private void measureOnNewClusters(
            List<ServerProgram> programs,
            int members,
            List<WorkloadScenario> rows,
            ServerLauncher launcher,
            Recording recording) {
        if (programs.isEmpty()) {
            rows.forEach(row -> recording.skip(row.id(), "the server was running before"));
        } else if (rows.stream().map(WorkloadScenario::id).noneMatch(options::chosen)) {
            rows.forEach(row -> recording.skip(row.id(), "not chosen for this run"));
        } else {
            List<ServerUnderTest> leaders = programs.stream()
                    .map(program -> ServerUnderTest.leaderOf(launcher.startCluster(program, members), launcher))
                    .toList();
            ReportRows measurement = new ReportRows(leaders, options.profile(), options::chosen, launcher.dir());
            measurement.warmUp(members);
            measurement.run(rows, options.repeatTime(), recording);
            launcher.stopAll();
        }
    }

    private static List<String> names(List<ServerProgram> programs) {
        return programs.isEmpty()
                ? List.of(Recording.OURS)
                : programs.stream().map(ServerProgram::name).toList();
    }
}
