package io.metastore.bench.workload;

import static io.metastore.bench.client.CallKind.DELETE;
import static io.metastore.bench.client.CallKind.GET;
import static io.metastore.bench.client.CallKind.PUT;
import static io.metastore.bench.client.CallKind.RANGE;

import io.metastore.bench.client.CallKind;
import io.metastore.bench.client.Request;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.Phase;
import io.metastore.bench.driver.Plan;
import io.metastore.bench.driver.Script;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * W3: of ten workers, four put, four get, one reads ranges and one deletes. The fastest kind dominates the total, so
 * each is also reported separately.
 */
final class Mixed {
    /** The variants of the workload. */
    enum Mode {
        /**
         * As in axfor/MetaStore: a range reads the whole prefix, which grows with every put. A faster server has more
         * to read.
         */
        EXACT,
        /** Keys are reused and ranges have a limit, so the work per operation stays constant. */
        CAPPED,
        /** Like {@link #CAPPED}, but each worker picks at random: 40 % puts, 40 % gets, 10 % ranges, 10 % deletes. */
        RATIO
    }

    private static final List<CallKind> TENTHS = List.of(PUT, PUT, PUT, PUT, GET, GET, GET, GET, RANGE, DELETE);
    private static final int KEYS_PER_WORKER = 1_000;
    private static final int RANGE_LIMIT = 1_000;
    private static final long SEED = 42;

    private final Session session;
    private final Mode mode;
    private final byte[] prefix;

    private Mixed(Session session, Mode mode) {
        this.session = session;
        this.mode = mode;
        this.prefix = session.key("/mixed/");
    }

    static WorkloadResult run(Session session, Plan plan, Mode mode) {
        if (plan.workers() % 10 != 0 && mode != Mode.RATIO) {
            throw new IllegalArgumentException("workers: " + plan.workers() + ", not a multiple of 10");
        }
        if (mode != Mode.RATIO && plan.openLoop()) {
            // Idle workers take the next operation, so under load fixed roles would shift the mix to the fast kinds.
            throw new IllegalArgumentException(
                    "a fixed rate needs --mode=ratio: fixed roles would skew the operation mix");
        }
        Mixed mixed = new Mixed(session, mode);
        Phase phase = session.run(
                "W3",
                plan,
                worker -> mode == Mode.RATIO ? mixed.randomMix(worker) : mixed.fixed(worker, plan.workers() / 10));
        String title = "mixed, " + mode.name().toLowerCase(Locale.ROOT) + ": " + plan.workers() + " workers";
        List<Row> rows = Row.of("all", phase, PUT, GET, RANGE, DELETE);
        return session.result(Published.W3, title, plan, phase, rows, Map.of());
    }

    /** The workers of each role are numbered from 0. */
    private Script fixed(int worker, int workersPerTenth) {
        CallKind role = TENTHS.get(worker / workersPerTenth);
        int inRole = worker - TENTHS.indexOf(role) * workersPerTenth;
        return (number, startNanos) -> Call.of(request(role, inRole, number));
    }

    private Script randomMix(int worker) {
        SplittableRandom random = new SplittableRandom(SEED + worker);
        return (number, startNanos) -> Call.of(request(TENTHS.get(random.nextInt(10)), worker, number));
    }

    private Request request(CallKind kind, int worker, long number) {
        if (kind == PUT) {
            long key = mode == Mode.EXACT ? number : number % KEYS_PER_WORKER;
            return Request.put(session.key("/mixed/put-" + worker + "-" + key), Session.bytes("value-" + number));
        }
        if (kind == RANGE) {
            return Request.prefix(prefix).withLimit(mode == Mode.EXACT ? 0 : RANGE_LIMIT);
        }
        byte[] key = session.key("/mixed/put-" + worker % 10 + "-" + number % 100);
        return kind == GET ? Request.get(key) : Request.delete(key);
    }
}
