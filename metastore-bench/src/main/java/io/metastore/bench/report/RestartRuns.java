package io.metastore.bench.report;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.runner.Rounds;
import io.metastore.bench.runner.StartProbe;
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
        Rounds.ofPrograms(launcher.programs()).measure(recording.samples(ID), rounds, (program, sample) -> {
            recording.attempt(ID, program.name(), launcher.dir(), () -> sample.putAll(run(launcher, program)));
            launcher.killAll();
        });
    }

    private static Map<String, Object> run(ServerLauncher launcher, ServerProgram program) {
        KeySpace keys = new KeySpace("bench/key/", KEYS);
        StartProbe fresh = StartProbe.fresh(launcher, program);
        launcher.loads(fresh.server(), keys, VALUE_BYTES).fill(1, 16, TIMEOUT).orThrow();
        launcher.stop(fresh.server());
        StartProbe restart = StartProbe.restart(launcher, fresh.server(), keys, VALUE_BYTES);
        Map<String, Object> times = new LinkedHashMap<>();
        times.put("first_put_s", fresh.firstResponseSeconds());
        times.put("ready_s", fresh.readySeconds());
        times.put("restart_first_get_s", restart.firstResponseSeconds());
        times.put("restart_ready_s", restart.readySeconds());
        return Map.of("details", times);
    }
}
