package io.metastore.bench.scenario;

import io.metastore.bench.client.Request;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.Window;
import io.metastore.bench.load.Loads;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Request options on one store state and value size.
 *
 * @param live the number of keys that exist at the end
 * @param depth the number of writes for each live key, except in the fresh state
 */
record Sweep(State state, int valueBytes, int live, int depth) {
    /** The history of the live keys. */
    enum State {
        FRESH,
        OVERWRITTEN,
        /** Every live key is preceded by deleted ones. */
        DELETED,
        /** Like {@link #DELETED}, followed by a physical compaction. */
        COMPACTED
    }

    private static final int PAGE = 10;
    private static final int IN_FLIGHT = 4;

    static List<Scenario> all(double scale) {
        int depth = Math.max(2, Dataset.scaled(20, scale));
        List<Scenario> all = new ArrayList<>();
        for (State state : State.values()) {
            all.addAll(new Sweep(state, 100, 1_000, depth).scenarios("100B"));
            all.addAll(new Sweep(state, 4 << 10, 400, depth).scenarios("4KB"));
            all.addAll(new Sweep(state, 64 << 10, 80, depth).scenarios("64KB"));
        }
        return all;
    }

    private List<Scenario> scenarios(String size) {
        String cell = state.name().toLowerCase(Locale.ROOT) + "/" + size;
        Dataset dataset = Dataset.of("/sweep/" + cell + "/", live * stride(), valueBytes, this::write);
        Map<String, Scenario.Load> options = new LinkedHashMap<>();
        options.put("limit", repeated(this::limit));
        options.put("sort", repeated(this::sort));
        options.put("count", repeated(this::count));
        options.put("keys-only", repeated(this::keysOnly));
        options.put("revision", this::revision);
        options.put("compare", this::compare);
        options.put("delete", this::delete); // Runs last, because it changes the versions.
        List<Scenario> scenarios = new ArrayList<>();
        options.forEach((option, load) -> scenarios.add(
                Scenario.of(Scenarios.SWEEP + option + "/" + cell, option, dataset, Timing.SWEEP, IN_FLIGHT, load)));
        return scenarios;
    }

    private void write(Loads loads) {
        for (int version = 1; version <= markedVersion(); version++) {
            Dataset.putAll(loads, version);
        }
        Dataset.deleteIf(loads, key -> (key + 1) % stride() != 0);
        if (state == State.COMPACTED) {
            loads.ensureCompacted(Dataset.TIMEOUT);
        }
        Dataset.mark(loads);
        for (int version = markedVersion() + 1; version <= generations(); version++) {
            Dataset.putAll(loads, version);
        }
        // Rewriting the first page key by key gives the sort a unique result and makes the marked revision differ.
        loads.write(PAGE, 1, 1, Dataset.TIMEOUT, i -> Dataset.put(loads, key(i), version(i)))
                .orThrow();
    }

    private int stride() {
        return state == State.DELETED || state == State.COMPACTED ? depth : 1;
    }

    private int generations() {
        return state == State.OVERWRITTEN ? depth : 1;
    }

    private int markedVersion() {
        return (generations() + 1) / 2;
    }

    private int key(int liveIndex) {
        return (liveIndex + 1) * stride() - 1;
    }

    private int version(int liveIndex) {
        return generations() + (liveIndex < PAGE ? 1 : 0);
    }

    private ExpectedKeys first(Loads loads, int size) {
        return new ExpectedKeys(loads, size, this::key, this::version).outOf(live);
    }

    private static Scenario.Load repeated(Function<Loads, Call> call) {
        return (loads, window) -> loads.measure("range", window, () -> call.apply(loads));
    }

    private Call limit(Loads loads) {
        return Call.of(loads.keys().all().withLimit(PAGE), first(loads, PAGE));
    }

    private Call sort(Loads loads) {
        return Call.of(
                loads.keys().all().withLimit(PAGE).with(Request.RangeOption.SORT_BY_MOD_DESCENDING),
                new ExpectedKeys(loads, PAGE, i -> key(PAGE - 1 - i), this::version).outOf(live));
    }

    private Call count(Loads loads) {
        return Call.of(loads.keys().all().with(Request.RangeOption.COUNT_ONLY), first(loads, 0));
    }

    private Call keysOnly(Loads loads) {
        return Call.of(
                loads.keys().all().with(Request.RangeOption.KEYS_ONLY),
                first(loads, live).withoutValues());
    }

    private LoadResult revision(Loads loads, Window window) {
        Request old = loads.keys().all().atRevision(Dataset.markedRevision(loads));
        return loads.repeat("range", window, old, () -> new ExpectedKeys(loads, live, this::key, i -> markedVersion()));
    }

    /** Measures a guard that holds for every key, after checking that one that holds for only the first page fails. */
    private LoadResult compare(Loads loads, Window window) {
        loads.driver()
                .runOnce("compare", Dataset.TIMEOUT, versionsAbove(loads, generations(), false))
                .orThrow();
        return loads.measure("compare", window, () -> versionsAbove(loads, generations() - 1, true));
    }

    private static Call versionsAbove(Loads loads, int version, boolean expected) {
        Request.Range all = loads.keys().all();
        Request.Compare guard = new Request.Compare(all.key(), all.end(), Request.Condition.VERSION_GREATER, version);
        // etcd serves a transaction without operations as a serializable read. The get makes it linearizable.
        return Call.of(
                new Request.Txn(List.of(guard), List.of(Request.get(all.end())), List.of()),
                response -> response.succeeded == expected ? null : "succeeded is " + response.succeeded);
    }

    /** An operation deletes a range with ten live keys and restores them. Workers have disjoint ranges. */
    private LoadResult delete(Loads loads, Window window) {
        return loads.driver().measure("delete", window, worker -> (number, startNanos) -> {
            int first = (ThreadLocalRandom.current().nextInt(live / PAGE / IN_FLIGHT) * IN_FLIGHT + worker) * PAGE;
            Request delete = new Request.Delete(
                    loads.keys().key(first * stride()), loads.keys().key((first + PAGE) * stride()));
            List<Request> restore = IntStream.range(first, first + PAGE)
                    .mapToObj(i -> Dataset.put(loads, key(i), 1))
                    .toList();
            return Call.of(
                            delete,
                            response -> response.count == PAGE
                                    ? null
                                    : "deleted " + response.count + " keys instead of " + PAGE)
                    .then(Call.of(Request.batch(restore)));
        });
    }
}
