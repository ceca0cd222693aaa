package io.metastore.bench.scenario;

import io.metastore.bench.cluster.Pairing;
import java.util.List;
import java.util.stream.Stream;

/** The list of all scenarios. */
public final class Scenarios {
    /** Scenarios that run in order on one pair of clusters. Any subset of them can run. */
    public record Suite(Pairing pairing, int members, List<Scenario> scenarios) {}

    /** The prefix of IDs of the form {@code app/NAME/CLIENT}. */
    public static final String APPLICATION = "app/";

    /** The prefix of IDs of the form {@code sweep/OPTION/STATE/SIZE}. */
    public static final String SWEEP = "sweep/";

    private Scenarios() {}

    /** Returns every suite. The scale multiplies the data of the default comparison. */
    public static List<Suite> all(double scale) {
        return List.of(
                new Suite(Pairing.ETCD_AND_OURS, 1, defaults(scale)),
                new Suite(Pairing.ETCD_AND_OURS, 1, ThroughputScenarios.oneMember()),
                new Suite(Pairing.ETCD_AND_OURS, 1, List.of(ThroughputScenarios.count())),
                new Suite(Pairing.ETCD_AND_OURS, 3, ThroughputScenarios.threeMembers()),
                new Suite(Pairing.OURS_AND_AUTH, 1, ThroughputScenarios.putAndGet("auth", Goal.atLeast(0.9))),
                new Suite(Pairing.ETCD_AND_AUTH, 1, ThroughputScenarios.putAndGet("auth-etcd", null)),
                new Suite(Pairing.OURS_AND_AUDIT, 1, ThroughputScenarios.putAndGet("audit", Goal.atLeast(0.97))),
                new Suite(Pairing.OURS_AND_BACKUP, 1, ThroughputScenarios.putAndGet("backup", Goal.atLeast(0.95))),
                new Suite(Pairing.OURS_AND_METRICS, 1, ThroughputScenarios.putAndGet("metrics", Goal.atLeast(0.97))),
                new Suite(Pairing.OURS_AND_OURS, 1, ThroughputScenarios.putAndGet("control", null)),
                new Suite(Pairing.OVER_TLS, 1, ThroughputScenarios.putAndGet("tls", Goal.atLeast(2))),
                workloads(ReportScenarios.of(Profile.STANDARD)),
                workloads(ReportScenarios.ofValueSizes(Profile.STANDARD)));
    }

    /** The large datasets come last, so that the compactions of other scenarios do not have to scan them. */
    static List<Scenario> defaults(double scale) {
        return Stream.of(ApplicationScenarios.small(scale), Sweep.all(scale), ApplicationScenarios.large(scale))
                .flatMap(List::stream)
                .toList();
    }

    private static Suite workloads(List<WorkloadScenario> workloads) {
        return new Suite(
                Pairing.ETCD_AND_OURS,
                1,
                workloads.stream().map(WorkloadScenario::toScenario).toList());
    }
}
