package io.metastore.bench.scenario;

import io.metastore.bench.client.Request;
import io.metastore.bench.load.KeySpace;
import io.metastore.bench.load.Loads;
import io.metastore.bench.load.Values;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import java.util.stream.IntStream;

/** The keys of a scenario and the writes that give them their history. Every value derives from its key and version. */
public record Dataset(KeySpace keys, Values values, Consumer<Loads> writer) {
    static final Duration TIMEOUT = Duration.ofMinutes(30);

    private static final int MAX_TXN_OPERATIONS = 100;
    private static final int MAX_TXN_BYTES = 600_000;

    static Dataset of(String prefix, int keys, int valueBytes, Consumer<Loads> writer) {
        return new Dataset(new KeySpace(prefix, keys), new Values(valueBytes), writer);
    }

    /** Returns a dataset whose keys are each written once. */
    public static Dataset filled(String prefix, int keys, int valueBytes) {
        return of(prefix, keys, valueBytes, loads -> loads.fill(MAX_TXN_OPERATIONS, 16, TIMEOUT)
                .orThrow());
    }

    /** Writes one version of every key, in the order given by the function. */
    static void putAll(Loads loads, long version, IntUnaryOperator order) {
        int perTxn = Math.min(
                MAX_TXN_OPERATIONS, MAX_TXN_BYTES / Math.max(1, loads.values().valueBytes()));
        loads.write(loads.keys().count(), perTxn, 1, TIMEOUT, i -> put(loads, order.applyAsInt(i), version))
                .orThrow();
    }

    static void putAll(Loads loads, long version) {
        putAll(loads, version, IntUnaryOperator.identity());
    }

    static Request put(Loads loads, int key, long version) {
        return Request.put(loads.keys().key(key), loads.values().of(key, version));
    }

    static void deleteIf(Loads loads, IntPredicate condition) {
        int[] keys = IntStream.range(0, loads.keys().count()).filter(condition).toArray();
        loads.write(
                        keys.length,
                        MAX_TXN_OPERATIONS,
                        1,
                        TIMEOUT,
                        i -> Request.delete(loads.keys().key(keys[i])))
                .orThrow();
    }

    /** Records the current revision in the store, because each server has its own. The marker lies outside the prefix. */
    static void mark(Loads loads) {
        loads.driver().call(Request.put(loads.keys().all().end(), new byte[0]), TIMEOUT);
    }

    static long markedRevision(Loads loads) {
        return loads.driver().call(Request.get(loads.keys().all().end()), TIMEOUT).modRevision;
    }

    static int scaled(int size, double scale) {
        return (int) Math.max(1, Math.round(size * scale));
    }
}
