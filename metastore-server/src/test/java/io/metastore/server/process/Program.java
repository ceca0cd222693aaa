package io.metastore.server.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** A member's command, which accepts etcd's flags, and its environment in addition to PATH. */
public record Program(String name, List<String> command, Map<String, String> environment) {

    private static final String JAVA_OPTIONS = "METASTORE_JAVA_OPTS";

    public Program {
        command = List.copyOf(command);
        environment = Map.copyOf(environment);
    }

    static Program of(String name, Path binary) {
        return new Program(name, List.of(binary.toString()), Map.of());
    }

    public boolean isMetaStore() {
        return name.equals(Binaries.METASTORE);
    }

    public Program withFlags(String... flags) {
        List<String> longer = new ArrayList<>(command);
        longer.addAll(List.of(flags));
        return new Program(name, longer, environment);
    }

    /** Returns this program with a new peer secret, whose file it creates in the directory. */
    public Program withPeerSecret(Path directory) throws IOException {
        Path file = Files.createTempFile(directory, "peer", ".secret");
        return withFlags("--peer-secret-file="
                + Files.writeString(file, UUID.randomUUID().toString()));
    }

    /** Returns this program with a file descriptor limit. */
    Program withFileDescriptors(int limit) {
        List<String> limited =
                new ArrayList<>(List.of("sh", "-c", "ulimit -n %d && exec \"$0\" \"$@\"".formatted(limit)));
        limited.addAll(command);
        return new Program(name, limited, environment);
    }

    /** Returns this program with an additional option for MetaStore's JVM. */
    public Program withJavaOption(String option) {
        return withEnvironment(JAVA_OPTIONS, (environment.getOrDefault(JAVA_OPTIONS, "") + " " + option).strip());
    }

    /**
     * Returns this program with MetaStore's assertions enabled. The JVM aborts as soon as one fails, because a future or a
     * catch block could swallow the error. {@link ProcessMember#close} then fails the test.
     */
    public Program withAssertions() {
        return withJavaOption("-ea:io.metastore... -XX:+UnlockDiagnosticVMOptions"
                + " -XX:AbortVMOnException=java.lang.AssertionError -XX:+ErrorFileToStdout -XX:-CreateCoredumpOnCrash");
    }

    public Program withEnvironment(String variable, String value) {
        Map<String, String> more = new HashMap<>(environment);
        more.put(variable, value);
        return new Program(name, command, more);
    }
}
