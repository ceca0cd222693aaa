package io.metastore.server.process.mutants;

import java.util.List;

/** For a defect that one member has alone. */
final class OwnName {

    private OwnName() {}

    /** Whether this process is that member. */
    static boolean is(String name) {
        return List.of(System.getProperty("sun.java.command", "").split(" ", -1))
                .contains("--name=" + name);
    }
}
