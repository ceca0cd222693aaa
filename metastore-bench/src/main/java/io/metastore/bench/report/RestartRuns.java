package io.metastore.bench.report;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.runner.PairedRunner;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;

/** Measures the start of a new member, and its restart with 10,000 keys. */
final class RestartRuns {
    static final String ID = "restart";
    static final int KEYS = 10_000;

    private static final int VALUE_BYTES = 256;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    private RestartRuns() {}

    static void run(ServerLauncher launcher, int rounds, Recording recording) {
        recording.command(ID, "report --only=" + ID);
        for (int i = 0; i < rounds; i++) {
            for (ServerProgram program : PairedRunner.ordered(launcher.programs(), i)) {
                try {
                    recording.addRun(ID, program.name(), run(launcher, program));
                } catch (IllegalStateException e) {
                    // The message can quote the server's log, which names its data directory.
                    String reason = String.valueOf(e.getMessage()).replace(launcher.dir() + "/", "");
                    recording.fail(ID, program.name(), reason);
                }
            }
        }
    }

    private static Map<String, Object> run(ServerLauncher launcher, ServerProgram program) {
        Map<String, Object> times = new LinkedHashMap<>();
        KeySpace keys = new KeySpace("bench/key/", KEYS);
        ServerProcess fresh = launcher.startFresh(program);
        launcher.loads(fresh, new KeySpace("bench/first/", 1), VALUE_BYTES)
                .fill(1, 1, TIMEOUT)
                .orThrow();
        times.put("first_put_s", sinceStart(fresh));
        times.put("ready_s", fresh.untilReady().toNanos() / 1e9);
        launcher.loads(fresh, keys, VALUE_BYTES).fill(1, 16, TIMEOUT).orThrow();
        launcher.stop(fresh);

        ServerProcess restarted = launcher.restart(fresh);
        launcher.loads(restarted, keys, VALUE_BYTES)
                .get(new Window(1, Duration.ZERO, Duration.ofMillis(1)))
                .orThrow();
        times.put("restart_first_get_s", sinceStart(restarted));
        times.put("restart_ready_s", restarted.untilReady().toNanos() / 1e9);
        launcher.kill(restarted);
        launcher.delete(restarted.dir());
        return new LinkedHashMap<>(Map.of("details", times));
    }

    private static double sinceStart(ServerProcess server) {
        return (System.nanoTime() - server.startNanos()) / 1e9;
    }
}
