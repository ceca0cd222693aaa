package io.metastore.bench.compare;

import io.metastore.bench.cluster.Cluster;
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

/** Installs a 1 GB snapshot on a fourth member, under concurrent puts. */
final class InstallRows {
    static final String ID = "three-install-1g";
    private static final int KEYS = 1_000_000;
    private static final int VALUE_BYTES = 1_000;
    private static final int IN_FLIGHT = 32;
    private static final Duration IDLE = Duration.ofSeconds(10);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
    private static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final Duration CHANGE_TIMEOUT = Duration.ofSeconds(30);
    private static final int SETTLE_SECONDS = 10;

    private InstallRows() {}

    static void run(ServerLauncher launcher, CompareOptions options, Report report) {
        DisturbedPuts seen = new DisturbedPuts("start of the new member to its ready line, s");
        for (ServerProgram program : launcher.programs()) {
            measure(launcher, options, program, seen);
            launcher.stopAll();
        }
        seen.report(report, ID, Goal.atMost(seen.baselineSeconds()));
    }

    private static void measure(
            ServerLauncher launcher, CompareOptions options, ServerProgram program, DisturbedPuts seen) {
        Cluster cluster = launcher.startCluster(program, 3);
        ServerProcess leader = launcher.leaderOf(cluster);
        Loads loads =
                launcher.loads(cluster, List.of(leader), new KeySpace("bench/key/", options.scaled(KEYS)), VALUE_BYTES);
        // Small transactions create enough entries for etcd to truncate its log too.
        loads.fill(20, 16, Duration.ofMinutes(30)).orThrow();
        loads.put(options.warmUpWindow(IN_FLIGHT)).orThrow();
        for (int i = 0; i < options.alternations; i++) {
            Pause.millis(Duration.ofSeconds(SETTLE_SECONDS).toMillis());
            LoadResult before = loads.put(new Window(IN_FLIGHT, options.lead(Timing.LONG), IDLE))
                    .orThrow();
            MemberConfig config = launcher.configureNewMember(cluster);
            long id = loads.driver()
                    .admin(CHANGE_TIMEOUT)
                    .addMember(config.ports().peerUrl());
            ServerProcess added = launcher.startNewMember(program, config);
            long limit = System.nanoTime() + TIMEOUT.toNanos();
            LoadResult meanwhile = loads.putWhile(
                    () -> !added.isReady() && added.isAlive() && System.nanoTime() < limit, POLL_INTERVAL, IN_FLIGHT);
            added.awaitReady();
            double seconds = added.untilReady().toNanos() / 1e9;
            seen.add(program.name(), seconds, before, meanwhile);
            ServerLauncher.progress(String.format(Locale.ROOT, "%s added a member in %.1f s", program.name(), seconds));
            loads.driver().admin(CHANGE_TIMEOUT).removeMember(id);
            launcher.stop(added);
            launcher.delete(added.dir());
        }
    }
}
