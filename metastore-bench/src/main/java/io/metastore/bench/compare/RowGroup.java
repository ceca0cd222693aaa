package io.metastore.bench.compare;

import io.metastore.bench.cluster.ServerLauncher;
import java.util.List;
import java.util.Set;

/** A group of report rows that are measured on the same servers. */
interface RowGroup {
    List<String> ids();

    void run(ServerLauncher launcher, CompareOptions options, Set<String> chosen, Report report);
}
