package io.metastore.bench.compare;

import io.metastore.bench.cluster.MemberConfig;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Pause;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.Loads;
import io.metastore.bench.scenario.Goal;
import io.metastore.bench.scenario.Timing;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.BiConsumer;

/** Events in a cluster of three members, and the latency of puts before and during them. */
record ClusterEventRows(ServerLauncher launcher, CompareOptions options, Report report) {
    private static final int LEASES = 100_000;
    private static final int IN_FLIGHT = 32;
    private static final Duration IDLE = Duration.ofSeconds(10);
    /** Long enough to grant all leases and measure puts before they expire. */
    private static final Duration TIME_TO_EXPIRY = Duration.ofSeconds(60);

    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration EXPIRY_TIMEOUT = Duration.ofMinutes(3);
    private static final Duration INSTALL_TIMEOUT = Duration.ofMinutes(10);

    /** Installs a 1 GB snapshot on a fourth member. */
    void install(String id) {
        DisturbedPuts seen = measure("start of the new member to its ready line, s", this::addMembers);
        seen.report(report, id, Goal.atMost(seen.baselineSeconds()));
    }

    /** Expires 100,000 leases within one second. */
    void expiry(String id) {
        measure("last lease due to all gone, s", (program, seen) -> expireLeases(id, program, seen))
                .report(report, id, Goal.atMost(5));
    }

    private DisturbedPuts measure(String durationLabel, BiConsumer<ServerProgram, DisturbedPuts> rounds) {
        DisturbedPuts seen = new DisturbedPuts(durationLabel);
        for (ServerProgram program : launcher.programs()) {
            rounds.accept(program, seen);
            launcher.stopAll();
        }
        return seen;
    }

    private LoadResult undisturbed(Loads loads) {
        return loads.put(new Window(IN_FLIGHT, options.lead(Timing.LONG), IDLE)).orThrow();
    }

    private void addMembers(ServerProgram program, DisturbedPuts seen) {
        List<ServerProcess> cluster = launcher.startCluster(program, 3);
        Loads loads = launcher.leaderLoads(cluster, new KeySpace("bench/key/", options.scaled(1_000_000)), 1_000);
        // Small transactions create enough entries for etcd to truncate its log too.
        loads.fill(20, 16, Duration.ofMinutes(30)).orThrow();
        loads.put(options.warmUpWindow(IN_FLIGHT)).orThrow();
        for (int i = 0; i < options.alternations; i++) {
            Pause.millis(IDLE.toMillis());
            LoadResult before = undisturbed(loads);
            MemberConfig config = launcher.configureNewMember(cluster);
            long id =
                    loads.driver().admin(CALL_TIMEOUT).addMember(config.ports().peerUrl());
            ServerProcess added = launcher.startNewMember(program, config);
            long limit = System.nanoTime() + INSTALL_TIMEOUT.toNanos();
            LoadResult meanwhile = loads.putWhile(
                    () -> !added.isReady() && added.isAlive() && System.nanoTime() < limit,
                    Duration.ofMillis(20),
                    IN_FLIGHT);
            added.awaitReady();
            double seconds = added.untilReady().toNanos() / 1e9;
            seen.add(program.name(), seconds, before, meanwhile);
            ServerLauncher.progress(String.format(Locale.ROOT, "%s added a member in %.1f s", program.name(), seconds));
            loads.driver().admin(CALL_TIMEOUT).removeMember(id);
            launcher.stop(added);
            launcher.delete(added.dir());
        }
    }

    private void expireLeases(String id, ServerProgram program, DisturbedPuts seen) {
        Loads loads = launcher.leaderLoads(launcher.startCluster(program, 3), new KeySpace("bench/key/", 10_000), 256);
        loads.put(options.warmUpWindow(IN_FLIGHT)).orThrow();
        for (int i = 0; i < options.alternations; i++) {
            long due = System.nanoTime() + TIME_TO_EXPIRY.toNanos();
            loads.leases().grantDueAt(due, LEASES, TIME_TO_EXPIRY).orThrow();
            LoadResult before = undisturbed(loads);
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
                        return allRevokedNanos[0] == 0 && now - due < EXPIRY_TIMEOUT.toNanos();
                    },
                    Duration.ofMillis(250),
                    IN_FLIGHT);
            if (allRevokedNanos[0] == 0 && System.nanoTime() - due < EXPIRY_TIMEOUT.toNanos()) {
                throw new IllegalStateException(
                        "the puts on %s stopped early: %s".formatted(program.name(), meanwhile.errorTexts()));
            }
            double seconds = ((allRevokedNanos[0] == 0 ? System.nanoTime() : allRevokedNanos[0]) - lastDue) / 1e9;
            seen.add(program.name(), seconds, before, meanwhile);
            if (allRevokedNanos[0] == 0) {
                report.remark(String.format(
                        Locale.ROOT,
                        "%s: %s still had leases after %.0f s of round %d; recording that time and skipping further rounds",
                        id,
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
