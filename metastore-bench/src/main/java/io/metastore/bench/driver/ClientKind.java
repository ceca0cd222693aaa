package io.metastore.bench.driver;

import java.util.Locale;

/** Which client makes the calls. */
public enum ClientKind {
    /** Ours, which costs so little that it does not dilute what the server does. */
    OWN("connection"),
    /** etcd's library for Java, which shows what a Java service gets. */
    JETCD("jetcd client");

    private final String label;

    ClientKind(String label) {
        this.label = label;
    }

    /** So many of them, in words. */
    public String count(int connections) {
        return String.format(Locale.ROOT, "%d %s%s", connections, label, connections == 1 ? "" : "s");
    }
}
