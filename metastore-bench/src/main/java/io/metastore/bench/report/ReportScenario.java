package io.metastore.bench.report;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A row of the report before it is measured.
 *
 * @param arguments of {@code metastore-bench workload}, but for the endpoint
 */
record ReportScenario(String id, String arguments, int rounds) {
    static final List<String> OPERATIONS = List.of("put", "get", "delete", "range", "txn", "lease");

    /** Events that do not wait for one client's flushes. */
    static final String BUSY_WATCH = "w4-busy";

    /** Keys of a curve, over all clients: many enough that they do not meet. */
    private static final int CURVE_KEYS = 100_000;

    /** On one member, with small values. */
    static List<ReportScenario> of(Profile profile) {
        List<ReportScenario> rows = new ArrayList<>();
        for (String operation : List.of("put", "get", "lease", "txn")) {
            clients(operation, "-clients-", profile, rows);
        }
        singles(profile, rows);
        workloads(profile, rows);
        throughJetcd(profile, rows);
        return rows;
    }

    /** On one member, after all else: large values leave gigabytes of heap behind, and with them another pace of collections. */
    static List<ReportScenario> ofValueSizes(Profile profile) {
        List<ReportScenario> rows = new ArrayList<>();
        String time = seconds(profile.singleSeconds());
        for (int bytes : profile.valueBytes()) {
            for (String operation : List.of("get", "put")) {
                rows.add(new ReportScenario(
                        operation + "-bytes-" + bytes,
                        String.format(
                                Locale.ROOT,
                                "single --operation=%s --value-bytes=%d --workers=8 --conns=4 --keys=16 %sbytes%s",
                                operation,
                                bytes,
                                ReportKeys.OPTION,
                                time),
                        profile.curveRounds()));
            }
        }
        return rows;
    }

    /** On three members; their leader is called. */
    static List<ReportScenario> ofThree(Profile profile) {
        List<ReportScenario> rows = new ArrayList<>();
        for (String operation : List.of("put", "get", "txn")) {
            clients(operation, "-three-", profile, rows);
        }
        return rows;
    }

    /** Windows of a second would else show, one after the other, how a JVM compiles what is new to it. */
    boolean wantsWarmUp() {
        return arguments.startsWith("single ");
    }

    private static void workloads(Profile profile, List<ReportScenario> rows) {
        int rounds = profile.rounds();
        int pairs = profile.share(1_000);
        rows.add(new ReportScenario("w1", "W1 --workers=50 --ops=" + pairs, rounds));
        rows.add(new ReportScenario("w1-100", "W1 --workers=100 --ops=" + pairs, profile.curveRounds()));
        String sustained = seconds(profile.sustainedSeconds());
        rows.add(new ReportScenario("w2", "W2 --workers=20" + sustained, rounds));
        rows.add(new ReportScenario("w2-rate", "W2 --workers=20 --rate=2000" + sustained, profile.curveRounds()));
        for (String mode : List.of("exact", "capped", "ratio")) {
            rows.add(new ReportScenario(
                    "w3-" + mode, "W3 --workers=30 --mode=" + mode + seconds(profile.mixedSeconds()), rounds));
        }
        for (int watchers : profile.watchers()) {
            int puts = profile.share(Math.max(1_000, watchers / 5));
            rows.add(new ReportScenario(
                    "w4-" + watchers, String.format(Locale.ROOT, "W4 --watchers=%d --ops=%d", watchers, puts), rounds));
            int shared = profile.share(Math.min(1_000, 500_000 / watchers));
            rows.add(new ReportScenario(
                    "w4-prefix-" + watchers,
                    String.format(Locale.ROOT, "W4 --watchers=%d --ops=%d --shared-prefix", watchers, shared),
                    rounds));
        }
        rows.add(new ReportScenario(
                BUSY_WATCH,
                "W4 --watchers=100 --streams=100 --shared-prefix --workers=50 --conns=4 --ops=" + profile.share(200),
                rounds));
        rows.add(new ReportScenario("w5", "W5 --workers=10 --ops=" + pairs, rounds));
        rows.add(new ReportScenario(
                "w6", String.format(Locale.ROOT, "W6 --ops=%d --physical", profile.share(2_000)), rounds));
    }

    /** Short: what is measured most is the client. Its JVM compiles it for longer than the servers take to be warm. */
    private static void throughJetcd(Profile profile, List<ReportScenario> rows) {
        String client = " --client=jetcd --warmup-seconds=" + 2 * profile.warmupSeconds();
        String time = seconds(profile.mixedSeconds()) + client;
        rows.add(new ReportScenario("w1-jetcd", "W1 --workers=50" + time, profile.rounds()));
        rows.add(new ReportScenario("w2-jetcd", "W2 --workers=20" + time, profile.rounds()));
        rows.add(new ReportScenario("w3-jetcd", "W3 --workers=30 --mode=capped" + time, profile.curveRounds()));
        rows.add(new ReportScenario(
                "w4-jetcd", "W4 --watchers=100 --ops=" + profile.share(1_000) + client, profile.curveRounds()));
        rows.add(new ReportScenario("w5-jetcd", "W5 --workers=10" + time, profile.rounds()));
    }

    private static void singles(Profile profile, List<ReportScenario> rows) {
        String time = seconds(profile.singleSeconds());
        for (String operation : OPERATIONS) {
            rows.add(new ReportScenario(operation, "single --operation=" + operation + time, profile.rounds()));
        }
        rows.add(new ReportScenario("watch", "W4 --watchers=1 --ops=" + profile.share(1_000), profile.rounds()));
        String eight = " --workers=8 --conns=4 --keys=1000" + time;
        rows.add(new ReportScenario("put-parallel", "single --operation=put --shared-keys" + eight, profile.rounds()));
        rows.add(new ReportScenario("put-disjoint", "single --operation=put" + eight, profile.rounds()));
        rows.add(new ReportScenario("get-parallel", "single --operation=get" + eight, profile.rounds()));
    }

    private static void clients(String operation, String suffix, Profile profile, List<ReportScenario> rows) {
        for (int clients : profile.clients()) {
            rows.add(new ReportScenario(
                    operation + suffix + clients,
                    String.format(
                            Locale.ROOT,
                            "single --operation=%s --value-bytes=256 --workers=%d --conns=%d%s%s",
                            operation,
                            clients,
                            Math.min(clients, 50),
                            keys(operation, clients),
                            seconds(profile.singleSeconds())),
                    profile.curveRounds()));
        }
    }

    /** A transaction creates its key, and so needs a new one each time. */
    private static String keys(String operation, int clients) {
        return switch (operation) {
            case "txn" -> "";
            case "get" -> " --keys=1000 " + ReportKeys.OPTION + "read";
            default -> String.format(Locale.ROOT, " --keys=%d %sclients", CURVE_KEYS / clients, ReportKeys.OPTION);
        };
    }

    private static String seconds(double seconds) {
        return String.format(Locale.ROOT, " --seconds=%s", seconds);
    }
}
