package io.metastore.bench.runner;

import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.cluster.ServerProcess;
import io.metastore.bench.cluster.ServerProgram;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.KeySpace;
import java.time.Duration;

/** A running member, and the times from its launch to its ready line and to its first response. */
public record StartProbe(ServerProcess server, double readySeconds, double firstResponseSeconds) {
    /** Starts a new member and puts a key. */
    public static StartProbe fresh(ServerLauncher launcher, ServerProgram program) {
        ServerProcess server = launcher.startFresh(program);
        launcher.loads(server, new KeySpace("bench/first/", 1), 256)
                .fill(1, 1, Duration.ofMinutes(1))
                .orThrow();
        return responded(server);
    }

    /** Restarts a stopped member and gets one of the keys, which must exist. */
    public static StartProbe restart(ServerLauncher launcher, ServerProcess stopped, KeySpace keys, int valueBytes) {
        ServerProcess server = launcher.restart(stopped);
        launcher.loads(server, keys, valueBytes)
                .get(new Window(1, Duration.ZERO, Duration.ofMillis(1)))
                .orThrow();
        return responded(server);
    }

    private static StartProbe responded(ServerProcess server) {
        return new StartProbe(
                server, server.untilReady().toNanos() / 1e9, (System.nanoTime() - server.startNanos()) / 1e9);
    }
}
