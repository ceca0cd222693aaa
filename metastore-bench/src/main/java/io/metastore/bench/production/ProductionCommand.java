package io.metastore.bench.production;

import static io.metastore.bench.measure.Numbers.requireRange;

import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.measure.Markdown;
import io.metastore.bench.measure.Samples;
import io.metastore.bench.runner.Rounds;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code production}: alternates rounds of the {@link GoDriver} between etcd and MetaStore. */
@Command(
        name = "production",
        description = "Measures a cluster with mutual TLS through etcd's Go client, alternating with etcd."
                + " Prints raw figures to standard error and Markdown tables to standard output. Needs Go.",
        mixinStandardHelpOptions = true)
public final class ProductionCommand extends DriverCommand {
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

    @Option(
            names = "--baseline",
            description = "launcher of another MetaStore build to measure too, with the same arguments")
    private @Nullable Path baseline;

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

    @Option(names = "--no-etcd", description = "do not measure etcd")
    private boolean noEtcd;

    @Option(names = "--rounds", description = "new clusters per server (${DEFAULT-VALUE})")
    private int rounds = 3;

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

    @Option(names = "--json", description = "file for the figures of every round, which the plot command reads")
    private @Nullable Path json;

    private void checkOptions() {
        if (json != null && (Files.isDirectory(json) || !Files.isDirectory(json.resolveSibling(".")))) {
            throw new IllegalArgumentException("--json must name a file in an existing directory, not " + json);
        }
        if (rounds < 1) {
            throw new IllegalArgumentException("--rounds must be at least 1, not " + rounds);
        }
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
        if (noEtcd && hasEtcdOption()) {
            throw new IllegalArgumentException("--etcd and --no-etcd cannot be combined");
        }
    }

    @Override
    int measure(PrintWriter out) throws IOException {
        checkOptions();
        List<ServerProgram> programs = new ArrayList<>(noEtcd ? List.of(metastore()) : List.of(etcd(), metastore()));
        if (baseline != null) {
            programs.add(ServerProgram.of(
                    ProductionTable.BASELINE, baseline, List.of(), metastore().extraArguments()));
        }
        GoDriver driver = driver();
        List<String> notes = describe(programs);
        List<String> failures = new ArrayList<>();
        Samples samples = Rounds.ofPrograms(programs).measure(rounds, (program, sample) -> {
            String label = "round " + (sample.round() + 1) + " " + program.name();
            try {
                driver.run(roundArguments(program), (figure, value) -> {
                    log(label + " " + figure + " " + value);
                    sample.put(figure, value);
                });
            } catch (IOException e) {
                String failure = label + " FAILED: " + e.getMessage();
                log(failure);
                failures.add(failure.lines().findFirst().orElseThrow());
            }
        });
        out.print(Markdown.list(notes) + Markdown.list(failures) + new ProductionTable(samples).toMarkdown());
        if (json != null) {
            new ProductionRecord(notes, failures, samples).write(json);
        }
        return failures.isEmpty() ? 0 : 1;
    }

    private List<String> describe(List<ServerProgram> programs) throws IOException {
        List<String> notes = prepare(programs);
        notes.add("rounds: " + rounds + "; cells are median (minimum..maximum), and ratios compare the medians");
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

    private List<String> roundArguments(ServerProgram program) {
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
