package io.metastore.server.config;

/** The sections of {@code --help}: etcd's, and one for MetaStore's own flags. */
public enum FlagGroup {
    /** Flags shown in the usage summary instead of a section. */
    START(""),
    MEMBER("Member"),
    CLUSTERING("Clustering"),
    SECURITY("Security"),
    AUTH("Auth"),
    MONITORING("Profiling and Monitoring"),
    LOGGING("Logging"),
    TRACING("Distributed tracing"),
    FEATURES("Features"),
    UNSAFE("Unsafe feature"),
    METASTORE("MetaStore");

    private final String title;

    FlagGroup(String title) {
        this.title = title;
    }

    public String title() {
        return title;
    }
}
