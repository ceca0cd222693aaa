package io.metastore.bench.scenario;

import io.metastore.bench.client.KeyValueView;
import io.metastore.bench.client.Request;
import io.metastore.bench.client.Response;
import io.metastore.bench.client.ResponseCheck;
import io.metastore.bench.client.WatchSpec;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Script;
import io.metastore.bench.driver.Watchers;
import io.metastore.bench.driver.Window;
import io.metastore.bench.driver.WorkerPool;
import io.metastore.bench.load.Loads;
import io.metastore.bench.load.Values;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Kubernetes-style access to 6 KB objects in 50 namespaces, each object written three times. */
record ObjectStore(int perNamespace) {
    private static final int NAMESPACES = 50;
    private static final int WATCHED_NAMESPACE = 20;
    private static final int VERSIONS = 3;
    private static final int PAGE_KEYS = 500;

    /** A namespace is a run of consecutive keys. Writes rotate over the namespaces, so their histories interleave. */
    Dataset dataset() {
        IntUnaryOperator interleaved = i -> i % NAMESPACES * perNamespace + i / NAMESPACES;
        return Dataset.of("/registry/objects/", objects(), 6_000, loads -> {
            Dataset.putAll(loads, 1, interleaved);
            Dataset.mark(loads);
            for (int version = 2; version <= VERSIONS; version++) {
                Dataset.putAll(loads, version, interleaved);
            }
        });
    }

    private int objects() {
        return NAMESPACES * perNamespace;
    }

    LoadResult list(Loads loads, Window window) {
        return loads.measure("list", window, () -> page(loads, loads.keys().all(), 0, VERSIONS));
    }

    LoadResult listOldRevision(Loads loads, Window window) {
        Request.Range old = loads.keys().all().atRevision(Dataset.markedRevision(loads));
        return loads.measure("list", window, () -> page(loads, old, 0, 1));
    }

    private Call page(Loads loads, Request.Range rest, int first, int version) {
        int end = Math.min(first + PAGE_KEYS, objects());
        return new Call(
                rest.withLimit(PAGE_KEYS),
                ExpectedKeys.consecutive(loads, first, end - first, version).outOf(objects() - first),
                response -> response.more
                        ? page(loads, rest.from(Request.successor(loads.keys().key(end - 1))), end, version)
                        : null);
    }

    LoadResult listKeys(Loads loads, Window window) {
        Request keys = loads.keys().all().with(Request.RangeOption.KEYS_ONLY);
        return loads.repeat("list", window, keys, () -> ExpectedKeys.consecutive(loads, 0, objects(), VERSIONS)
                .withoutValues());
    }

    /** Watches one namespace from the old revision until all its updates have arrived. */
    LoadResult resumeWatch(Loads loads, Window window) {
        int first = WATCHED_NAMESPACE * perNamespace;
        int events = (VERSIONS - 1) * perNamespace;
        WatchSpec watch = new WatchSpec(
                loads.keys().key(first),
                loads.keys().key(first + perNamespace),
                Dataset.markedRevision(loads) + 1,
                true);
        // Each event yields two key-values: the previous version and the new one.
        IntUnaryOperator keyAt = i -> first + i / 2 % perNamespace;
        IntUnaryOperator versionAt = i -> 1 + i / 2 / perNamespace + i % 2;
        Request replay = new Request.Replay(watch, events);
        return loads.repeat("watch-resume", window, replay, () -> new ExpectedKeys(loads, 2 * events, keyAt, versionAt)
                .outOf(events));
    }

    /** Reads and swaps random objects under a prev_kv watch. A window lasts until its last event has arrived. */
    LoadResult compareAndSwap(Loads loads, Window window) {

        Request.Range all = loads.keys().all();
        AtomicLong undelivered = new AtomicLong();
        Watchers.EventCheck check = (kv, previous, nowNanos) -> {
            undelivered.decrementAndGet();
            int key = loads.keys().numberOf(kv.key());
            return previous != null
                    && loads.values().matches(kv, key, kv.version())
                    && loads.values().matches(previous, key, kv.version() - 1);
        };
        List<Script> scripts = IntStream.range(0, window.inFlight())
                .mapToObj(worker -> swaps(loads, worker, window.inFlight(), undelivered))
                .toList();
        return loads.driver().withClient(client -> {
            Watchers watcher = new Watchers(client, List.of(new WatchSpec(all.key(), all.end(), 0, true)), 1, check);
            Runnable drain = () -> watcher.awaitEvents(undelivered::get);
            LoadResult result;
            try (watcher) {
                result = window.measure(plan -> new WorkerPool(loads.target(), client, plan)
                        .draining(drain)
                        .measure("cas", scripts));
            }
            return result.withFailures(watcher.failures());
        });
    }

    /** Workers have disjoint keys, so every swap must succeed. */
    private Script swaps(Loads loads, int worker, int workers, AtomicLong undelivered) {
        ResponseCheck swapped = response -> {
            if (!response.succeeded) {
                return "the compare failed although the key was unchanged";
            }
            undelivered.incrementAndGet();
            return null;
        };
        return (number, startNanos) -> {
            int object = ThreadLocalRandom.current().nextInt(objects() / workers) * workers + worker;
            byte[] key = loads.keys().key(object);
            return new Call(Request.get(key), anyVersion(loads.values(), object), read -> {
                byte[] value = loads.values().of(object, read.version + 1);
                return Call.of(Request.putIf(key, value, Request.Condition.MOD_EQUALS, read.modRevision), swapped);
            });
        };
    }

    private static ResponseCheck anyVersion(Values values, int object) {
        return new ResponseCheck() {
            private boolean matches;

            @Override
            public void onKeyValue(KeyValueView kv) {
                matches = values.matches(kv, object, kv.version());
            }

            @Override
            public @Nullable String problem(Response response) {
                return matches ? null : "missing object or wrong value";
            }
        };
    }
}
