package io.metastore.bench.production;

import java.io.BufferedReader;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ObjDoubleConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Builds and runs the program in {@code src/main/go}, which starts the servers and measures one run. */
record GoDriver(Path executable) {
    /** The most initial data that leaves room for the load within the quota of 8 GiB. */
    static final int MAX_MEGABYTES = 4000;

    private static final Pattern FIGURE = Pattern.compile("([a-z0-9-]+) (\\d+(?:\\.\\d+)?|NaN)");

    /** Uses the same flags as {@code .ci/install-etcd}, so that Go reuses the packages that it compiled for etcd. */
    static GoDriver build(Path go) throws IOException {
        Path jar = Path.of(URI.create(GoDriver.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toString()));
        Path executable = jar.resolveSibling("production-driver");
        ProcessBuilder build = new ProcessBuilder(
                        go.toString(),
                        "build",
                        "-mod=readonly",
                        "-trimpath",
                        "-buildvcs=false",
                        "-o",
                        executable.toString())
                .directory(jar.resolveSibling("../src/main/go").toFile());
        build.environment().put("CGO_ENABLED", "0");
        execute(build, (name, value) -> {});
        return new GoDriver(executable);
    }

    /**
     * Passes each figure to the listener as it arrives.
     *
     * @throws IOException if the round fails; the first line of the message is the cause, and the members' logs follow
     */
    void run(List<String> arguments, ObjDoubleConsumer<String> listener) throws IOException {
        List<String> command = new ArrayList<>(List.of(executable.toString()));
        command.addAll(arguments);
        execute(new ProcessBuilder(command), listener);
    }

    private static void execute(ProcessBuilder builder, ObjDoubleConsumer<String> listener) throws IOException {
        Process process = builder.redirectErrorStream(true).start();
        List<String> messages = new ArrayList<>();
        try (BufferedReader output = process.inputReader(StandardCharsets.UTF_8)) {
            for (String line = output.readLine(); line != null; line = output.readLine()) {
                Matcher figure = FIGURE.matcher(line);
                if (figure.matches()) {
                    listener.accept(figure.group(1), Double.parseDouble(figure.group(2)));
                } else {
                    messages.add(line);
                }
            }
            if (process.waitFor() != 0) {
                messages.add(builder.command().get(0) + " exited with " + process.exitValue());
                throw new IOException(String.join("\n", messages));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        } finally {
            process.destroy();
        }
    }
}
