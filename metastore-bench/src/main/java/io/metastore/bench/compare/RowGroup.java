package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import java.util.List;
import java.util.Set;

/** Rows that are measured together. */
record RowGroup(List<String> ids, Measurement measurement) {
    /** Measures the chosen rows of a group. */
    interface Measurement {
        void run(ServerLauncher launcher, CompareOptions options, Set<String> chosen, Report report);
    }

    /** Measures a row that has its own servers. */
    interface Single {
        void run(ServerLauncher launcher, CompareOptions options, Report report);
    }

    static RowGroup of(String id, Single row) {
        return new RowGroup(List.of(id), (launcher, options, chosen, report) -> row.run(launcher, options, report));
    }
}
