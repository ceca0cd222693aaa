package io.metastore.bench.workload;

import io.metastore.bench.load.LoadTarget;
import java.util.Locale;

/** Which client makes the calls. */
enum ClientKind {
    /** Ours, which costs so little that it does not dilute what the server does. */
    OWN("connection"),
    /** etcd's library for Java, which shows what a Java service gets. */
    JETCD("jetcd client");

    private final String label;

    ClientKind(String label) {
        this.label = label;
    }

    EtcdClient connect(LoadTarget target) {
        return this == OWN ? new Http2Link(target) : new JetcdLink(target);
    }

    /** So many of them, in words. */
    String count(int connections) {
        return String.format(Locale.ROOT, "%d %s%s", connections, label, connections == 1 ? "" : "s");
    }
}
