package io.metastore.bench;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.bench.report.ReportCommand;
import io.metastore.bench.workload.WorkloadCommand;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** The entry point of {@code metastore-bench}. The launcher passes the other three commands to the Go driver. */
@Command(
        name = "metastore-bench",
        description = "Measures MetaStore beside etcd.",
        mixinStandardHelpOptions = true,
        scope = CommandLine.ScopeType.INHERIT,
        subcommands = {ReportCommand.class, WorkloadCommand.class})
public final class BenchMain {
    private static final Duration CLEAN_UP_LIMIT = Duration.ofMinutes(5);

    private BenchMain() {}

    public static void main(String[] args) {
        Thread main = Thread.currentThread();
        CountDownLatch finished = new CountDownLatch(1);
        // After Ctrl-C, the command still deletes its keys and files.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            if (finished.getCount() > 0) {
                main.interrupt();
                var _ = Uninterruptibles.awaitUninterruptibly(finished, CLEAN_UP_LIMIT);
            }
            ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
        }));
        int exitCode;
        try {
            exitCode = commandLine().execute(args);
        } finally {
            finished.countDown();
        }
        System.exit(exitCode);
    }

    public static CommandLine commandLine() {
        CommandLine line = new CommandLine(new BenchMain())
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setExecutionExceptionHandler((failure, command, _) -> {
                    command.getErr().println("metastore-bench: " + describe(failure));
                    return failure instanceof IllegalArgumentException ? 2 : 1;
                });
        line.getCommandSpec()
                .usageMessage()
                .footer(
                        "Commands that need Go:",
                        "  production  Measures a cluster with mutual TLS.",
                        "  interfaces  Measures the JSON API, probes, locks and bulk calls.",
                        "  capacity    Takes a large store through reboot, replacement and restore.");
        return line;
    }

    private static String describe(Throwable failure) {
        if (failure instanceof InterruptedException) {
            return "interrupted";
        }
        boolean isOurs = failure instanceof IllegalArgumentException || failure instanceof IllegalStateException;
        String text = isOurs ? String.valueOf(failure.getMessage()) : failure.toString();
        return failure.getCause() == null ? text : text + ": " + describe(failure.getCause());
    }
}
