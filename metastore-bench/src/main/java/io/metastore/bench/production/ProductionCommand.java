package io.metastore.bench.production;

import static io.metastore.bench.measure.Numbers.requireRange;

import io.metastore.bench.cluster.ServerProgram;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code production}: the phases of a cluster with mutual TLS. */
@Command(
        name = "production",
        description = "Measures a cluster with mutual TLS through etcd's Go client, alternating with etcd."
                + " Prints raw figures to standard error and Markdown tables to standard output. Needs Go.",
        mixinStandardHelpOptions = true)
public final class ProductionCommand extends RoundsCommand {
    private static final int MAX_MEMBERS = 9;
    private static final int AGE_SECONDS = 120;

    private static final List<String> ELECTION_PHASES =
            List.of("leader-kill", "leader-freeze", "leader-stop", "move-leader");

    private static final List<String> BASIC_PHASES = Stream.concat(
                    Stream.of(
                            "idle",
                            "first-calls",
                            "load",
                            "steady",
                            "age",
                            "warm",
                            "list",
                            "connect",
                            "peak",
                            "restart",
                            "failover"),
                    ELECTION_PHASES.stream())
            .toList();

    /** The phases that add data come last, so that they do not enlarge the snapshot. */
    private static final List<String> HEAVY_PHASES =
            List.of("snapshot", "scans", "lists", "reconnect", "revoke", "delete", "writes", "overload");

    private static final List<String> ALL_SMALL_PHASES =
            Stream.concat(BASIC_PHASES.stream(), HEAVY_PHASES.stream()).toList();

    /** These follow {@code fill}, which replaces {@code load}. The churn meets the rebooted member's cold caches. */
    private static final List<String> LARGE_PHASES = List.of(
            "footprint",
            "walk",
            "keys",
            "hash",
            "small-compaction",
            "hash-amid-compactions",
            "reboot",
            "churn",
            "replace");

    private static final List<String> PHASES = Stream.concat(ALL_SMALL_PHASES.stream(), LARGE_PHASES.stream())
            .flatMap(phase -> switch (phase) {
                case "idle" -> Stream.of("pause", "idle");
                case "load" -> Stream.of("load", "fill");
                case "warm" -> Stream.of("warm", "crowded", "soak");
                case "restart" -> Stream.of("restart", "slow-disk");
                default -> Stream.of(phase);
            })
            .toList();

    private static final Map<String, List<String>> GROUPS =
            Map.of("elections", ELECTION_PHASES, "heavy", HEAVY_PHASES, "all", ALL_SMALL_PHASES, "large", LARGE_PHASES);

    @Option(names = "--objects", description = "objects to load (${DEFAULT-VALUE})")
    private int objects = 5_000;

    @Option(names = "--size", description = "bytes per object (${DEFAULT-VALUE})")
    private int size = 6_000;

    @Option(
            names = "--rate",
            description = "updates and reads per second, each; half beside a heavy client (${DEFAULT-VALUE})")
    private int rate = 100;

    @Option(
            names = "--seconds",
            description =
                    "duration of the steady, warm, crowded and soak phases, and of each half of slow-disk (${DEFAULT-VALUE})")
    private int seconds = 40;

    @Option(names = "--members", description = "members of each cluster (${DEFAULT-VALUE})")
    private int members = 3;

    @Option(
            names = "--leader-changes",
            description = "leader changes in each of the elections phases (${DEFAULT-VALUE})")
    private int leaderChanges = 3;

    @Option(
            names = "--phases",
            split = ",",
            description = "any of ${DEFAULT-VALUE}, which are the default, or elections for the last four;"
                    + " snapshot, scans, lists, reconnect, revoke,"
                    + " delete, writes and overload, or heavy for these eight; or all for both."
                    + " For large stores: footprint, walk, keys, hash, small-compaction, hash-amid-compactions, reboot,"
                    + " churn and replace, or large for these nine. They imply fill, which replaces load."
                    + " Other phases that read objects imply load. Warm implies age, which continues steady to two minutes."
                    + " The phase pause waits 6 s after the start. The phase soak adds clients that come and go to the"
                    + " steady load, and samples the memory twelve times."
                    + " The phase crowded is the steady load beside two busy programs per core; it follows age, if selected."
                    + " The phase slow-disk is the steady load while strace delays each fsync of the leader by 200 ms.")
    private List<String> phases = new ArrayList<>(BASIC_PHASES);

    @Option(names = "--short", description = "a functional check with a tenth of the data and durations")
    private boolean shortForm;

    @Override
    void checkOptions() {
        requireRange("--members", members, 3, MAX_MEMBERS);
        requirePorts(2 * members);
        requireRange("--leader-changes", leaderChanges, 1, 10_000);
        requireRange("--objects", objects, 1, 10_000_000);
        requireRange("--size", size, 1, 1 << 20);
        requireRange("--rate", rate, 1, 100_000);
        requireRange("--seconds", seconds, 1, 86_400);
        phases = phases.stream()
                .flatMap(name -> GROUPS.getOrDefault(name, List.of(name)).stream())
                .toList();
        if (phases.isEmpty() || !PHASES.containsAll(phases)) {
            throw new IllegalArgumentException("--phases must be among " + PHASES + ", not " + phases);
        }
    }

    @Override
    List<String> conditions() {
        List<String> notes = new ArrayList<>();
        notes.add("load: " + objects + " objects of " + size + " bytes; steady: " + rate + " updates per second for "
                + seconds + " s");
        if (phases.contains("age") || phases.contains("warm")) {
            notes.add("warm-up: the first " + ageSeconds() + " s of the steady load");
        }
        notes.add("members: " + members + "; leader changes per phase: " + leaderChanges);
        if (shortForm) {
            notes.add("short form: a tenth of the stated data and durations");
        }
        return notes;
    }

    private int ageSeconds() {
        return Math.max(AGE_SECONDS, seconds);
    }

    @Override
    List<String> roundArguments(ServerProgram program) {
        boolean ages = phases.contains("age") || phases.contains("warm");
        boolean serves = ages || phases.contains("steady");
        boolean readsData = serves
                || phases.contains("list")
                || phases.contains("crowded")
                || phases.contains("soak")
                || phases.contains("slow-disk")
                || phases.stream().anyMatch(HEAVY_PHASES::contains);
        boolean fills = phases.contains("fill") || phases.stream().anyMatch(LARGE_PHASES::contains);
        List<String> selected = PHASES.stream()
                .filter(phase -> switch (phase) {
                    case "fill" -> fills;
                    case "load" -> !fills && (readsData || phases.contains(phase));
                    case "steady" -> serves;
                    case "age" -> ages;
                    default -> phases.contains(phase);
                })
                .toList();
        return driverArguments(
                program,
                "--phases=" + String.join(",", selected),
                "--divisor=" + (shortForm ? 10 : 1),
                "--age=" + ageSeconds());
    }
}
