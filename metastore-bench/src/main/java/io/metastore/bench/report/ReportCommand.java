package io.metastore.bench.report;

import io.metastore.bench.cluster.Environment;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.runner.BenchCommand;
import io.metastore.bench.scenario.Profile;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code report}: writes the performance report from new measurements or from a recording. */
@Command(
        name = "report",
        description = "Measures MetaStore, alternating with etcd if available, and writes the performance"
                + " report as Markdown, HTML, charts and JSON.",
        mixinStandardHelpOptions = true)
public final class ReportCommand extends BenchCommand {
    private static final long QUOTA_BYTES = 16L << 30;

    @Mixin
    private final ReportOptions options = new ReportOptions();

    @Override
    protected int run(PrintWriter out) throws IOException {
        Checkpoint checkpoint = new Checkpoint(options.servers.workDir);
        options.check();
        // Reads the earlier figures first, because this run may overwrite their file.
        Recording earlier = options.against == null ? null : ReportFiles.read(options.against);
        // New figures are rounded through JSON, so that --from reproduces the report exactly.
        Recording recording = options.from != null
                ? ReportFiles.read(options.from)
                : Recording.read(measure(checkpoint).toJson());
        ReportFiles files = new ReportFiles(options.out);
        files.write(recording, options.from == null);
        if (options.from == null) {
            List<String> missing = missing(recording);
            if (!missing.isEmpty()) {
                out.println("Incomplete: " + String.join(", ", missing) + ". Run again with --resume to retry.");
            } else if (options.only.isEmpty()) {
                checkpoint.delete();
            }
        }
        out.println(files.markdown());
        out.println(files.html());
        if (earlier != null) {
            out.print(Agreement.of(earlier, recording));
        }
        return 0;
    }

    private Recording measure(Checkpoint checkpoint) throws IOException {
        List<ServerProgram> programs = new ArrayList<>();
        if (options.endpoint == null) {
            options.etcd()
                    .ifPresent(etcd -> programs.add(
                            new ServerProgram(Recording.ETCD, etcd, options.etcdArguments).withGcLogging()));
            programs.add(options.servers.metastore().withGcLogging());
        }
        Profile profile = options.profile();
        try (ServerLauncher launcher = new ServerLauncher(options.servers.workDir, QUOTA_BYTES, 4, programs)) {
            Map<String, Object> environment = Environment.describe(launcher);
            for (ServerProgram program : programs) {
                if (program.name().equals(Recording.OURS)) {
                    environment.put("release", program.release().orElse("unknown release"));
                }
            }
            Recording fresh = Recording.begin(profile, names(programs), environment);
            Recording recording = options.resume ? checkpoint.resume(fresh) : fresh;
            recording.put(
                    Recording.REPEAT_SECONDS,
                    Math.max(
                            recording.number(Recording.REPEAT_SECONDS),
                            options.repeatTime().toSeconds()));
            new ReportRun(options, launcher, recording, checkpoint).measure();
            return recording;
        }
    }

    /** Returns the rows that failed, and JMH if it should have run but has no results. */
    private List<String> missing(Recording recording) {
        List<String> missing = new ArrayList<>(recording.rows());
        missing.removeIf(row -> !recording.hasFailed(row));
        String jmh = MicroBenchmarks.KEY;
        if (options.chosen(jmh, jmh)
                && options.profile().forks() > 0
                && recording.object(jmh).isEmpty()) {
            missing.add(jmh + " (" + MicroBenchmarks.missingReason(recording) + ")");
        }
        return missing;
    }

    private static List<String> names(List<ServerProgram> programs) {
        return programs.isEmpty()
                ? List.of(Recording.OURS)
                : programs.stream().map(ServerProgram::name).toList();
    }
}
