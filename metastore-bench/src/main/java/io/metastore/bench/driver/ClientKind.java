package io.metastore.bench.driver;

/** The available clients. */
public enum ClientKind {
    /** Our own client, whose low CPU cost does not mask the server's. */
    OWN("connection"),
    /** etcd's Java client, which shows what an application gets. */
    JETCD("jetcd client");

    private final String label;

    ClientKind(String label) {
        this.label = label;
    }

    /** Describes a connection count. */
    public String count(int connections) {
        return connections + " " + label + (connections == 1 ? "" : "s");
    }
}
