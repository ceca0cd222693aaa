package io.metastore.raft.internal.workaround;

import java.util.List;

/**
 * Lets jraft's JVM-wide threads exit after a minute of idleness. jraft reads these system properties once, at class
 * loading. Values set by the user are kept.
 */
public final class JraftThreads {

    private static final List<String> PROPERTIES = List.of(
            "jraft.closure.threadpool.size.min",
            "jraft.internal.closure.threadpool.size.min",
            "jraft.rpc.closure.threadpool.size.min");

    private JraftThreads() {}

    /** To be called before any class of jraft is loaded. */
    public static void letIdleOnesEnd() {
        for (String name : PROPERTIES) {
            if (System.getProperty(name) == null) {
                System.setProperty(name, "0");
            }
        }
    }
}
