package io.metastore.bench.production;

import static io.metastore.bench.measure.Numbers.requireRange;

import io.metastore.bench.cluster.ServerProgram;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code standby}: measures how far a standby lags behind etcd under a fixed write rate. */
@Command(
        name = "standby",
        description = "Writes to etcd at a fixed rate, and reports the lag and memory of its standby over time."
                + " Needs Go.",
        mixinStandardHelpOptions = true)
public final class StandbyLagCommand extends DriverCommand {
    @Option(names = "--rate", description = "writes per second (${DEFAULT-VALUE})")
    private int rate = 1_000;

    @Option(names = "--seconds", description = "duration of the load (${DEFAULT-VALUE})")
    private int seconds = 120;

    @Option(names = "--megabytes", description = "initial data in etcd (${DEFAULT-VALUE})")
    private int megabytes = 100;

    @Option(names = "--members", description = "members of the standby (${DEFAULT-VALUE})")
    private int members = 3;

    @Option(names = "--source-members", description = "members of etcd (${DEFAULT-VALUE})")
    private int sourceMembers = 1;

    @Option(names = "--memory-mib", description = "memory budget of each standby member (${DEFAULT-VALUE})")
    private int memoryMib = 256;

    @Override
    int measure(PrintWriter out) throws IOException {
        requireRange("--rate", rate, 1, 100_000);
        requireRange("--seconds", seconds, 1, 3600);
        requireRange("--megabytes", megabytes, 0, GoDriver.MAX_MEGABYTES);
        requireRange("--members", members, 1, 7);
        requireRange("--source-members", sourceMembers, 1, 7);
        requirePorts(2 * (members + sourceMembers));
        requireRange("--memory-mib", memoryMib, 256, 1 << 20);
        ServerProgram standby = metastore().with("--memory-budget=" + ((long) memoryMib << 20));
        runOnce(out, standby, List.of(etcd(), standby), "--etcd=" + etcd().binary());
        return 0;
    }
}
