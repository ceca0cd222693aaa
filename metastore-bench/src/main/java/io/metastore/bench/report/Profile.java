package io.metastore.bench.report;

import io.metastore.bench.client.Client;
import io.metastore.bench.workload.Plan;
import io.metastore.bench.workload.Workload;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The scenarios of a report, and their durations.
 *
 * @param share the part of the original's durations and operation counts that the load tests run
 * @param warmUpSeconds for each load test
 * @param iteration the measured time of a JMH trial
 */
record Profile(String name, int rounds, double share, double warmUpSeconds, Duration jmhWarmUp, Duration iteration) {
    static final Profile FULL = new Profile("full", 3, 1, 8, Duration.ofSeconds(3), Duration.ofMillis(1500));
    static final Profile QUICK = new Profile("quick", 1, 0.25, 4, Duration.ofSeconds(2), Duration.ofSeconds(1));

    private static final double SUSTAINED_RATE = 2_000;
    private static final double SCALING_SECONDS = 2;

    /** The original's five tests, and the first one through jetcd. */
    List<Plan> oneMember() {
        Plan sustained = scaled(Workload.W2);
        Plan pairs = scaled(Workload.W1);
        return List.of(
                pairs,
                pairs.named("W1-jetcd").through(Client.Kind.JETCD),
                sustained.with(sustained.pace().atRate(SUSTAINED_RATE)),
                scaled(Workload.W3),
                scaled(Workload.W4),
                scaled(Workload.W5));
    }

    /** Answers the original's sizing question. */
    Plan threeMembers() {
        Plan mixed = scaled(Workload.W3).named("W3-three");
        return mixed.with(mixed.pace().forSeconds(mixed.pace().seconds() / 4));
    }

    /** The large-scale test with other numbers of clients, and the watch test with watchers that share every event. */
    List<Plan> scaling() {
        double seconds = SCALING_SECONDS * share;
        Plan pairs = Workload.W1.plan();
        Plan watches = Workload.W4.plan();
        return Stream.concat(
                        Stream.of(1, 10, 100, 1_000)
                                .map(clients ->
                                        pairs.named("W1-" + clients).with(new Plan.Pace(clients, 0, seconds, 0))),
                        Stream.of(10, 100, 1_000)
                                .map(watchers -> watches.named("W4-" + watchers)
                                        .fannedOutTo(watchers)
                                        .with(watches.pace().forSeconds(seconds))))
                .toList();
    }

    /** The large-scale test, which a new member repeats {@link #repetitions} times. */
    Plan repeated() {
        return scaled(Workload.W1).named("W1-repeated");
    }

    int repetitions() {
        return 5 * rounds;
    }

    private Plan scaled(Workload workload) {
        Plan.Pace full = workload.plan().pace();
        long operations = (long) Math.ceil(full.operations() * share);
        return workload.plan().with(new Plan.Pace(full.workers(), operations, full.seconds() * share, 0));
    }
}
