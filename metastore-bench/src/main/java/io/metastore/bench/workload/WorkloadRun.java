package io.metastore.bench.workload;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/**
 * The outcome of running the {@code workload} command in this process.
 *
 * @param text its output
 * @param result null if the workload could not run
 */
public record WorkloadRun(
        int exitCode, String text, @Nullable WorkloadResult result) {
    /** Returns the result, or throws an IllegalStateException with the last line of output if the workload failed. */
    public WorkloadResult orThrow() {
        if (exitCode != 0 || result == null) {
            throw new IllegalStateException(
                    "it failed: " + text.strip().lines().reduce("no output", (earlier, later) -> later.strip()));
        }
        return result;
    }

    /** Runs a workload with the arguments that follow {@code metastore-bench workload}. */
    public static WorkloadRun of(List<String> arguments) {
        StringWriter text = new StringWriter();
        PrintWriter out = new PrintWriter(text, true);
        WorkloadCommand command = new WorkloadCommand();
        int exitCode = new CommandLine(command)
                .setCaseInsensitiveEnumValuesAllowed(true)
                .setOut(out)
                .setErr(out)
                .execute(arguments.toArray(String[]::new));
        return new WorkloadRun(exitCode, text.toString(), command.lastResult());
    }
}
