package io.metastore.bench.server;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A server's executable, which takes etcd's flags. */
public record Program(String name, Path executable, List<String> arguments) {
    private static final String COMMIT = "MetaStore Commit: ";

    public Program {
        if (!Files.isRegularFile(executable) || !Files.isExecutable(executable)) {
            throw new IllegalArgumentException(name + ": " + executable + " is not an executable file");
        }
        executable = executable.toAbsolutePath();
    }

    /** Returns MetaStore's commit, or etcd's version. */
    public String version() throws IOException {
        Process process = new ProcessBuilder(executable.toString(), "--version")
                .redirectErrorStream(true)
                .start();
        try (BufferedReader output = process.inputReader()) {
            List<String> lines = output.readAllLines();
            String line = lines.stream()
                    .filter(candidate -> candidate.startsWith(COMMIT))
                    .findFirst()
                    .orElse(lines.isEmpty() ? "unknown" : lines.getFirst());
            return line.replaceFirst(".*: ", "");
        }
    }
}
