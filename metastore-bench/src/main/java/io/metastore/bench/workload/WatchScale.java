package io.metastore.bench.workload;

import io.metastore.bench.load.Pause;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * W4: many watchers over few streams, and puts that each know their watchers. Every event must come, once and in order;
 * what is timed ends with the last of them, not with a sleep.
 */
final class WatchScale {
    /**
     * Who watches what.
     *
     * @param sharedPrefix all watch the prefix of all keys, else each a key of its own
     */
    record Watchers(int count, int streams, boolean sharedPrefix) {
        Watchers {
            if (count < 1 || count > 1_000_000 || streams < 1 || streams > count) {
                throw new IllegalArgumentException(
                        String.format(Locale.ROOT, "%d watchers on %d streams", count, streams));
            }
        }
    }

    private static final int MOST_PUTS = 10_000_000;
    private static final Duration CREATE_LIMIT = Duration.ofSeconds(60);
    private static final Duration DELIVERY_LIMIT = Duration.ofMinutes(5);
    private static final Duration STALLED = Duration.ofSeconds(10);

    private final Session session;
    private final Plan plan;
    private final Watchers watchers;
    private final EventLedger ledger;
    private final EventCheck check;

    private WatchScale(Session session, Plan plan, Watchers watchers) {
        if (plan.endsByTime() || plan.operations() > MOST_PUTS) {
            throw new IllegalArgumentException("W4 makes a number of puts, at most " + MOST_PUTS + ": use --ops");
        }
        this.session = session;
        this.plan = plan;
        this.watchers = watchers;
        this.ledger = new EventLedger((int) plan.operations(), watchers.sharedPrefix() ? watchers.count() : 1);
        this.check = new EventCheck(ledger, watchers.count());
    }

    static WorkloadResult run(Session session, Plan plan, Watchers watchers, double allowedErrorPercent) {
        return new WatchScale(session, plan, watchers).run(allowedErrorPercent);
    }

    private WorkloadResult run(double allowedErrorPercent) {
        Phase phase;
        try (EtcdClient link = session.connect()) {
            byte[] prefix = session.key("/watch-test/");
            link.watch(watchers, watcher -> watchers.sharedPrefix() ? prefix : key(watcher), check);
            awaitWatchers(link);
            phase = session.run(
                    "W4", plan, Collections.nCopies(plan.workers(), (number, startNanos) -> put(startNanos)), link);
            awaitEvents(link);
        }
        return result(phase, allowedErrorPercent);
    }

    private byte[] key(int watcher) {
        return session.key("/watch-test/watcher-" + watcher);
    }

    private List<Request> put(long startNanos) {
        int number = ledger.begin(startNanos);
        return List.of(Request.put(key(number % watchers.count()), Session.bytes(EventCheck.VALUE + number), reply -> {
            ledger.acknowledged(number, System.nanoTime());
            return null;
        }));
    }

    private void awaitWatchers(EtcdClient link) {
        try {
            if (!check.latch().await(CREATE_LIMIT.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new IllegalStateException(String.format(
                        Locale.ROOT,
                        "%d of %d watchers were not created within %d s: %s",
                        check.latch().getCount(),
                        watchers.count(),
                        CREATE_LIMIT.toSeconds(),
                        link.call(() -> check.errors().byText().toString())));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    /** Waits for what was acknowledged but not yet seen, as long as events come. */
    private void awaitEvents(EtcdClient link) {
        long end = System.nanoTime() + DELIVERY_LIMIT.toNanos();
        long changed = System.nanoTime();
        long seen = -1;
        while (System.nanoTime() < end && System.nanoTime() - changed < STALLED.toNanos()) {
            if (link.call(ledger::missing) == 0) {
                return;
            }
            long now = link.call(ledger::events);
            if (now != seen) {
                seen = now;
                changed = System.nanoTime();
            }
            Pause.millis(5);
        }
    }

    private WorkloadResult result(Phase phase, double allowedErrorPercent) {
        double eventsPerSecond = ledger.nanos() == 0 ? 0 : ledger.events() * 1e9 / ledger.nanos();
        List<Row> rows = List.of(
                new Row("put to event", eventsPerSecond, ledger.sincePut()),
                new Row("ack to event", eventsPerSecond, ledger.sinceAck()),
                Row.ofOperations("put", phase));
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("events_expected", ledger.expected());
        details.put("events_delivered", ledger.events());
        details.put("events_before_their_ack", ledger.eventsBeforeAck());
        details.put("events_lost", ledger.missing());
        details.put("events_repeated", ledger.eventsRepeated());
        details.put("events_out_of_order", ledger.eventsOutOfOrder());
        details.put("events_unexpected", ledger.eventsUnexpected());
        details.putAll(session.cost(phase));
        Errors errors = new Errors();
        errors.addAll(phase.tally().errors());
        errors.addAll(check.errors());
        return new WorkloadResult(
                "W4",
                String.format(
                        Locale.ROOT,
                        "watch scalability: %d watchers of %s on %d stream%s, %d writing; %s",
                        watchers.count(),
                        watchers.sharedPrefix() ? "one prefix" : "a key each",
                        watchers.streams(),
                        watchers.streams() == 1 ? "" : "s",
                        plan.workers(),
                        session.conditions(plan)),
                rows,
                details,
                phase.timeline(),
                errors,
                allowedErrorPercent,
                failures(phase),
                Published.W4);
    }

    private List<String> failures(Phase phase) {
        List<String> failures = new ArrayList<>(phase.failures());
        if (ledger.missing() > 0) {
            failures.add(String.format(Locale.ROOT, "%d events were lost", ledger.missing()));
        }
        long wrong = ledger.eventsRepeated() + ledger.eventsOutOfOrder() + ledger.eventsUnexpected();
        if (wrong > 0) {
            failures.add(String.format(Locale.ROOT, "%d events were repeated, out of order or unexpected", wrong));
        }
        return failures;
    }
}
