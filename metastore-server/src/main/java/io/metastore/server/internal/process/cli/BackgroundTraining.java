package io.metastore.server.internal.process.cli;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs {@code metastore train} once, at the lowest priority, if the launcher found no start-up cache. */
final class BackgroundTraining {
    private static final Logger LOG = LoggerFactory.getLogger(BackgroundTraining.class);
    /** Keeps the run away from this member's warm-up, and out of short-lived processes such as those of tests. */
    private static final long DELAY_MINUTES = 5;

    private static final long TIMEOUT_MINUTES = 30;
    private static final long REQUIRED_FREE_BYTES = 1536L << 20;

    private BackgroundTraining() {}

    static void schedule() {
        if (Boolean.getBoolean("metastore.stale.cache")) {
            LOG.warn("the package's start-up cache does not match its jars or collector, so starts are slow;"
                    + " unpack the package again, keeping modification times, or run 'metastore train'");
        }
        String launcher = System.getProperty("metastore.launcher");
        String cache = System.getProperty("metastore.missing.cache");
        if (launcher == null || cache == null) {
            return;
        }
        Thread.ofPlatform().daemon().name("training").start(() -> {
            try {
                TimeUnit.MINUTES.sleep(DELAY_MINUTES);
                long free = ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class)
                        .getFreeMemorySize();
                train(Path.of(launcher), Path.of(cache), free);
            } catch (IOException failure) {
                LOG.info(
                        "no start-up cache created; run 'metastore train' for faster starts error={}",
                        failure.toString());
            } catch (InterruptedException stopped) {
                Thread.currentThread().interrupt();
            }
        });
    }

    /** Does nothing if another process has created the cache or is creating it. */
    static void train(Path launcher, Path cache, long freeBytes) throws IOException, InterruptedException {
        if (freeBytes < REQUIRED_FREE_BYTES) {
            throw new IOException(
                    "training needs " + REQUIRED_FREE_BYTES + " bytes of free memory, found " + freeBytes);
        }
        Files.createDirectories(cache.toAbsolutePath().getParent());
        try (FileChannel file = FileChannel.open(
                        cache.resolveSibling("training.lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                FileLock lock = file.tryLock()) {
            if (lock != null && !Files.exists(cache)) {
                run(launcher, cache.resolveSibling("training.log"));
                LOG.info("created the start-up cache path={}", cache);
            }
        }
    }

    private static void run(Path launcher, Path log) throws IOException, InterruptedException {
        ProcessBuilder command = new ProcessBuilder("nice", "-n", "19", launcher.toString(), "train")
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        // The member's options may name agents, ports, log files and a large heap.
        command.environment()
                .keySet()
                .removeIf(name -> name.matches("(ETCD|METASTORE)_.*|.*JAVA.*_OPTIONS|NOTIFY_SOCKET"));
        command.environment()
                .put(
                        "METASTORE_JAVA",
                        Path.of(System.getProperty("java.home"), "bin", "java").toString());
        Process process = command.start();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> stop(process), "stop-training"));
        try {
            if (!process.waitFor(TIMEOUT_MINUTES, TimeUnit.MINUTES) || process.exitValue() != 0) {
                throw new IOException("training failed or timed out, see " + log);
            }
        } finally {
            stop(process);
        }
    }

    /** The launcher deletes its partial output when its JVM has exited. */
    private static void stop(Process process) {
        if (process.isAlive()) {
            List<ProcessHandle> children = process.descendants().toList();
            process.destroy();
            children.forEach(ProcessHandle::destroyForcibly);
        }
    }
}
