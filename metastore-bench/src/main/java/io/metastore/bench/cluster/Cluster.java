package io.metastore.bench.cluster;

import java.util.List;

/** The processes of one cluster. */
public record Cluster(List<ServerProcess> members) {
    public Cluster {
        members = List.copyOf(members);
    }

    /**
     * Suspends a single-member cluster. Larger clusters keep running, because their election timeouts would fire on
     * resuming.
     */
    public void freeze() {
        if (members.size() == 1) {
            members.get(0).freeze();
        }
    }

    public void thaw() {
        members.forEach(ServerProcess::thaw);
    }
}
