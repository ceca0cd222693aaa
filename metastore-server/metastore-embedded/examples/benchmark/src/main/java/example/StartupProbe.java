package example;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.testing.TestCluster;
import java.nio.file.Path;

/** Starts two members in a fresh JVM. Prints a line after the first one's put, then the second one's nanoseconds to its put. */
public final class StartupProbe {
    /** The ways to start a member. */
    enum Kind {
        IN_MEMORY,
        TEST_CLUSTER,
        ON_DISK
    }

    private StartupProbe() {}

    public static void main(String[] args) throws Exception {
        Kind kind = Kind.valueOf(args[0]);
        try (AutoCloseable first = startAndPut(kind, Path.of(args[1], "first"))) {
            System.out.println();
            long start = System.nanoTime();
            try (AutoCloseable second = startAndPut(kind, Path.of(args[1], "second"))) {
                System.out.println(System.nanoTime() - start);
            }
        }
    }

    private static AutoCloseable startAndPut(Kind kind, Path dataDir) {
        if (kind == Kind.TEST_CLUSTER) {
            TestCluster cluster = TestCluster.start(1);
            cluster.client().put("key", "value");
            return cluster;
        }
        MetaStore store = (kind == Kind.ON_DISK ? MetaStore.onDisk(dataDir) : MetaStore.inMemory()).start();
        store.client().put("key", "value");
        return store;
    }
}
