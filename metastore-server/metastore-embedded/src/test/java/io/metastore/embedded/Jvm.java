package io.metastore.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.StringJoiner;

/** Runs the applications of the package {@code hosts}. */
final class Jvm {
    private Jvm() {}

    /** Expects the exit code 0. {@code home} is the working directory and the temporary directory. */
    static void run(Path home, Path output, List<String> options, String... arguments) throws Exception {
        ProcessBuilder command = new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Djava.io.tmpdir=" + home);
        command.command().addAll(options);
        command.command().addAll(List.of(arguments));
        Process host = command.directory(home.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile())
                .start();
        try {
            assertThat(host.waitFor()).as(Files.readString(output)).isZero();
        } finally {
            host.destroyForcibly();
        }
    }

    /** Joins the jars or directories of the types into a class path or module path. */
    static String path(Class<?>... types) throws URISyntaxException {
        StringJoiner path = new StringJoiner(File.pathSeparator);
        for (Class<?> type : types) {
            path.add(Path.of(type.getProtectionDomain()
                            .getCodeSource()
                            .getLocation()
                            .toURI())
                    .toString());
        }
        return path.toString();
    }
}
