package io.metastore.bench.production;

import static io.metastore.bench.measure.Numbers.requireRange;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code capacity}: runs the {@link GoDriver}'s scenario of a large Kubernetes store once. */
@Command(
        name = "capacity",
        description = "Fills MetaStore with Kubernetes-like objects and as much history. Under the load of its nodes it"
                + " then reboots and replaces a member and saves a backup, which it restores. Fails if a request fails or"
                + " hashes differ. Prints raw figures to standard error as they arrive. Needs Go.",
        mixinStandardHelpOptions = true)
public final class CapacityCommand extends DriverCommand {
    private static final int MAX_MEMBERS = 9;

    @Option(names = "--megabytes", description = "data, half of it history (${DEFAULT-VALUE})")
    private int megabytes = 200;

    @Option(
            names = "--members",
            description = "members; a single one reboots without load, and is not replaced (${DEFAULT-VALUE})")
    private int members = 3;

    @Option(
            names = "--nodes",
            description =
                    "each sends a heartbeat every 10 s, and a pod update and a read every 100 s (${DEFAULT-VALUE})")
    private int nodes = 5_000;

    @Option(names = "--seconds", description = "duration of the steady step (${DEFAULT-VALUE})")
    private int seconds = 300;

    @Option(names = "--compaction-seconds", description = "pause between compactions (${DEFAULT-VALUE})")
    private int compactionSeconds = 60;

    @Option(names = "--no-backup", description = "omit the backup and restore, which need the data's size on disk")
    boolean noBackup;

    @Option(names = "--evict", description = "evict the members' files from the page cache five times a second")
    boolean evict;

    @Option(
            names = "--cgroup",
            paramLabel = "DIR",
            description = "instead, run all members in this cgroup, whose memory limit includes their page cache")
    private String cgroup = "";

    @Override
    int measure(PrintWriter out) throws IOException {
        requireRange("--megabytes", megabytes, 1, 1_000_000);
        requireRange("--nodes", nodes, 1, 100_000);
        requireRange("--seconds", seconds, 1, 86_400);
        requireRange("--compaction-seconds", compactionSeconds, 1, 86_400);
        if (members != 1 && (members < 3 || members > MAX_MEMBERS)) {
            throw new IllegalArgumentException("--members must be 1, or 3 to " + MAX_MEMBERS + ", not " + members);
        }
        requirePorts(2 * members);
        if (hasEtcdOption()) {
            throw new IllegalArgumentException("capacity measures only MetaStore, so it takes no --etcd");
        }
        String directory =
                cgroup.isEmpty() ? "" : Path.of(cgroup).toAbsolutePath().toString();
        Map<String, String> figures = runOnce(out, metastore(), List.of(metastore()), "--cgroup=" + directory);
        return "0".equals(figures.get("failed-requests")) ? 0 : 1;
    }
}
