package io.metastore.server.internal.process.cli;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.slf4j.LoggerFactory;

/**
 * Lowers the priority of the JVM's optimizing compiler on Linux, if the launcher asks for it.
 *
 * <p>With the profiles of the start-up cache, that compiler has tens of seconds of work as soon as requests arrive. In the batch
 * class it never preempts a request when it wakes, and with a higher nice value it gets about a sixth of another thread's share.
 * It must keep a real share, because every garbage collection waits for it to reach a safepoint. In the idle class, busy
 * neighbours would stall the member for seconds. Java has no handle on the JVM's own threads, so this finds the thread in /proc and
 * runs chrt(1) and renice(1).
 */
final class CompilerPriority {
    private static final int NICE_INCREMENT = 8;
    private static final int MAX_NICE = 19;
    private static final CompletableFuture<String> FAILURE = new CompletableFuture<>();

    private CompilerPriority() {}

    /** Returns at once. Call it first, because the start makes methods hot too. */
    static void start() {
        if (!Boolean.getBoolean("metastore.idle.compiler")) {
            return;
        }
        Thread thread = new Thread(CompilerPriority::run, "compiler-priority");
        thread.setDaemon(true);
        thread.start();
    }

    /** Call once logging is configured. A member works all the same, but compiles at the expense of its first requests. */
    static void logFailure() {
        var _ = FAILURE.thenAccept(reason -> LoggerFactory.getLogger(CompilerPriority.class)
                .info("cannot lower the priority of the JVM's compiler error={}", reason));
    }

    private static void run() {
        try {
            lower("C2 Compiler");
        } catch (IOException failure) {
            FAILURE.complete(failure.toString());
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }

    /** @param prefix the start of a thread's name, which Linux cuts to 15 characters */
    static void lower(String prefix) throws IOException, InterruptedException {
        String thread = threadNamed(prefix);
        // Implementations of renice disagree on whether -n is an increment. Without it, the value is absolute.
        execute("renice", Integer.toString(Math.min(MAX_NICE, niceOf(thread) + NICE_INCREMENT)), "-p", thread);
        execute("chrt", "-b", "-p", "0", thread);
    }

    private static void execute(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        if (process.waitFor() != 0) {
            throw new IOException(command[0] + " exited with " + process.exitValue() + ": " + output.strip());
        }
    }

    /** Field 19 of proc_pid_stat(5). Field 3 follows the name. */
    private static int niceOf(String thread) throws IOException {
        String stat = Files.readString(Path.of("/proc/self/task", thread, "stat"), StandardCharsets.ISO_8859_1);
        return Integer.parseInt(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[19 - 3]);
    }

    private static String threadNamed(String prefix) throws IOException {
        try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
            for (Path thread : threads) {
                try {
                    if (Files.readString(thread.resolve("comm"), StandardCharsets.ISO_8859_1)
                            .startsWith(prefix)) {
                        return thread.getFileName().toString();
                    }
                } catch (IOException exited) {
                    // The thread of that name may follow.
                }
            }
        }
        throw new IOException("no thread is named " + prefix);
    }
}
