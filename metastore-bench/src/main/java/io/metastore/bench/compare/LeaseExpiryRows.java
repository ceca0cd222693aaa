package io.metastore.bench.compare;

import io.metastore.bench.cluster.Cluster;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.Loads;
import io.metastore.bench.scenario.Goal;
import io.metastore.bench.scenario.Timing;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** Expires 100,000 leases within one second on three members, under concurrent puts. */
final class LeaseExpiryRows {
    static final String ID = "three-leases-due";
    private static final int LEASES = 100_000;
    private static final KeySpace KEYS = new KeySpace("bench/key/", 10_000);
    private static final int VALUE_BYTES = 256;
    private static final int IN_FLIGHT = 32;
    private static final Duration IDLE = Duration.ofSeconds(10);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    /** Long enough to grant all leases and measure puts before they expire. */
    private static final Duration TIME_TO_EXPIRY = Duration.ofSeconds(60);

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private LeaseExpiryRows() {}

    static void run(ServerLauncher launcher, CompareOptions options, Report report) {
        DisturbedPuts seen = new DisturbedPuts("last lease due to all gone, s");
        for (ServerProgram program : launcher.programs()) {
            measure(launcher, options, program, seen, report);
            launcher.stopAll();
        }
        seen.report(report, ID, Goal.atMost(5));
    }

    private static void measure(
            ServerLauncher launcher, CompareOptions options, ServerProgram program, DisturbedPuts seen, Report report) {
        Cluster cluster = launcher.startCluster(program, 3);
        ServerProcess leader = launcher.leaderOf(cluster);
        Loads loads = launcher.loads(cluster, List.of(leader), KEYS, VALUE_BYTES);
        loads.put(options.warmUpWindow(IN_FLIGHT)).orThrow();
        for (int i = 0; i < options.alternations; i++) {
            long due = System.nanoTime() + TIME_TO_EXPIRY.toNanos();
            loads.leases().grantDueAt(due, LEASES, TIME_TO_EXPIRY).orThrow();
            LoadResult before = loads.put(new Window(IN_FLIGHT, options.lead(Timing.LONG), IDLE))
                    .orThrow();
            if (loads.driver().admin(CALL_TIMEOUT).leaseCount() != LEASES || System.nanoTime() > due) {
                throw new IllegalStateException("leases expired before the measurement started");
            }
            loads.putWhile(() -> System.nanoTime() < due, Duration.ofMillis(1), 1);
            long lastDue = due + Duration.ofSeconds(1).toNanos();
            long[] allRevokedNanos = new long[1];
            LoadResult meanwhile = loads.putWhile(
                    () -> {
                        long now = System.nanoTime();
                        allRevokedNanos[0] = loads.driver().admin(CALL_TIMEOUT).leaseCount() == 0 ? now : 0;
                        return allRevokedNanos[0] == 0 && now - due < TIMEOUT.toNanos();
                    },
                    POLL_INTERVAL,
                    IN_FLIGHT);
            if (allRevokedNanos[0] == 0 && System.nanoTime() - due < TIMEOUT.toNanos()) {
                throw new IllegalStateException(
                        "the puts on %s stopped early: %s".formatted(program.name(), meanwhile.errorTexts()));
            }
            double seconds = ((allRevokedNanos[0] == 0 ? System.nanoTime() : allRevokedNanos[0]) - lastDue) / 1e9;
            seen.add(program.name(), seconds, before, meanwhile);
            if (allRevokedNanos[0] == 0) {
                report.remark(String.format(
                        Locale.ROOT,
                        "%s: %s still had leases after %.0f s of round %d; recording that time and skipping further rounds",
                        ID,
                        program.name(),
                        seconds,
                        i + 1));
                break;
            }
            ServerLauncher.progress(
                    String.format(Locale.ROOT, "%s expired all leases after %.1f s", program.name(), seconds));
        }
    }
}
