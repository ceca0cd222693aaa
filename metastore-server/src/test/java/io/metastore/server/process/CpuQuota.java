package io.metastore.server.process;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Stops a process for most of each period, as the kernel does to a container that has used up its CPU quota. */
final class CpuQuota {
    private static final long RUNNING_MILLIS = 30;
    private static final long STOPPED_MILLIS = 70;

    private CpuQuota() {}

    /** Throttles the process until it exits. Leaves it stopped while {@code paused} is true. */
    static void throttle(Process process, BooleanSupplier paused) throws IOException {
        // One shell sends all signals, which saves twenty forks per second.
        Process shell = new ProcessBuilder("sh")
                .redirectError(ProcessBuilder.Redirect.DISCARD)
                .start();
        Thread thread = new Thread(
                () -> {
                    try (PrintStream commands =
                            new PrintStream(shell.getOutputStream(), true, StandardCharsets.US_ASCII)) {
                        while (!process.waitFor(RUNNING_MILLIS, TimeUnit.MILLISECONDS)) {
                            commands.println("kill -STOP " + process.pid());
                            if (!process.waitFor(STOPPED_MILLIS, TimeUnit.MILLISECONDS) && !paused.getAsBoolean()) {
                                commands.println("kill -CONT " + process.pid());
                            }
                        }
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                },
                "cpu-quota");
        thread.setDaemon(true);
        thread.start();
    }
}
