package io.metastore.bench.workload;

import io.metastore.bench.client.CallKind;
import io.metastore.bench.client.Request;
import io.metastore.bench.client.ResponseCheck;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.Phase;
import io.metastore.bench.driver.Plan;
import io.metastore.bench.driver.Script;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;

/** Repeats one kind of operation over the network, so that it can be compared between servers. */
final class SingleOperation {
    /** The operation to repeat. */
    enum Operation {
        PUT,
        GET,
        /** Puts a key and deletes it. The two calls are timed separately. */
        DELETE,
        /** Reads 100 keys with their values. */
        RANGE,
        /** A create-if-absent transaction. */
        TXN,
        /** A grant, a put under the lease, and its revocation. */
        LEASE
    }

    /**
     * The keys that the operation uses.
     *
     * @param count the number of keys to reuse, or 0 to put a new key each time
     * @param shared whether all workers use the same keys
     */
    record Keys(int count, boolean shared, int valueBytes) {
        Keys {
            if (count < 0 || count > 10_000_000 || valueBytes < 0 || valueBytes > 16 << 20) {
                throw new IllegalArgumentException(count + " keys of " + valueBytes + " bytes");
            }
        }
    }

    private static final int READ_KEYS = 1_000;
    private static final int RANGE_KEYS = 100;
    private static final int FILLERS = 16;
    private static final long TTL_SECONDS = 60;
    private static final long SEED = 42;

    private final Session session;
    private final Operation operation;
    private final Keys keys;
    private final byte[] value;

    SingleOperation(Session session, Operation operation, Keys keys) {
        this.session = session;
        this.operation = operation;
        this.keys = keys;
        this.value = new byte[keys.valueBytes()];
        new SplittableRandom(SEED).nextBytes(value);
    }

    WorkloadResult run(Plan plan) {
        fill(plan);
        Phase phase = session.run("single " + operation, plan, this::script);
        String title = "%s: %s workers, values of %s bytes"
                .formatted(operation.name().toLowerCase(Locale.ROOT), plan.workers(), keys.valueBytes());
        return session.result(
                Published.SINGLE, title, plan, phase, Row.of("operation", phase, CallKind.values()), Map.of());
    }

    private int readKeys() {
        return operation == Operation.RANGE ? RANGE_KEYS : keys.count() == 0 ? READ_KEYS : keys.count();
    }

    private void fill(Plan plan) {
        if (operation != Operation.GET && operation != Operation.RANGE) {
            return;
        }
        int workers = Math.min(FILLERS, readKeys());
        long each = (readKeys() + workers - 1L) / workers;
        Plan filling = new Plan(workers, each, plan.time().plusSeconds(60), 0);
        Phase phase = session.run(
                "fill",
                filling,
                worker -> (number, startNanos) ->
                        Call.of(Request.put(readKey((number * workers + worker) % readKeys()), value)));
        if (phase.recorder().errors().total() > 0 || !phase.failures().isEmpty()) {
            throw new IllegalStateException("failed to preload the keys to read: %s %s"
                    .formatted(phase.recorder().errors().byText(), phase.failures()));
        }
    }

    private Script script(int worker) {
        return (number, startNanos) -> switch (operation) {
            case PUT -> Call.of(Request.put(ownKey(worker, number), value));
            case GET -> Call.of(Request.get(readKey((number + worker) % readKeys())), ResponseCheck.value(value));
            case DELETE -> {
                byte[] key = ownKey(worker, number);
                yield Call.of(Request.put(key, value)).then(Call.of(Request.delete(key)));
            }
            case RANGE -> Call.of(Request.prefix(session.key("/single/read-")));
            case TXN -> Call.of(Request.createIfAbsent(ownKey(worker, number), value));
            case LEASE -> {
                // A client may choose any positive lease ID that is not in use.
                long lease = (1L << 40) + ((long) worker << 32) + System.nanoTime() % (1L << 31) + 1;
                yield Call.of(new Request.Grant(lease, TTL_SECONDS))
                        .then(Call.of(new Request.Put(ownKey(worker, number), value, lease)))
                        .then(Call.of(new Request.Revoke(lease)));
            }
        };
    }

    private byte[] readKey(long number) {
        return session.key("/single/read-" + number);
    }

    private byte[] ownKey(int worker, long number) {
        long counted = keys.count() == 0 ? number : number % keys.count();
        return session.key(keys.shared() ? "/single/key-" + counted : "/single/key-" + worker + "-" + counted);
    }
}
