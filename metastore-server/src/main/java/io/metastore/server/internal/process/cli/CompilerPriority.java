package io.metastore.server.internal.process.cli;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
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
 * calls setpriority(2) and sched_setscheduler(2), which on Linux take the ID of a thread.
 */
final class CompilerPriority {
    private static final int NICE_INCREMENT = 8;
    private static final int PRIO_PROCESS = 0;
    private static final int SCHED_BATCH = 3;
    private static final CompletableFuture<String> FAILURE = new CompletableFuture<>();

    private CompilerPriority() {}

    /** Returns at once. Call it first, because the start makes methods hot too. */
    static void start() {
        if (Boolean.getBoolean("metastore.idle.compiler") && "Linux".equals(System.getProperty("os.name"))) {
            Thread.ofPlatform().daemon().name("compiler-priority").start(CompilerPriority::run);
        }
    }

    /** Call once logging is configured. A member works all the same, but compiles at the expense of its first requests. */
    static void logFailure() {
        var _ = FAILURE.thenAccept(reason -> LoggerFactory.getLogger(CompilerPriority.class)
                .info("cannot lower the priority of the JVM's compiler error={}", reason));
    }

    private static void run() {
        try {
            lower("C2 Compiler");
        } catch (Throwable failure) {
            FAILURE.complete(failure.toString());
        }
    }

    /** @param prefix the start of a thread's name, which Linux cuts to 15 characters */
    static void lower(String prefix) throws Throwable {
        String name = threadNamed(prefix);
        int thread = Integer.parseInt(name);
        // Linux limits the value to 19.
        int nice = niceOf(name) + NICE_INCREMENT;
        if ((int) function("setpriority", JAVA_INT).invokeExact(PRIO_PROCESS, thread, nice) != 0) {
            throw new IOException("setpriority failed");
        }
        // A sched_param with priority 0, as the batch class requires.
        MemorySegment parameters = Arena.ofAuto().allocate(JAVA_INT);
        if ((int) function("sched_setscheduler", ADDRESS).invokeExact(thread, SCHED_BATCH, parameters) != 0) {
            throw new IOException("sched_setscheduler failed");
        }
    }

    /** Links {@code int name(int, int, third)} of the C library. */
    @SuppressWarnings("restricted") // the launcher enables native access
    private static MethodHandle function(String name, MemoryLayout third) {
        Linker linker = Linker.nativeLinker();
        return linker.downcallHandle(
                linker.defaultLookup().findOrThrow(name), FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, third));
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
