package io.metastore.bench.production;

import static io.metastore.bench.measure.Numbers.requireRange;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code standby-impact}: measures how a standby affects the clients of its source. */
@Command(
        name = "standby-impact",
        description = "Reports etcd's write latency while a standby seeds, verifies and resumes. Needs Go.",
        mixinStandardHelpOptions = true)
public final class StandbyImpactCommand extends DriverCommand {
    @Option(names = "--megabytes", description = "initial data in etcd (${DEFAULT-VALUE})")
    private int megabytes = 500;

    @Option(names = "--backlog", description = "writes while the standby is down (${DEFAULT-VALUE})")
    private int backlog = 150_000;

    @Option(names = "--rate", description = "measured writes per second (${DEFAULT-VALUE})")
    private int rate = 100;

    @Option(names = "--seconds", description = "duration of each baseline (${DEFAULT-VALUE})")
    private int seconds = 15;

    @Option(names = "--members", description = "members of the standby (${DEFAULT-VALUE})")
    private int members = 1;

    @Option(names = "--source-members", description = "members of etcd (${DEFAULT-VALUE})")
    private int sourceMembers = 3;

    @Override
    int measure(PrintWriter out) throws IOException {
        requireRange("--megabytes", megabytes, 0, GoDriver.MAX_MEGABYTES);
        requireRange("--backlog", backlog, 1, 1_000_000);
        requireRange("--rate", rate, 1, 100_000);
        requireRange("--seconds", seconds, 1, 600);
        requireRange("--members", members, 1, 7);
        requireRange("--source-members", sourceMembers, 1, 7);
        requirePorts(2 * (members + sourceMembers));
        runOnce(out, metastore(), List.of(etcd(), metastore()), "--etcd=" + etcd().binary());
        return 0;
    }
}
