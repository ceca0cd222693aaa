package io.metastore.bench.workload;

import io.metastore.bench.client.EtcdClient;
import io.metastore.bench.client.WatchSpec;
import io.metastore.bench.driver.EventLedger;
import io.metastore.bench.driver.Phase;
import io.metastore.bench.driver.Plan;
import io.metastore.bench.driver.Script;
import io.metastore.bench.driver.Watchers;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * W4: puts to watched keys. Every event must arrive once and in order, and the measurement lasts until the last one.
 */
final class WatchScale {
    /**
     * The watchers and their streams.
     *
     * @param sharedPrefix whether all watch one prefix instead of one key each
     */
    record Layout(int count, int streams, boolean sharedPrefix) {
        Layout {
            if (count < 1 || count > 1_000_000 || streams < 1 || streams > count) {
                throw new IllegalArgumentException(count + " watchers on " + streams + " streams");
            }
        }
    }

    private static final int MAX_PUTS = 10_000_000;
    private static final int VALUE_BYTES = 9;

    private final Session session;
    private final Plan plan;
    private final Layout layout;
    private final EventLedger ledger;

    WatchScale(Session session, Plan plan, Layout layout) {
        if (plan.endsByTime() || plan.operations() > MAX_PUTS) {
            throw new IllegalArgumentException("W4 needs a fixed number of puts, at most " + MAX_PUTS + ": use --ops");
        }
        this.session = session;
        this.plan = plan;
        this.layout = layout;
        this.ledger = new EventLedger((int) plan.operations(), layout.sharedPrefix() ? layout.count() : 1);
    }

    WorkloadResult run() {
        WatchSpec prefix = WatchSpec.ofPrefix(session.key("/watch-test/"));
        List<WatchSpec> specs = IntStream.range(0, layout.count())
                .mapToObj(watcher -> layout.sharedPrefix() ? prefix : WatchSpec.ofKey(key(watcher)))
                .toList();
        Script puts =
                (number, startNanos) -> ledger.put(put -> key(put % layout.count()), new byte[VALUE_BYTES], startNanos);
        try (EtcdClient client = session.target().connect(session.client())) {
            Watchers watchers = new Watchers(client, specs, layout.streams(), ledger);
            Phase phase;
            try (watchers) {
                phase = session.run("W4", plan, Collections.nCopies(plan.workers(), puts), client);
                watchers.awaitEvents(ledger::missing);
            }
            return result(phase, watchers);
        }
    }

    private byte[] key(int watcher) {
        return session.key("/watch-test/watcher-" + watcher);
    }

    private WorkloadResult result(Phase phase, Watchers watchers) {
        double eventsPerSecond = ledger.nanos() == 0 ? 0 : ledger.events() * 1e9 / ledger.nanos();
        List<Row> rows = List.of(
                new Row("put to event", eventsPerSecond, ledger.sincePut()),
                new Row("ack to event", eventsPerSecond, ledger.sinceAck()),
                Row.of("put", phase).get(0));
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("events_expected", ledger.expected());
        details.put("events_delivered", ledger.events());
        details.put("events_before_their_ack", ledger.eventsBeforeAck());
        details.put("events_lost", ledger.missing());
        details.put("events_repeated", watchers.counts().repeated);
        details.put("events_out_of_order", watchers.counts().outOfOrder);
        details.put("events_unexpected", watchers.counts().unexpected);
        List<String> failures = new ArrayList<>(phase.failures());
        failures.addAll(watchers.failures());
        String title = "watch scalability: %s watchers of %s on %s stream%s, %s writing"
                .formatted(
                        layout.count(),
                        layout.sharedPrefix() ? "one prefix" : "a key each",
                        layout.streams(),
                        layout.streams() == 1 ? "" : "s",
                        plan.workers());
        Phase watched = new Phase(phase.name(), phase.recorder(), phase.cpu(), phase.timeline(), failures);
        return session.result(Published.W4, title, plan, watched, rows, details);
    }
}
