package io.metastore.server.internal.process.cli;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A second JVM of a training run, whose classes and profiles stay out of the start-up cache. */
final class TrainingJvm {
    private static final int LAST_TESTED_JDK = 25;

    private TrainingJvm() {}

    /** @param program a main class and its arguments */
    static ProcessBuilder of(String... program) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx128m",
                "-Djava.library.path=" + System.getProperty("java.library.path"),
                // JVM log lines would precede the result on standard output.
                "-Xlog:disable",
                "-Xlog:all=warning:stderr",
                "-Dcom.google.protobuf.use_unsafe_pre22_gencode=true",
                "-cp",
                System.getProperty("java.class.path")));
        // As in the launcher, a later JDK than the tested ones gets only supported options.
        int jdk = Runtime.version().feature();
        boolean isLater = jdk > LAST_TESTED_JDK;
        if (!isLater) {
            command.add("-XX:TieredStopAtLevel=1");
        }
        if (jdk >= 24) { // suppresses warnings about libraries
            command.add("--enable-native-access=ALL-UNNAMED");
            command.add("--sun-misc-unsafe-memory-access=" + (isLater ? "warn" : "allow"));
        }
        command.addAll(List.of(program));
        return new ProcessBuilder(command);
    }
}
