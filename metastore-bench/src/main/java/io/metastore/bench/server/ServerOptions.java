package io.metastore.bench.server;

import io.metastore.bench.figures.Figures;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of the commands that start their own servers. */
public final class ServerOptions {
    /** The launcher of the tool sets this property. */
    private static final String BUILT = System.getProperty("metastore.bench.server", "metastore");

    @Option(names = "--metastore", paramLabel = "FILE", description = "MetaStore's launcher (default: this build's)")
    private @Nullable Path metastore;

    @Option(names = "--metastore-arg", paramLabel = "FLAG", description = "extra argument for it; repeatable")
    private List<String> arguments = new ArrayList<>();

    @Option(names = "--etcd", paramLabel = "FILE", description = "etcd's executable, to measure it too")
    private @Nullable Path etcd;

    @Option(names = "--work-dir", paramLabel = "DIR", description = "for the servers' data (${DEFAULT-VALUE})")
    public Path workDir = Path.of("target");

    public boolean namesAServer() {
        return metastore != null || etcd != null || !arguments.isEmpty();
    }

    /** Returns MetaStore, followed by etcd if it was given. */
    public List<Program> programs() {
        Program ours = new Program(Figures.METASTORE, metastore == null ? Path.of(BUILT) : metastore, arguments);
        return etcd == null ? List.of(ours) : List.of(ours, new Program(Figures.ETCD, etcd, List.of()));
    }
}
