package io.metastore.bench.scenario;

import static io.metastore.bench.scenario.WorkloadScenario.KEY_PREFIX_OPTION;

import java.util.ArrayList;
import java.util.List;

/** The rows of the performance report. */
public final class ReportScenarios {
    public static final List<String> OPERATIONS = List.of("put", "get", "delete", "range", "txn", "lease");

    /** The row whose throughput is fixed, so that only its latency and cost can be compared. */
    public static final String FIXED_RATE = "w2-rate";

    /** The total number of keys, large enough to avoid contention between clients. */
    private static final int CURVE_KEYS = 100_000;

    private final Profile profile;
    private final List<WorkloadScenario> rows = new ArrayList<>();

    private ReportScenarios(Profile profile) {
        this.profile = profile;
    }

    /** Returns the single-member rows with small values. */
    public static List<WorkloadScenario> of(Profile profile) {
        ReportScenarios all = new ReportScenarios(profile);
        // The long mixed rows come first, because they complete the JIT warm-up for the short rows.
        all.mixed();
        all.clients("-clients-", "put", "get", "lease", "txn");
        all.singles();
        all.workloads();
        all.throughJetcd();
        return all.rows;
    }

    /** Returns the value-size rows. They run last, because large values grow the heap and change the GC frequency. */
    public static List<WorkloadScenario> ofValueSizes(Profile profile) {
        ReportScenarios all = new ReportScenarios(profile);
        for (int bytes : profile.valueBytes()) {
            String options = " --value-bytes=" + bytes + " --workers=8 --conns=4 --keys=16 " + KEY_PREFIX_OPTION
                    + "bytes" + all.window(bytes > 100_000);
            for (String operation : List.of("get", "put")) {
                all.add(
                        operation + "-bytes-" + bytes,
                        "single --operation=" + operation + options,
                        profile.curveRounds());
            }
        }
        return all.rows;
    }

    /** Returns the three-member rows, which call the leader. */
    public static List<WorkloadScenario> ofThree(Profile profile) {
        ReportScenarios all = new ReportScenarios(profile);
        all.clients("-three-", "put", "get", "txn");
        return all.rows;
    }

    /** Returns W1 to W5 for a member with the memory engine. */
    public static List<WorkloadScenario> ofMemoryEngine(Profile profile) {
        List<String> ids =
                List.of("w1", "w2", "w3-capped", "w4-" + profile.watchers().get(0), "w5");
        return of(profile).stream()
                .filter(row -> ids.contains(row.id()))
                .map(row -> new WorkloadScenario("memory-" + row.id(), row.arguments(), row.rounds()))
                .toList();
    }

    private void mixed() {
        for (String mode : List.of("capped", "ratio", "exact")) {
            add(
                    "w3-" + mode,
                    "W3 --workers=30 --mode=" + mode + seconds(profile.mixedSeconds()),
                    mode.equals("ratio") ? profile.variantRounds() : profile.longRounds());
        }
    }

    private void workloads() {
        int rounds = profile.rounds();
        int pairs = profile.share(1_000);
        add("w1", "W1 --workers=50 --ops=" + pairs, rounds);
        add("w1-100", "W1 --workers=100 --ops=" + pairs, profile.variantRounds());
        String sustained = seconds(profile.sustainedSeconds());
        add("w2", "W2 --workers=20" + sustained, profile.longRounds());
        // One stall decides the p99 of an open loop, so this row needs as many rounds as the short ones.
        add(FIXED_RATE, "W2 --workers=20 --rate=2000" + sustained, rounds);
        for (int watchers : profile.watchers()) {
            String w4 = "W4 --watchers=" + watchers + " --ops=";
            int puts = profile.share(Math.max(1_000, watchers / 5));
            add("w4-" + watchers, w4 + puts, rounds);
            int shared = profile.share(Math.min(1_000, 500_000 / watchers));
            add("w4-prefix-" + watchers, w4 + shared + " --shared-prefix", rounds);
        }
        // With concurrent writers, the events do not wait for one client's fsyncs.
        add(
                "w4-busy",
                "W4 --watchers=100 --streams=100 --shared-prefix --workers=50 --conns=4 --ops=" + profile.share(200),
                rounds);
        add("w5", "W5 --workers=10 --ops=" + pairs, rounds);
        add("w6", "W6 --ops=" + profile.share(2_000) + " --physical", rounds);
    }

    /** These rows are short because the client dominates them. It needs a longer warm-up than the servers. */
    private void throughJetcd() {
        String client = " --client=jetcd --warmup-seconds=" + 1.5 * profile.warmupSeconds();
        String time = seconds(profile.jetcdSeconds()) + client;
        add("w1-jetcd", "W1 --workers=50" + time, profile.rounds());
        add("w2-jetcd", "W2 --workers=20" + time, profile.rounds());
        add("w3-jetcd", "W3 --workers=30 --mode=capped" + time, profile.curveRounds());
        add("w4-jetcd", "W4 --watchers=100 --ops=" + profile.share(1_000) + client, profile.curveRounds());
        add("w5-jetcd", "W5 --workers=10" + time, profile.rounds());
    }

    private void singles() {
        String time = seconds(profile.singleSeconds());
        for (String operation : OPERATIONS) {
            add(operation, "single --operation=" + operation + time, profile.rounds());
        }
        add("watch", "W4 --watchers=1 --ops=" + profile.share(1_000), profile.rounds());
        String eight = " --workers=8 --conns=4 --keys=1000" + time;
        add("put-parallel", "single --operation=put --shared-keys" + eight, profile.rounds());
        add("put-disjoint", "single --operation=put" + eight, profile.rounds());
        add("get-parallel", "single --operation=get" + eight, profile.rounds());
    }

    private void clients(String suffix, String... operations) {
        for (String operation : operations) {
            for (int clients : profile.clients()) {
                String options = " --value-bytes=256 --workers=" + clients + " --conns=" + Math.min(clients, 50)
                        + keys(operation, clients) + window(clients > 100);
                add(operation + suffix + clients, "single --operation=" + operation + options, profile.curveRounds());
            }
        }
    }

    private void add(String id, String arguments, int rounds) {
        rows.add(new WorkloadScenario(id, arguments, rounds));
    }

    /** A transaction creates its key, and so needs a new one each time. */
    private static String keys(String operation, int clients) {
        return switch (operation) {
            case "txn" -> "";
            case "get" -> " --keys=1000 " + KEY_PREFIX_OPTION + "read";
            default -> " --keys=" + CURVE_KEYS / clients + " " + KEY_PREFIX_OPTION + "clients";
        };
    }

    /** Doubles the window for operations that can take 100 ms or more. */
    private String window(boolean slowOperations) {
        return seconds(profile.singleSeconds() * (slowOperations ? 2 : 1));
    }

    private static String seconds(double seconds) {
        return " --seconds=" + seconds;
    }
}
