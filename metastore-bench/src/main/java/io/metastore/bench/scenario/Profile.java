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

    private static final List<Integer> VALUE_BYTES = List.of(100, 1_024, 10_240, 102_400, 1_048_576);

    /** A functional check that takes a few seconds. Its figures are meaningless. */
    public static final Profile MOMENT = new Profile(
            "moment",
            1,
            1,
            1,
            1,
            0,
            0.1,
            0.5,
            0.1,
            0.1,
            0.05,
            1,
            List.of(10),
            List.of(1, 8),
            List.of(100, 10_240),
            0,
            0);

    public static final Profile QUICK = new Profile(
            "quick",
            2,
            1,
            2,
            1,
            0,
            10,
            8,
            2,
            2,
            0.5,
            100,
            List.of(100, 1_000, 10_000),
            List.of(1, 10, 50, 256, 1_000),
            VALUE_BYTES,
            1,
            1);

    public static final Profile STANDARD = new Profile(
            "standard",
            5,
            3,
            3,
            1,
            0,
            30,
            30,
            20,
            1.5,
            0.5,
            100,
            List.of(100, 1_000, 10_000),
            List.of(1, 50, 256, 1_000),
            VALUE_BYTES,
            1,
            1);

    public static final Profile FULL = new Profile(
            "full",
            5,
            5,
            5,
            5,
            120,
            30,
            300,
            20,
            20,
            4,
            100,
            List.of(100, 1_000, 10_000),
            List.of(1, 4, 10, 50, 100, 256, 1_000),
            VALUE_BYTES,
            3,
            4);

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
