package io.metastore.bench.production;

import static io.metastore.bench.measure.Numbers.requireRange;

import io.metastore.bench.cluster.ServerProgram;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code cutover}: moves a running kube-apiserver from etcd to a standby. */
@Command(
        name = "cutover",
        description = "Moves a kube-apiserver under load from three etcd members to a standby of three by switching a"
                + " TCP proxy. Verifies writes, watches and a lock, and reports the write pause. Needs Go.",
        mixinStandardHelpOptions = true)
public final class CutoverCommand extends DriverCommand {
    @Option(names = "--kube-apiserver", description = "kube-apiserver executable (default: from PATH)")
    private @Nullable Path kubeApiServer;

    @Option(names = "--megabytes", description = "initial data in etcd (${DEFAULT-VALUE})")
    private int megabytes = 100;

    @Override
    int measure(PrintWriter out) throws IOException {
        requirePorts(14);
        requireRange("--megabytes", megabytes, 0, GoDriver.MAX_MEGABYTES);
        ServerProgram apiServer = ServerProgram.of("kube-apiserver", kubeApiServer, List.of(), List.of());
        runOnce(
                out,
                metastore(),
                List.of(etcd(), metastore(), apiServer),
                "--etcd=" + etcd().binary(),
                "--kube-apiserver=" + apiServer.binary(),
                "--members=3",
                "--source-members=3");
        return 0;
    }
}
