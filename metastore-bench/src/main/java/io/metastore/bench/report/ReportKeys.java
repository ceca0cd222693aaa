package io.metastore.bench.report;

import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.cluster.ServerLauncher;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.LoadTarget;
import io.metastore.bench.load.Loads;
import java.time.Duration;

/**
 * The keys that the report puts. Were they to stay, a row would measure those before it too: etcd's collector and its compactions
 * go through all keys that it has.
 */
final class ReportKeys {
    /** Nothing is put or deleted but below this, so that a server which ran before keeps its keys. */
    private static final String ROOT = "/metastore-bench/";

    /** The option of a workload that puts its keys there; a name is to follow. */
    static final String OPTION = "--key-prefix=" + ROOT;

    private static final int PAGE_KEYS = 50_000;
    private static final Duration LIMIT = Duration.ofMinutes(30);

    private ReportKeys() {}

    /**
     * Deletes them, and compacts the whole history of the store.
     *
     * @throws IllegalStateException if the server refuses either
     */
    static void erase(ServerUnderTest server) {
        try (LoadTarget target = LoadTarget.of(new ClientEventLoop(), server.endpoint(), 1, server.pid())) {
            Loads loads = new Loads(target, new KeySpace(ROOT, 1), 0);
            ServerLauncher.require(loads.deletePrefix(PAGE_KEYS, LIMIT));
            loads.ensureCompacted(LIMIT);
        }
    }
}
