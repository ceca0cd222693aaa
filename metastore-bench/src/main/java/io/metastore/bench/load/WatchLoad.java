package io.metastore.bench.load;

import io.metastore.bench.client.EtcdClient;
import io.metastore.bench.client.WatchSpec;
import io.metastore.bench.driver.ClientKind;
import io.metastore.bench.driver.EventLedger;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.LoadTarget;
import io.metastore.bench.driver.Script;
import io.metastore.bench.driver.Watchers;
import io.metastore.bench.driver.Window;
import io.metastore.bench.driver.WorkerPool;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/** Puts to watched prefixes. An operation is a delivered event, and its latency runs from the put to the event. */
final class WatchLoad {
    private static final int MAX_LAG_PUTS = 1 << 21;

    private WatchLoad() {}

    static LoadResult run(LoadTarget target, WatchPlan watch, Window window) {
        List<KeySpace> prefixes =
                IntStream.range(0, watch.prefixes()).mapToObj(watch::keys).toList();
        List<WatchSpec> specs = IntStream.range(0, watch.watchers())
                .mapToObj(i -> WatchSpec.ofPrefix(
                        prefixes.get(i % prefixes.size()).all().key()))
                .toList();
        IntFunction<byte[]> key = put -> {
            KeySpace keys = prefixes.get(put % prefixes.size());
            return keys.key(ThreadLocalRandom.current().nextInt(keys.count()));
        };
        Values values = new Values(watch.valueBytes());
        EventLedger ledger = new EventLedger(MAX_LAG_PUTS, watch.watchersPerPrefix());
        List<Script> scripts = Collections.nCopies(
                window.inFlight(), (number, startNanos) -> ledger.put(key, values.random(), startNanos));
        // The clients have separate connections, but share the event loop and so the serial context.
        try (EtcdClient reader = target.connect(ClientKind.OWN);
                EtcdClient writer = target.connect(ClientKind.OWN)) {
            Watchers watchers = new Watchers(reader, specs, watch.streams(), ledger);
            LoadResult puts;
            try (watchers) {
                puts = window.measure(plan -> {
                    reader.run(() -> {
                        ledger.resetLatencies();
                        watchers.counts().bytes = 0;
                    });
                    return new WorkerPool(target, writer, plan)
                            .draining(() -> watchers.awaitEvents(ledger::missing))
                            .measure("watch", scripts);
                });
            }
            return result(puts, ledger, watchers.counts()).withFailures(watchers.failures());
        }
    }

    private static LoadResult result(LoadResult puts, EventLedger ledger, Watchers.Counts counts) {
        Map<String, Object> details = new LinkedHashMap<>();
        details.put("puts_per_second", puts.perSecond());
        details.put("put_p99_us", puts.latency().p99Micros());
        details.put("events_delivered_percent", 100.0 * counts.events / Math.max(1, ledger.expected()));
        details.put("events_out_of_order", counts.repeated + counts.outOfOrder);
        details.put("events_per_response", (double) counts.events / Math.max(1, counts.responses));
        return new LoadResult(
                puts.name(),
                ledger.events(),
                counts.bytes,
                puts.errors(),
                puts.errorTexts(),
                ledger.sincePut(),
                puts.cpu(),
                puts.serverMemory(),
                details);
    }
}
