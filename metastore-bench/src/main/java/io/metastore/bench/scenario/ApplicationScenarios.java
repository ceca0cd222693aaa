package io.metastore.bench.scenario;

import io.metastore.bench.client.Request;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.ClientKind;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.Loads;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The access patterns of typical etcd applications, on data that has a history. Each runs through our own client and
 * through jetcd.
 */
final class ApplicationScenarios {
    private static final int SERVICES = 100;
    private static final int PENDING_ITEMS = 100;

    private ApplicationScenarios() {}

    /** Returns the scenarios with small datasets. */
    static List<Scenario> small(double scale) {
        List<Scenario> all = new ArrayList<>();
        Dataset settings = Dataset.filled("/settings/", Dataset.scaled(100_000, scale), 256);
        // Gets come first, because they expect the values that the puts overwrite.
        all.addAll(both("get", settings, Timing.SMALL_REQUESTS, 50, ApplicationScenarios::get));
        all.addAll(both("put", settings, Timing.SMALL_REQUESTS, 50, ApplicationScenarios::put));
        all.addAll(registry(Dataset.scaled(1_000, scale)));
        all.addAll(queue(Dataset.scaled(50_000, scale)));
        Dataset releasedLocks = Dataset.of("/mutex/", Dataset.scaled(20_000, scale), 0, loads -> {
            Dataset.putAll(loads, 1);
            Dataset.deleteIf(loads, key -> true);
        });
        Scenario.Load lock = (loads, window) -> loads.measure("lock", window, new LockSessions("/mutex")::next);
        all.addAll(both("lock", releasedLocks, Timing.APPLICATION, 4, lock));
        return all;
    }

    /** Returns the scenarios that leave more than a gigabyte in the store. */
    static List<Scenario> large(double scale) {
        List<Scenario> all = new ArrayList<>();
        ObjectStore objects = new ObjectStore(Dataset.scaled(400, scale));
        Dataset dataset = objects.dataset();
        all.addAll(both("list-paged", dataset, Timing.BULK, 1, objects::list));
        all.addAll(both("list-old-revision", dataset, Timing.BULK, 1, objects::listOldRevision));
        all.addAll(both("list-keys-only", dataset, Timing.BULK, 1, objects::listKeys));
        all.addAll(both("watch-resume", dataset, Timing.BULK, 1, objects::resumeWatch));
        // This scenario runs last on its dataset, because it changes the objects.
        all.addAll(both("cas-watched", dataset, Timing.APPLICATION, 32, objects::compareAndSwap));
        Dataset export = Dataset.filled("/export/", Dataset.scaled(1_000_000, scale), 1_000);
        all.addAll(both("range-stream", export, Timing.BULK, 1, ApplicationScenarios::stream));
        return all;
    }

    private static LoadResult get(Loads loads, Window window) {
        return loads.measure("get", window, () -> {
            int key = ThreadLocalRandom.current().nextInt(loads.keys().count());
            return Call.of(Request.get(loads.keys().key(key)), ExpectedKeys.consecutive(loads, key, 1, 1));
        });
    }

    /** A put must get a higher revision than every put that completed before it started. */
    private static LoadResult put(Loads loads, Window window) {
        AtomicLong newest = new AtomicLong();
        return loads.measure("put", window, () -> {
            long before = newest.get();
            int key = ThreadLocalRandom.current().nextInt(loads.keys().count());
            return Call.of(loads.overwrite(key), response -> {
                newest.accumulateAndGet(response.revision, Math::max);
                return response.revision > before ? null : "the revision did not increase";
            });
        });
    }

    private static List<Scenario> registry(int rewrites) {
        Dataset services = Dataset.of("/services/", SERVICES, 200, loads -> {
            for (int version = 1; version <= rewrites; version++) {
                Dataset.putAll(loads, version);
            }
        });
        Scenario.Load list = (loads, window) -> {
            Request page = loads.keys().all().withLimit(500);
            return loads.repeat("list", window, page, () -> ExpectedKeys.consecutive(loads, 0, SERVICES, rewrites));
        };
        return both("list-rewritten", services, Timing.APPLICATION, 4, list);
    }

    private static List<Scenario> queue(int consumed) {
        Consumer<Loads> consume = loads -> {
            Dataset.putAll(loads, 1);
            Dataset.deleteIf(loads, key -> key < consumed);
        };
        Scenario.Load head = (loads, window) -> {
            Request first = loads.keys().all().withLimit(1).with(Request.RangeOption.SORT_BY_KEY);
            return loads.repeat("queue-head", window, first, () -> ExpectedKeys.consecutive(loads, consumed, 1, 1)
                    .outOf(PENDING_ITEMS));
        };
        int items = consumed + PENDING_ITEMS;
        List<Scenario> all = new ArrayList<>(
                both("queue-head", Dataset.of("/queue/", items, 16, consume), Timing.APPLICATION, 4, head));
        // Each client gets its own queue, so that both read just after a compaction.
        for (ClientKind client : ClientKind.values()) {
            Dataset compacted = Dataset.of(
                    "/queue-" + client + "/",
                    items,
                    16,
                    consume.andThen(loads -> loads.ensureCompacted(Dataset.TIMEOUT)));
            all.add(through(client, "queue-compacted", compacted, Timing.APPLICATION, 4, head));
        }
        return all;
    }

    private static LoadResult stream(Loads loads, Window window) {
        Request.Range all = loads.keys().all();
        Request stream = new Request.RangeStream(all.key(), all.end());
        int keys = loads.keys().count();
        return loads.repeat("stream", window, stream, () -> ExpectedKeys.consecutive(loads, 0, keys, 1));
    }

    private static List<Scenario> both(String name, Dataset dataset, Timing timing, int inFlight, Scenario.Load load) {
        return Stream.of(ClientKind.values())
                .map(client -> through(client, name, dataset, timing, inFlight, load))
                .toList();
    }

    private static Scenario through(
            ClientKind client, String name, Dataset dataset, Timing timing, int inFlight, Scenario.Load load) {
        String id = Scenarios.APPLICATION + name + "/" + client.name().toLowerCase(Locale.ROOT);
        Scenario scenario = Scenario.of(id, id, dataset, timing, inFlight, load);
        return client == ClientKind.JETCD ? scenario.with(Scenario.Trait.JETCD) : scenario;
    }
}
