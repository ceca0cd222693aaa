package io.metastore.server.internal.process.cli;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A second JVM of a training run, whose classes and profiles stay out of the start-up cache. */
final class TrainingJvm {
    private static final int TESTED_JDK = 25;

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
                "--enable-native-access=ALL-UNNAMED",
                "-Dcom.google.protobuf.use_unsafe_pre22_gencode=true",
                "-cp",
                System.getProperty("java.class.path")));
        // As in the launcher, a later JDK gets only supported options.
        if (Runtime.version().feature() == TESTED_JDK) {
            command.add("-XX:TieredStopAtLevel=1");
            command.add("--sun-misc-unsafe-memory-access=allow");
        } else {
            command.add("--sun-misc-unsafe-memory-access=warn");
        }
        command.addAll(List.of(program));
        return new ProcessBuilder(command);
    }
}
