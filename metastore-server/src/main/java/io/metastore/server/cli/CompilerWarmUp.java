package io.metastore.server.cli;

import com.google.common.util.concurrent.Uninterruptibles;
import java.io.IOException;
import java.lang.reflect.AccessibleObject;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/**
 * Steers the JVM's compilers on Linux while they repeat the compilations of the training run, which the launcher turns on.
 *
 * <p>C1 compiles about 6,000 methods as soon as their classes are initialized. HotSpot scans its whole queue for each, which
 * triples the CPU that they take. Until the member is ready, a compiler directive therefore makes the requesting thread
 * wait, and the queue stays short.
 *
 * <p>C2 then optimizes the hot methods, for tens of seconds. Its thread gets a higher nice value, and a time slice longer
 * than the default, so that from Linux 6.12 on a waking request preempts it at once. It keeps a share of the CPU on
 * purpose: in the idle class it would never finish on a saturated member, and while it is descheduled it can hold a JVM
 * lock or delay a safepoint. An unprivileged process cannot raise a priority again.
 *
 * <p>The classes that serve requests are initialized as soon as the member is ready, so that they join the burst. Afterwards
 * C1 gets the priority of C2, because further compilations would delay a request more than the interpreter does.
 */
public final class CompilerWarmUp {
    /** A tenth of the CPU that another runnable thread gets. */
    private static final int NICE_STEPS = 10;

    /** The default is at most 3 ms. A longer slice is followed by a longer wait. */
    private static final Duration SLICE = Duration.ofMillis(4);

    private static final Pattern REQUEST_CLASS = Pattern.compile(
            "io\\.metastore\\.(api\\.rpc|storage\\.(mvcc|state|watch)|server\\.(grpc|replication|scheduler))\\.[^/]+");

    private static final long POLL_MILLIS = 20;
    private static final int IDLE_POLLS = 10;
    private static final CountDownLatch READY = new CountDownLatch(1);

    private CompilerWarmUp() {}

    /** Call first: the burst starts with the JVM. */
    static void start() {
        String directives = System.getProperty("metastore.warm.up", "");
        if (directives.isEmpty()) {
            return;
        }
        Thread thread = new Thread(() -> run(directives), "warm-up");
        thread.setDaemon(true);
        thread.start();
    }

    public static void memberIsReady() {
        READY.countDown();
    }

    /** Adds the classes of a warm-up to the start-up cache. */
    static void rehearse() {
        memberIsReady();
        attempt(() -> initialize(cachedRequestClasses()));
        attempt(() -> LinuxThread.named("C2 Compiler").lowerPriority(0, SLICE));
    }

    private static void run(String directives) {
        attempt(() -> {
            // Removal takes the newest directive, which would be the operator's if ours was not added.
            boolean added =
                    command("Compiler.directives_add \"" + directives + "\"").contains("directives added");
            List<String> classes;
            try {
                attempt(() -> LinuxThread.named("C2 Compiler").lowerPriority(NICE_STEPS, SLICE));
                classes = cachedRequestClasses(); // pauses the JVM, so it precedes the first request
                READY.await();
            } finally {
                if (added) {
                    command("Compiler.directives_remove");
                }
            }
            initialize(classes);
            LinuxThread c1 = LinuxThread.named("C1 Compiler");
            awaitIdle(c1);
            c1.lowerPriority(NICE_STEPS, SLICE);
        });
    }

    /** The JVM has loaded every class of the cache at its start. The last column has their names. */
    private static List<String> cachedRequestClasses() throws ReflectiveOperationException {
        return command("VM.classes")
                .lines()
                .map(String::strip)
                .map(line -> line.substring(line.lastIndexOf(' ') + 1))
                .filter(REQUEST_CLASS.asMatchPredicate())
                .toList();
    }

    private static void initialize(List<String> classes) throws ClassNotFoundException {
        for (String name : classes) {
            Class.forName(name);
        }
    }

    /** Returns when the thread was runnable at fewer than half of the latest polls. */
    private static void awaitIdle(LinuxThread thread) throws IOException, InterruptedException {
        for (int busy = IDLE_POLLS; 2 * busy >= IDLE_POLLS; ) {
            busy = 0;
            for (int poll = 0; poll < IDLE_POLLS; poll++) {
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
                busy += thread.isRunnable() ? 1 : 0;
            }
        }
    }

    /** Runs a {@code jcmd} command and returns its output. The public way, an MBean server, starts too late for the burst. */
    private static String command(String line) throws ReflectiveOperationException {
        Class.forName("com.sun.management.internal.PlatformMBeanProviderImpl"); // loads the native library
        Class<?> type = Class.forName("com.sun.management.internal.DiagnosticCommandImpl");
        Method instance = type.getDeclaredMethod("getDiagnosticCommandMBean");
        Method execute = type.getDeclaredMethod("executeDiagnosticCommand", String.class);
        AccessibleObject.setAccessible(new Method[] {instance, execute}, true);
        return String.valueOf(execute.invoke(instance.invoke(null), line));
    }

    private interface Step {
        void run() throws IOException, ReflectiveOperationException, InterruptedException;
    }

    /** A member works without any of these steps, but warms up more slowly. */
    private static void attempt(Step step) {
        try {
            step.run();
        } catch (IOException | ReflectiveOperationException | RuntimeException | LinkageError unsupported) {
            Uninterruptibles.awaitUninterruptibly(READY); // by then logging is configured
            LoggerFactory.getLogger(CompilerWarmUp.class)
                    .info("cannot steer the JVM's compilers error={}", unsupported.toString());
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }
}
