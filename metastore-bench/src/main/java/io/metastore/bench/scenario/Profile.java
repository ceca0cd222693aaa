package io.metastore.bench.scenario;

import java.util.List;

/**
 * The durations and sizes of a report.
 *
 * @param rounds the alternations per row
 * @param curveRounds the alternations per point of a curve
 * @param longRounds the alternations of the sustained and mixed workloads
 * @param variantRounds the alternations of the long rows that vary a published workload
 * @param repeatSeconds the time budget per row for repeating the noisiest rows
 * @param percent the share of the published operation count, for workloads with a fixed count
 * @param forks the forks per JMH benchmark; 0 skips JMH
 */
public record Profile(
        String name,
        int rounds,
        int curveRounds,
        int longRounds,
        int variantRounds,
        int repeatSeconds,
        double warmupSeconds,
        double sustainedSeconds,
        double mixedSeconds,
        double jetcdSeconds,
        double singleSeconds,
        int percent,
        List<Integer> watchers,
        List<Integer> clients,
        List<Integer> valueBytes,
        int forks,
        double jmhSeconds) {

    /** A functional check that takes a few seconds. Its figures are meaningless. */
    public static final Profile MOMENT = ofColumn(0);

    public static final Profile QUICK = ofColumn(1);
    public static final Profile STANDARD = ofColumn(2);
    public static final Profile FULL = ofColumn(3);

    private static Profile ofColumn(int column) {
        List<List<Integer>> clients = List.of(
                List.of(1, 8),
                List.of(1, 10, 50, 256, 1_000),
                List.of(1, 50, 256, 1_000),
                List.of(1, 4, 10, 50, 100, 256, 1_000));
        return new Profile(
                /* name= */ List.of("moment", "quick", "standard", "full").get(column),
                /* rounds= */ List.of(1, 2, 5, 5).get(column),
                /* curveRounds= */ List.of(1, 1, 3, 5).get(column),
                /* longRounds= */ List.of(1, 2, 3, 5).get(column),
                /* variantRounds= */ List.of(1, 1, 1, 5).get(column),
                /* repeatSeconds= */ List.of(0, 0, 0, 120).get(column),
                /* warmupSeconds= */ List.of(0.1, 10.0, 30.0, 30.0).get(column),
                /* sustainedSeconds= */ List.of(0.5, 8.0, 30.0, 300.0).get(column),
                /* mixedSeconds= */ List.of(0.1, 2.0, 20.0, 20.0).get(column),
                /* jetcdSeconds= */ List.of(0.1, 2.0, 1.5, 20.0).get(column),
                /* singleSeconds= */ List.of(0.05, 0.5, 0.5, 4.0).get(column),
                /* percent= */ List.of(1, 100, 100, 100).get(column),
                /* watchers= */ column == 0 ? List.of(10) : List.of(100, 1_000, 10_000),
                /* clients= */ clients.get(column),
                /* valueBytes= */ column == 0 ? List.of(100, 10_240) : List.of(100, 1_024, 10_240, 102_400, 1_048_576),
                /* forks= */ List.of(0, 1, 1, 3).get(column),
                /* jmhSeconds= */ List.of(0.0, 1.0, 1.0, 4.0).get(column));
    }

    /** Scales a published operation count, to at least 1. */
    public int share(int published) {
        return Math.max(1, published * percent / 100);
    }

    public static Profile named(String name) {
        for (Profile profile : List.of(MOMENT, QUICK, STANDARD, FULL)) {
            if (profile.name.equals(name)) {
                return profile;
            }
        }
        throw new IllegalArgumentException("no profile " + name);
    }
}
