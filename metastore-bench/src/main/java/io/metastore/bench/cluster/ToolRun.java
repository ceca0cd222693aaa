package io.metastore.bench.cluster;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The outcome of a program, which succeeds if it exits with 0 within a timeout. */
public record ToolRun(boolean succeeded, String output) {
    /** Runs the command, and kills its remaining processes. */
    public static ToolRun of(Duration timeout, List<String> command) throws IOException {
        Path log = Files.createTempFile("metastore-bench-", ".log");
        try {
            Process process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(log.toFile())
                    .start();
            try {
                boolean succeeded = process.waitFor(timeout.toSeconds(), TimeUnit.SECONDS) && process.exitValue() == 0;
                return new ToolRun(succeeded, new String(Files.readAllBytes(log), StandardCharsets.UTF_8));
            } finally {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        } finally {
            Files.delete(log);
        }
    }
}
