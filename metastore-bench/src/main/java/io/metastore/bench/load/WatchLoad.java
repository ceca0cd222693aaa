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
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Puts that rotate over watched prefixes, with the watchers spread evenly over prefixes and streams. An operation is a
 * delivered event, and its latency runs from the put to the event.
 */
public record WatchLoad(int watchers, int prefixes, int streams, int valueBytes) {
    private static final int KEYS_PER_PREFIX = 100;
    private static final int MAX_LAG_PUTS = 1 << 21;

    public WatchLoad {
        if (watchers < 1 || prefixes < 1 || streams < 1 || streams > watchers || watchers % prefixes != 0) {
            throw new IllegalArgumentException(watchers + " watchers on " + prefixes + " prefixes over " + streams
                    + " streams: watchers must be a multiple of prefixes, and streams must not exceed watchers");
        }
        if (valueBytes < Long.BYTES) {
            throw new IllegalArgumentException("a watched value needs at least " + Long.BYTES + " bytes");
        }
    }

    public LoadResult run(Loads loads, Window window) {
        LoadTarget target = loads.target();
        List<KeySpace> spaces = IntStream.range(0, prefixes)
                .mapToObj(i -> new KeySpace(String.format(Locale.ROOT, "bench/watch/%06d/", i), KEYS_PER_PREFIX))
                .toList();
        List<WatchSpec> specs = IntStream.range(0, watchers)
                .mapToObj(i -> WatchSpec.ofPrefix(spaces.get(i % prefixes).all().key()))
                .toList();
        IntFunction<byte[]> key = put -> {
            KeySpace keys = spaces.get(put % prefixes);
            return keys.key(ThreadLocalRandom.current().nextInt(keys.count()));
        };
        Values values = new Values(valueBytes);
        EventLedger ledger = new EventLedger(MAX_LAG_PUTS, watchers / prefixes);
        List<Script> scripts = Collections.nCopies(
                window.inFlight(), (number, startNanos) -> ledger.put(key, values.random(), startNanos));
        // The clients have separate connections, but share the event loop and so the serial context.
        try (EtcdClient reader = target.connect(ClientKind.OWN);
                EtcdClient writer = target.connect(ClientKind.OWN)) {
            Watchers open = new Watchers(reader, specs, streams, ledger);
            LoadResult puts;
            try (open) {
                puts = window.measure(plan -> {
                    reader.run(ledger::resetLatencies);
                    return new WorkerPool(target, writer, plan)
                            .draining(() -> open.awaitEvents(ledger::missing))
                            .measure("watch", scripts);
                });
            }
            return result(puts, ledger).withFailures(open.failures());
        }
    }

    private static LoadResult result(LoadResult puts, EventLedger ledger) {
        return new LoadResult(
                puts.name(),
                ledger.events(),
                puts.errors(),
                puts.errorTexts(),
                ledger.sincePut(),
                puts.cpu(),
                puts.serverMemory());
    }
}
