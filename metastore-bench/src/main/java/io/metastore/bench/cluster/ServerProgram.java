package io.metastore.bench.cluster;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A server executable that accepts etcd's flags.
 *
 * @param name its name in reports
 * @param environment additional environment variables
 */
public record ServerProgram(String name, Path binary, List<String> extraArguments, Map<String, String> environment) {
    /** The paths of the built server, relative to the project root and to a module. */
    public static final List<Path> BUILT = List.of(
            Path.of("metastore-server", "target", "metastore", "bin", "metastore"),
            Path.of("..", "metastore-server", "target", "metastore", "bin", "metastore"));

    private static final Pattern SERVER_JAR = Pattern.compile("metastore-server-(.*)\\.jar");
    private static final String JAVA_OPTIONS = "METASTORE_JAVA_OPTS";

    public ServerProgram {
        extraArguments = List.copyOf(extraArguments);
        environment = Map.copyOf(environment);
        if (!Files.isExecutable(binary)) {
            throw new IllegalArgumentException(name + ": no executable " + binary);
        }
    }

    public ServerProgram(String name, Path binary, List<String> extraArguments) {
        this(name, binary, extraArguments, Map.of());
    }

    /** Enables GC logging for both Go and Java; see {@link GcLog}. */
    public ServerProgram withGcLogging() {
        String javaOptions = System.getenv().getOrDefault(JAVA_OPTIONS, "") + " -Xlog:gc";
        Map<String, String> logging = Map.of("GODEBUG", "gctrace=1", JAVA_OPTIONS, javaOptions.trim());
        return new ServerProgram(name, binary, extraArguments, logging);
    }

    /** Adds arguments. */
    public ServerProgram with(String... arguments) {
        List<String> all = new ArrayList<>(extraArguments);
        all.addAll(List.of(arguments));
        return new ServerProgram(name, binary, all, environment);
    }

    /** Uses the given executable, or {@linkplain #find searches} for one if it is null. */
    public static ServerProgram of(
            String name, @Nullable Path binary, List<Path> defaultPaths, List<String> extraArguments) {
        if (binary != null) {
            return new ServerProgram(name, binary.toAbsolutePath(), extraArguments);
        }
        return find(name, defaultPaths)
                .map(found -> new ServerProgram(name, found, extraArguments))
                .orElseThrow(() -> new IllegalArgumentException(
                        "no program %s on PATH: set its path with --%s".formatted(name, name)));
    }

    /** Searches the given paths and then PATH. */
    public static Optional<Path> find(String name, List<Path> defaultPaths) {
        List<Path> places = new ArrayList<>(defaultPaths);
        for (String dir : System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1)) {
            if (!dir.isEmpty()) {
                places.add(Path.of(dir, name));
            }
        }
        return places.stream().filter(Files::isExecutable).findFirst().map(Path::toAbsolutePath);
    }

    /**
     * Returns the MetaStore version from the jar's name, because {@code --version} prints the compatible etcd version.
     */
    public Optional<String> release() throws IOException {
        Path lib = binary.toRealPath().resolveSibling("../lib").normalize();
        if (!Files.isDirectory(lib)) {
            return Optional.empty();
        }
        try (Stream<Path> jars = Files.list(lib)) {
            return jars.map(jar -> SERVER_JAR.matcher(jar.getFileName().toString()))
                    .filter(Matcher::matches)
                    .map(jar -> jar.group(1))
                    .findFirst();
        }
    }

    /** Returns the first line of {@code --version}. */
    public String version() throws IOException {
        ToolRun run = ToolRun.of(Duration.ofSeconds(10), List.of(binary.toString(), "--version"));
        return run.output().lines().findFirst().orElse("unknown");
    }
}
