package io.metastore.bench.smoke;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerOptions;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.runner.BenchCommand;
import io.metastore.bench.runner.ServerUnderTest;
import io.metastore.bench.scenario.WorkloadScenario;
import io.metastore.bench.workload.WorkloadRun;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code smoke}: runs every workload briefly on a new server. It never fails on an absolute latency or throughput,
 * because those depend on the machine's load.
 */
@Command(
        name = "smoke",
        description = "Starts MetaStore and runs every workload briefly. Fails on any error or lost event, and"
                + " with --etcd on throughput far below etcd's.",
        mixinStandardHelpOptions = true)
public final class SmokeCommand extends BenchCommand {
    private static final List<String> WORKLOADS = List.of(
            "W1 --workers=50 --ops=40",
            "W1 --workers=10 --ops=40 --client=jetcd --warmup-seconds=0",
            "W2 --seconds=2",
            "W2 --seconds=2 --rate=200",
            "W3 --seconds=2 --mode=exact",
            "W3 --seconds=2 --mode=capped",
            "W3 --seconds=2 --mode=ratio",
            "W4 --watchers=100 --ops=500",
            "W4 --watchers=2000 --ops=50 --shared-prefix",
            "W5 --ops=100",
            "W6 --ops=300",
            "W6 --ops=300 --physical --key-prefix=/physical");

    private static final long QUOTA_BYTES = 2L << 30;

    @Mixin
    private final ServerOptions servers = new ServerOptions();

    @Mixin
    private final InterfaceCheck interfaces = new InterfaceCheck();

    @Option(names = "--etcd", description = "etcd executable; without it, throughput is not checked")
    private @Nullable Path etcd;

    @Option(names = "--report", description = "JUnit XML result file")
    private @Nullable Path report;

    @Override
    protected int run(PrintWriter out) throws IOException {
        ServerProgram program = servers.metastore();
        ServerProgram baseline = etcd == null ? null : new ServerProgram("etcd", etcd.toAbsolutePath(), List.of());
        TestReport outcome = new TestReport("load-test");
        try (ServerLauncher launcher = new ServerLauncher(servers.workDir, QUOTA_BYTES, 1, List.of(program))) {
            ServerUnderTest server = ServerUnderTest.start(launcher, program, 1);
            for (String workload : WORKLOADS) {
                WorkloadRun run = WorkloadScenario.of(workload).run(server.endpoint(), server.pid(), "--strict");
                outcome.add(workload, run.exitCode() == 0 ? null : run.text());
                out.println(run.text());
                out.flush();
            }
            if (baseline != null) {
                new RateCheck(ServerUnderTest.start(launcher, baseline, 1), server).run(outcome, out);
            }
        } catch (IllegalStateException e) {
            // The server failed to start or has exited.
            outcome.add("server", String.valueOf(e.getMessage()));
        }
        interfaces.run(program, servers.workDir, outcome, out);
        if (report != null) {
            outcome.write(report);
        }
        out.println(outcome.summary());
        return outcome.failed() == 0 ? 0 : 1;
    }
}
