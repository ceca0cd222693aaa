package io.metastore.server.process;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the programs that process tests start: {@code etcd} and {@code etcdctl} in the directory named by
 * {@code METASTORE_ETCD_BIN}, and the packaged server in {@code METASTORE_HOME} (default: the build output). Each
 * variable may also be given as a system property, in lower case and with dots.
 *
 * <p>A missing program skips the test with a message. With {@code METASTORE_REQUIRE_BINARIES=1} it fails the test, so
 * that a build cannot pass without running these tests.
 */
public final class Binaries {
    /** The name of the packaged server as a {@link Program}. */
    static final String METASTORE = "metastore";

    /** The environment variable that passes JVM options to the launcher. */
    private static final String JAVA_OPTIONS = "METASTORE_JAVA_OPTS";

    private Binaries() {}

    /** Returns the real etcd, in the release that MetaStore claims compatibility with. */
    public static Program etcd() {
        Path binary = etcdTool("etcd");
        String version = firstLine(binary, "--version").replace("etcd Version: ", "");
        require(
                version.startsWith("3.7."),
                "%s is etcd %s, and the comparison is with 3.7: `.ci/install-etcd` builds one"
                        .formatted(binary, version));
        return Program.of("etcd", binary);
    }

    /** Returns Debian 12's etcd 3.4.23, which has known bugs, from the directory named by METASTORE_OLD_ETCD_BIN. */
    public static Program oldEtcd() {
        String directory = setting("METASTORE_OLD_ETCD_BIN").orElse("");
        Path binary = Path.of(directory, "etcd").toAbsolutePath();
        if (directory.isEmpty() || !Files.isExecutable(binary)) {
            String reason = "no etcd 3.4 to find old bugs in: set METASTORE_OLD_ETCD_BIN to a directory that holds one";
            System.out.println("skipped: " + reason);
            assumeTrue(false, reason);
        }
        return Program.of("etcd-3.4", binary);
    }

    public static Path etcdctl() {
        return etcdTool("etcdctl");
    }

    public static Path etcdutl() {
        return etcdTool("etcdutl");
    }

    /** Returns the packaged server, launched like etcd, with the JVM options in METASTORE_JAVA_OPTS. */
    public static Program metastore() {
        Path launcher = Path.of(setting("METASTORE_HOME").orElse("target/metastore"), "bin", "etcd")
                .toAbsolutePath();
        require(
                Files.isExecutable(launcher),
                "no packaged server: %s is missing (`mvn -DskipTests package`, or set METASTORE_HOME)"
                        .formatted(launcher));
        Program server = Program.of(METASTORE, launcher).withEnvironment("METASTORE_AUTO_TRAIN", "0");
        return setting(JAVA_OPTIONS)
                .map(options -> server.withEnvironment(JAVA_OPTIONS, options))
                .orElse(server);
    }

    /** Returns the path of a system tool that is needed to inject a fault. */
    public static Path tool(String name) {
        Optional<Path> found = find(name);
        needForFault(found.isPresent(), "%s is not installed".formatted(name));
        return found.orElseThrow();
    }

    /** Returns the path of a system tool, if it is installed. */
    public static Optional<Path> find(String name) {
        return Stream.of((System.getenv("PATH") + ":/usr/sbin:/sbin").split(":", -1))
                .map(directory -> Path.of(directory, name))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** Whether a fault that this machine cannot inject fails the test instead of being left out. */
    public static boolean areFaultsRequired() {
        return "1".equals(setting("METASTORE_REQUIRE_FAULTS").orElse("0"));
    }

    /** Skips the test with this reason if the program is missing, or fails it if skipping is not allowed. */
    private static void require(boolean available, String reason) {
        require(available, reason, "METASTORE_REQUIRE_BINARIES");
    }

    /**
     * Skips the test if a fault's prerequisite (root, loop devices) is missing; fails with METASTORE_REQUIRE_FAULTS=1.
     */
    static void needForFault(boolean available, String reason) {
        require(available, reason, "METASTORE_REQUIRE_FAULTS");
    }

    private static void require(boolean available, String reason, String requiredBy) {
        if (available) {
            return;
        }
        if ("1".equals(setting(requiredBy).orElse("0"))) {
            throw new AssertionError(reason);
        }
        System.out.println("skipped: " + reason);
        assumeTrue(false, reason);
    }

    private static Path etcdTool(String name) {
        Optional<String> directory = setting("METASTORE_ETCD_BIN");
        require(
                directory.isPresent(),
                "no real %s: set METASTORE_ETCD_BIN to a directory filled by `.ci/install-etcd`".formatted(name));
        Path binary = Path.of(directory.get(), name).toAbsolutePath();
        require(Files.isExecutable(binary), "no real %s: %s is missing".formatted(name, binary));
        return binary;
    }

    private static Optional<String> setting(String name) {
        String property =
                System.getProperty(name.toLowerCase(java.util.Locale.ROOT).replace('_', '.'));
        return Optional.ofNullable(property != null ? property : System.getenv(name))
                .filter(value -> !value.isEmpty());
    }

    private static String firstLine(Path binary, String argument) {
        try {
            Process process = new ProcessBuilder(binary.toString(), argument)
                    .redirectErrorStream(true)
                    .start();
            String output =
                    new String(process.getInputStream().readAllBytes(), java.nio.charset.StandardCharsets.UTF_8);
            return output.lines().findFirst().orElse("");
        } catch (IOException e) {
            return "of unknown version (" + e.getMessage() + ")";
        }
    }
}
