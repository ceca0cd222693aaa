package io.metastore.bench.cluster;

import io.metastore.bench.client.http2.Endpoint;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** A running server process. Its output goes to a file next to its data directory. */
public final class ServerProcess implements AutoCloseable {
    private static final String READY = "ready to serve client requests";
    private static final Duration READY_TIMEOUT = Duration.ofMinutes(5);
    private static final Duration SIGNAL_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

    private final ServerProgram program;
    private final Process process;
    private final Endpoint endpoint;

    private final Path dir;
    private final MemberConfig config;
    private final Path log;
    private final long startNanos = System.nanoTime();
    private final CountDownLatch ready = new CountDownLatch(1);
    private volatile long readyNanos;
    private boolean frozen;
    private boolean stopRequested;

    /** Starts the process without waiting; see {@link #awaitReady}. */
    public ServerProcess(ServerProgram program, Path dir, MemberConfig config, long quotaBytes) throws IOException {
        this.program = program;
        this.dir = dir;
        this.config = config;
        Files.createDirectories(dir);
        log = dir.resolve("server.log");
        endpoint = new Endpoint("127.0.0.1", config.ports().client());
        String peer = config.ports().peerUrl();

        String url = "http://" + endpoint;

        List<String> command = new ArrayList<>(List.of(
                program.binary().toString(),
                "--name=" + config.name(),
                "--data-dir=" + dir.resolve("data"),
                "--listen-client-urls=" + url,
                "--advertise-client-urls=" + url,
                "--listen-peer-urls=" + peer,
                "--initial-advertise-peer-urls=" + peer,
                "--initial-cluster=" + config.initialCluster(),
                "--quota-backend-bytes=" + quotaBytes));

        command.addAll(program.extraArguments());
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        // A member without a start-up cache would train one after five minutes, in the middle of a measurement.
        builder.environment().put("METASTORE_AUTO_TRAIN", "0");
        builder.environment().putAll(program.environment());
        process = builder.start();
        Thread reader = new Thread(this::readOutput, "output-" + program.name());
        reader.setDaemon(true);
        reader.start();
    }

    private void readOutput() {
        try (BufferedReader in = process.inputReader(StandardCharsets.UTF_8);
                Writer out = Files.newBufferedWriter(log, StandardOpenOption.CREATE, StandardOpenOption.APPEND)) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                if (readyNanos == 0 && line.contains(READY)) {
                    readyNanos = System.nanoTime();
                    ready.countDown();
                }
                out.write(line);
                out.write('\n');
                out.flush();
            }
        } catch (IOException e) {
            // The process has exited or its directory was deleted.
        } finally {
            ready.countDown();
        }
    }

    /** Waits for the server's ready line. */
    public void awaitReady() {
        try {
            if (!ready.await(READY_TIMEOUT.toSeconds(), TimeUnit.SECONDS) || readyNanos == 0) {
                throw new IllegalStateException(
                        "%s did not become ready; last output: %s".formatted(program.name(), tail()));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** Sends SIGKILL and waits for the process to exit. */
    void kill() {
        stopRequested = true;
        process.destroyForcibly();
        awaitTermination();
    }

    private String tail() {
        try {
            List<String> lines = Files.readAllLines(log);
            return String.join("\n", lines.subList(Math.max(0, lines.size() - 5), lines.size()));
        } catch (IOException e) {
            return e.toString();
        }
    }

    public ServerProgram program() {
        return program;
    }

    public Path dir() {
        return dir;
    }

    MemberConfig config() {
        return config;
    }

    public Endpoint endpoint() {
        return endpoint;
    }

    /** Returns the GC pauses across all restarts, if GC logging is enabled. */
    public GcLog gcLog() {
        return GcLog.read(log);
    }

    public long pid() {
        return process.pid();
    }

    public long startNanos() {
        return startNanos;
    }

    public Duration untilReady() {
        return Duration.ofNanos(readyNanos - startNanos);
    }

    /** Suspends the process with SIGSTOP, so that its background work runs only in its own windows. */
    public void freeze() {
        if (!frozen) {
            signal("-STOP");
            frozen = true;
        }
    }

    public void thaw() {
        if (frozen) {
            signal("-CONT");
            frozen = false;
        }
    }

    private void signal(String signal) {
        try {
            if (!ToolRun.of(SIGNAL_TIMEOUT, List.of("kill", signal, Long.toString(pid())))
                    .succeeded()) {
                String state = process.isAlive() ? "is alive" : "exited with " + process.exitValue();
                throw new IllegalStateException("kill %s failed, %s %s %s; last output: %s"
                        .formatted(signal, program.name(), pid(), state, tail()));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Stops the server. If it has exited unexpectedly, logs its last output, because its files are about to be deleted.
     */
    @Override
    public void close() {
        if (process.isAlive()) {
            thaw();
        } else if (!stopRequested) {
            ServerLauncher.progress("%s %s exited unexpectedly with %s; last output: %s"
                    .formatted(program.name(), pid(), process.exitValue(), tail()));
        }
        stopRequested = true;
        process.destroy();
        awaitTermination();
    }

    private void awaitTermination() {
        try {
            if (!process.waitFor(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                process.destroyForcibly().waitFor(STOP_TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            }
        } catch (InterruptedException e) {
            process.destroyForcibly();
            Thread.currentThread().interrupt();
        }
    }
}
