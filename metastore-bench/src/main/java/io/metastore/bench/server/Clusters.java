package io.metastore.bench.server;

import com.google.common.io.Closer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A new cluster of each program. */
public final class Clusters implements AutoCloseable {
    private final List<Cluster> all = new ArrayList<>();
    private final Closer closer = Closer.create();

    private Clusters() {}

    public static Clusters start(List<Program> programs, int size, Path workDir)
            throws IOException, InterruptedException {
        Clusters clusters = new Clusters();
        try {
            for (Program program : programs) {
                Cluster cluster = Cluster.start(program, size, workDir);
                clusters.closer.register(cluster::close);
                clusters.all.add(cluster);
            }
            return clusters;
        } catch (IOException | InterruptedException | RuntimeException e) {
            clusters.close();
            throw e;
        }
    }

    public List<Cluster> all() {
        return List.copyOf(all);
    }

    @Override
    public void close() throws IOException {
        closer.close();
    }
}
