package io.metastore.bench.scenario;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** The rows of the performance report. */
public final class ReportScenarios {
    public static final List<String> OPERATIONS = List.of("put", "get", "delete", "range", "txn", "lease");

    /** The row whose throughput is fixed, so that only its latency and cost can be compared. */
    public static final String FIXED_RATE = "w2-rate";

    /** The total number of keys, large enough to avoid contention between clients. */
    private static final int CURVE_KEYS = 100_000;

    private ReportScenarios() {}

    /** Returns the single-member rows with small values. */
    public static List<WorkloadScenario> of(Profile profile) {
        List<WorkloadScenario> rows = new ArrayList<>();
        // The long mixed rows come first, because they complete the JIT warm-up for the short rows.
        mixed(profile, rows);
        for (String operation : List.of("put", "get", "lease", "txn")) {
            clients(operation, "-clients-", profile, rows);
        }
        singles(profile, rows);
        workloads(profile, rows);
        throughJetcd(profile, rows);
        return rows;
    }

    /** Returns the value-size rows. They run last, because large values grow the heap and change the GC frequency. */
    public static List<WorkloadScenario> ofValueSizes(Profile profile) {
        List<WorkloadScenario> rows = new ArrayList<>();
        for (int bytes : profile.valueBytes()) {
            String time = window(profile, bytes > 100_000);
            for (String operation : List.of("get", "put")) {
                rows.add(new WorkloadScenario(
                        operation + "-bytes-" + bytes,
                        String.format(
                                Locale.ROOT,
                                "single --operation=%s --value-bytes=%d --workers=8 --conns=4 --keys=16 %sbytes%s",
                                operation,
                                bytes,
                                WorkloadScenario.KEY_PREFIX_OPTION,
                                time),
                        profile.curveRounds()));
            }
        }
        return rows;
    }

    /** Returns the three-member rows, which call the leader. */
    public static List<WorkloadScenario> ofThree(Profile profile) {
        List<WorkloadScenario> rows = new ArrayList<>();
        for (String operation : List.of("put", "get", "txn")) {
            clients(operation, "-three-", profile, rows);
        }
        return rows;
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

    private static void mixed(Profile profile, List<WorkloadScenario> rows) {
        for (String mode : List.of("capped", "ratio", "exact")) {
            rows.add(new WorkloadScenario(
                    "w3-" + mode,
                    "W3 --workers=30 --mode=" + mode + seconds(profile.mixedSeconds()),
                    mode.equals("ratio") ? profile.variantRounds() : profile.longRounds()));
        }
    }

    private static void workloads(Profile profile, List<WorkloadScenario> rows) {
        int rounds = profile.rounds();
        int pairs = profile.share(1_000);
        rows.add(new WorkloadScenario("w1", "W1 --workers=50 --ops=" + pairs, rounds));
        rows.add(new WorkloadScenario("w1-100", "W1 --workers=100 --ops=" + pairs, profile.variantRounds()));
        String sustained = seconds(profile.sustainedSeconds());
        rows.add(new WorkloadScenario("w2", "W2 --workers=20" + sustained, profile.longRounds()));
        // One stall decides the p99 of an open loop, so this row needs as many rounds as the short ones.
        rows.add(new WorkloadScenario(FIXED_RATE, "W2 --workers=20 --rate=2000" + sustained, rounds));
        for (int watchers : profile.watchers()) {
            int puts = profile.share(Math.max(1_000, watchers / 5));
            rows.add(new WorkloadScenario(
                    "w4-" + watchers, String.format(Locale.ROOT, "W4 --watchers=%d --ops=%d", watchers, puts), rounds));
            int shared = profile.share(Math.min(1_000, 500_000 / watchers));
            rows.add(new WorkloadScenario(
                    "w4-prefix-" + watchers,
                    String.format(Locale.ROOT, "W4 --watchers=%d --ops=%d --shared-prefix", watchers, shared),
                    rounds));
        }
        // With concurrent writers, the events do not wait for one client's fsyncs.
        rows.add(new WorkloadScenario(
                "w4-busy",
                "W4 --watchers=100 --streams=100 --shared-prefix --workers=50 --conns=4 --ops=" + profile.share(200),
                rounds));
        rows.add(new WorkloadScenario("w5", "W5 --workers=10 --ops=" + pairs, rounds));
        rows.add(new WorkloadScenario(
                "w6", String.format(Locale.ROOT, "W6 --ops=%d --physical", profile.share(2_000)), rounds));
    }

    /** These rows are short because the client dominates them. It needs a longer warm-up than the servers. */
    private static void throughJetcd(Profile profile, List<WorkloadScenario> rows) {
        String client = " --client=jetcd --warmup-seconds=" + 1.5 * profile.warmupSeconds();
        String time = seconds(profile.jetcdSeconds()) + client;
        rows.add(new WorkloadScenario("w1-jetcd", "W1 --workers=50" + time, profile.rounds()));
        rows.add(new WorkloadScenario("w2-jetcd", "W2 --workers=20" + time, profile.rounds()));
        rows.add(new WorkloadScenario("w3-jetcd", "W3 --workers=30 --mode=capped" + time, profile.curveRounds()));
        rows.add(new WorkloadScenario(
                "w4-jetcd", "W4 --watchers=100 --ops=" + profile.share(1_000) + client, profile.curveRounds()));
        rows.add(new WorkloadScenario("w5-jetcd", "W5 --workers=10" + time, profile.rounds()));
    }

    private static void singles(Profile profile, List<WorkloadScenario> rows) {
        String time = seconds(profile.singleSeconds());
        for (String operation : OPERATIONS) {
            rows.add(new WorkloadScenario(operation, "single --operation=" + operation + time, profile.rounds()));
        }
        rows.add(new WorkloadScenario("watch", "W4 --watchers=1 --ops=" + profile.share(1_000), profile.rounds()));
        String eight = " --workers=8 --conns=4 --keys=1000" + time;
        rows.add(
                new WorkloadScenario("put-parallel", "single --operation=put --shared-keys" + eight, profile.rounds()));
        rows.add(new WorkloadScenario("put-disjoint", "single --operation=put" + eight, profile.rounds()));
        rows.add(new WorkloadScenario("get-parallel", "single --operation=get" + eight, profile.rounds()));
    }

    private static void clients(String operation, String suffix, Profile profile, List<WorkloadScenario> rows) {
        for (int clients : profile.clients()) {
            rows.add(new WorkloadScenario(
                    operation + suffix + clients,
                    String.format(
                            Locale.ROOT,
                            "single --operation=%s --value-bytes=256 --workers=%d --conns=%d%s%s",
                            operation,
                            clients,
                            Math.min(clients, 50),
                            keys(operation, clients),
                            window(profile, clients > 100)),
                    profile.curveRounds()));
        }
    }

    /** A transaction creates its key, and so needs a new one each time. */
    private static String keys(String operation, int clients) {
        return switch (operation) {
            case "txn" -> "";
            case "get" -> " --keys=1000 " + WorkloadScenario.KEY_PREFIX_OPTION + "read";
            default ->
                String.format(
                        Locale.ROOT, " --keys=%d %sclients", CURVE_KEYS / clients, WorkloadScenario.KEY_PREFIX_OPTION);
        };
    }

    /** Doubles the window for operations that can take 100 ms or more. */
    private static String window(Profile profile, boolean slowOperations) {
        return seconds(profile.singleSeconds() * (slowOperations ? 2 : 1));
    }

    private static String seconds(double seconds) {
        return String.format(Locale.ROOT, " --seconds=%s", seconds);
    }
}
