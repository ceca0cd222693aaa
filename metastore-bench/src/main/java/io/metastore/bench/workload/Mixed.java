package io.metastore.bench.workload;

import io.metastore.bench.client.CallKind;
import io.metastore.bench.client.Request;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.Phase;
import io.metastore.bench.driver.Plan;
import io.metastore.bench.driver.Script;
import java.util.ArrayList;
import java.util.LinkedHashMap;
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

    static WorkloadResult run(Session session, Plan plan, Mode mode, double allowedErrorPercent) {
        if (plan.workers() % 10 != 0 && mode != Mode.RATIO) {
            throw new IllegalArgumentException(
                    String.format(Locale.ROOT, "workers: %d, not a multiple of 10", plan.workers()));
        }
        if (mode != Mode.RATIO && plan.openLoop()) {
            // Idle workers take the next operation, so under load fixed roles would shift the mix to the fast kinds.
            throw new IllegalArgumentException(
                    "a fixed rate needs --mode=ratio: fixed roles would skew the operation mix");
        }
        Phase phase = session.run("W3", plan, new Mixed(session, mode).scripts(plan.workers()));
        List<Row> rows = new ArrayList<>(List.of(Row.ofOperations("all", phase)));
        rows.addAll(Row.ofCalls(phase, CallKind.PUT, CallKind.GET, CallKind.RANGE, CallKind.DELETE));
        Map<String, Object> details = new LinkedHashMap<>(session.cost(phase));
        return new WorkloadResult(
                "W3",
                String.format(
                        Locale.ROOT,
                        "mixed, %s: %d workers; %s",
                        mode.name().toLowerCase(Locale.ROOT),
                        plan.workers(),
                        session.conditions(plan)),
                rows,
                details,
                phase,
                phase.recorder().errors(),
                allowedErrorPercent,
                phase.failures(),
                Published.W3);
    }

    private List<Script> scripts(int workers) {
        List<Script> scripts = new ArrayList<>();
        if (mode == Mode.RATIO) {
            for (int w = 0; w < workers; w++) {
                scripts.add(randomMix(w));
            }
            return scripts;
        }
        // Workers of a role are numbered from 0.
        for (int w = 0; w < workers * 2 / 5; w++) {
            scripts.add(fixed(CallKind.PUT, w));
        }
        for (int w = 0; w < workers * 2 / 5; w++) {
            scripts.add(fixed(CallKind.GET, w));
        }
        for (int w = 0; w < workers / 10; w++) {
            scripts.add(fixed(CallKind.RANGE, w));
        }
        for (int w = 0; w < workers / 10; w++) {
            scripts.add(fixed(CallKind.DELETE, w));
        }
        return scripts;
    }

    private Script fixed(CallKind role, int worker) {
        return (number, startNanos) -> Call.of(request(role, worker, number));
    }

    private Script randomMix(int worker) {
        SplittableRandom random = new SplittableRandom(SEED + worker);
        return (number, startNanos) -> {
            int draw = random.nextInt(10);
            CallKind kind =
                    draw < 4 ? CallKind.PUT : draw < 8 ? CallKind.GET : draw < 9 ? CallKind.RANGE : CallKind.DELETE;
            return Call.of(request(kind, worker, number));
        };
    }

    private Request request(CallKind kind, int worker, long number) {
        if (kind == CallKind.PUT) {
            long key = mode == Mode.EXACT ? number : number % KEYS_PER_WORKER;
            return Request.put(session.key("/mixed/put-" + worker + "-" + key), Session.bytes("value-" + number));
        }
        if (kind == CallKind.RANGE) {
            return Request.prefix(prefix).withLimit(mode == Mode.EXACT ? 0 : RANGE_LIMIT);
        }
        byte[] key = session.key("/mixed/put-" + worker % 10 + "-" + number % 100);
        return kind == CallKind.GET ? Request.get(key) : Request.delete(key);
    }
}
