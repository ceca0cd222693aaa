package io.metastore.bench.cluster;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of every command that starts MetaStore. */
public final class ServerOptions {
    @Option(names = "--metastore", description = "MetaStore launcher (default: this build's, or from PATH)")
    public @Nullable Path launcher;

    @Option(names = "--metastore-arg", description = "extra argument for MetaStore; repeatable")
    private List<String> arguments = new ArrayList<>();

    @Option(
            names = "--work-dir",
            description = "directory for server data and other temporary files (${DEFAULT-VALUE})")
    public Path workDir = Path.of("metastore-bench-work");

    /** Throws an IllegalArgumentException if there is no such executable. */
    public ServerProgram metastore() {
        return ServerProgram.of("metastore", launcher, ServerProgram.BUILT, arguments);
    }
}
