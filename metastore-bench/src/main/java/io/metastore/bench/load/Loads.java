package io.metastore.bench.load;

import io.metastore.bench.client.EtcdClient;
import io.metastore.bench.client.KeyValueView;
import io.metastore.bench.client.Request;
import io.metastore.bench.client.Response;
import io.metastore.bench.client.ResponseCheck;
import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.Driver;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.LoadTarget;
import io.metastore.bench.driver.Phase;
import io.metastore.bench.driver.Plan;
import io.metastore.bench.driver.Script;
import io.metastore.bench.driver.Window;
import io.metastore.bench.driver.WorkerPool;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Single-request loads over one key space. */
public record Loads(Driver driver, KeySpace keys, Values values) {
    /** The field that the transaction load compares. */
    public enum CompareTarget {
        VERSION,
        MOD
    }

    /** A typical client's flow-control window, so that a streaming server has to wait for its reader. */
    private static final int STREAM_WINDOW_BYTES = 4 << 20;

    public Loads(LoadTarget target, KeySpace keys, int valueBytes) {
        this(new Driver(target), keys, new Values(valueBytes));
    }

    /** Returns the same loads with an auth token on every call; empty means none. */
    public Loads withToken(String token) {
        return new Loads(new Driver(target().with(target().access().withToken(token))), keys, values);
    }

    public Loads withLoop(ClientEventLoop other) {
        return new Loads(new Driver(target().withLoop(other)), keys, values);
    }

    /** Returns the same loads on an open client, which the caller owns. */
    public Loads through(EtcdClient client) {
        return new Loads(new Driver(target(), client), keys, values);
    }

    public LeaseLoads leases() {
        return new LeaseLoads(driver);
    }

    public LoadResult put(Window window) {
        return measure("put", window, this::randomPut);
    }

    /** Puts while the condition holds, and reports {@link LoadResult#LONGEST_STALL}. */
    public LoadResult putWhile(BooleanSupplier condition, Duration pollInterval, int inFlight) {
        Plan plan = new Plan(inFlight, 0, Duration.ofHours(1), 0);
        List<Script> scripts = Collections.nCopies(inFlight, (number, startNanos) -> randomPut());
        Phase phase = driver.withClient(client -> new WorkerPool(target(), client, plan)
                .whileTrue(condition, pollInterval)
                .run("put", scripts));
        return phase.toResult(target().memory())
                .with(Map.of(LoadResult.LONGEST_STALL, phase.recorder().longestGapNanos() / 1e6));
    }

    public LoadResult gatewayPut(Window window) {
        try (EtcdClient gateway = target().connectGateway()) {
            return through(gateway).measure("gateway-put", window, this::randomPut);
        }
    }

    public LoadResult get(Window window) {
        return gets("get", Request.RangeOption.NONE, window);
    }

    public LoadResult serializableGet(Window window) {
        return gets("serializable-get", Request.RangeOption.SERIALIZABLE, window);
    }

    private LoadResult gets(String name, Request.RangeOption option, Window window) {
        ResponseCheck check = expectKeyValues(1);
        return measure(
                name,
                window,
                () -> Call.of(Request.get(keys.key(random(keys.count()))).with(option), check));
    }

    /** Runs transactions with one compare and one put. */
    public LoadResult txn(CompareTarget compare, Window window) {
        if (compare == CompareTarget.VERSION) {
            return measure("txn", window, this::putIfPresent);
        }
        long[] modRevisions = new long[keys.count()];
        return measure("txn", window, () -> putIfUnchanged(modRevisions));
    }

    private Call putIfPresent() {
        byte[] key = keys.key(random(keys.count()));
        Request.Compare present = new Request.Compare(key, new byte[0], Request.Condition.VERSION_GREATER, 0);
        return Call.of(
                new Request.Txn(List.of(present), List.of(Request.put(key, values.random())), List.of()),
                response -> response.succeeded ? null : "the compare failed: the key space is not filled");
    }

    /** A failed compare counts as an operation, and returns the revision for the next attempt. */
    private Call putIfUnchanged(long[] modRevisions) {
        int key = random(keys.count());
        return Call.of(
                Request.putIf(keys.key(key), values.random(), Request.Condition.MOD_EQUALS, modRevisions[key]),
                response -> {
                    modRevisions[key] = response.succeeded ? response.revision : response.modRevision;
                    return null;
                });
    }

    /** Reads pages from random keys. Each range ends with its page, so that its count costs no more than the page. */
    public LoadResult range(int pageKeys, Window window) {
        if (pageKeys < 1 || pageKeys > keys.count()) {
            throw new IllegalArgumentException("a page must have 1 to " + keys.count() + " keys, not " + pageKeys);
        }
        ResponseCheck check = expectKeyValues(pageKeys);
        return measure("range", window, () -> {
            int first = random(keys.count() - pageKeys + 1);
            return Call.of(
                    Request.range(keys.key(first), keys.key(first + pageKeys)).withLimit(pageKeys), check);
        });
    }

    /** Reads the first page of the key space with the count of all its keys. */
    public LoadResult count(int pageKeys, Window window) {
        Call call = Call.of(
                keys.all().withLimit(pageKeys),
                response -> response.count == keys.count()
                        ? null
                        : "counted " + response.count + " keys, not " + keys.count());
        return measure("count", window, () -> call);
    }

    /** Streams the key space at least once and samples the server's memory meanwhile. An operation is a key. */
    public LoadResult stream(Duration duration) {
        Call call = Call.of(
                new Request.RangeStream(keys.all().key(), keys.all().end()),
                response -> response.keyValues == keys.count()
                        ? null
                        : response.keyValues + " keys streamed, not " + keys.count());
        long before = target().memory().residentBytes();
        LongSummaryStatistics resident = new LongSummaryStatistics();
        resident.accept(before);
        BooleanSupplier sample = () -> {
            resident.accept(target().memory().residentBytes());
            return true;
        };
        try (EtcdClient client = target().withConnections(1).connect(STREAM_WINDOW_BYTES)) {
            long end = System.nanoTime() + duration.toNanos();
            Phase phase = new WorkerPool(target(), client, Plan.untilDone(1, duration.plusMinutes(5)))
                    .whileTrue(sample, Duration.ofMillis(50))
                    .run("stream", List.of((number, startNanos) -> number == 0 || startNanos - end < 0 ? call : null));
            LoadResult result = phase.toResult(target().memory());
            Map<String, Object> details = new LinkedHashMap<>();
            details.put("streams", result.operations());
            details.put("messages", phase.recorder().messages());
            if (result.serverMemory().isKnown()) {
                details.put("rss_before_bytes", before);
                details.put("rss_most_bytes", resident.getMax());
            }
            return result.withOperations(result.operations() * keys.count()).with(details);
        }
    }

    /** Puts every key once, with the {@linkplain Values#of value} for version 1. An operation is a key. */
    public LoadResult fill(int putsPerTxn, int inFlight, Duration timeout) {
        return write(keys.count(), putsPerTxn, inFlight, timeout, key -> Request.put(keys.key(key), values.of(key, 1)));
    }

    /** Sends numbered writes in transactions. With one call in flight they are applied in order. */
    public LoadResult write(int writes, int perTxn, int inFlight, Duration timeout, IntFunction<Request> write) {
        if (perTxn < 1) {
            throw new IllegalArgumentException("a transaction needs at least one put, not " + perTxn);
        }
        AtomicLong next = new AtomicLong();
        AtomicLong written = new AtomicLong();
        LoadResult result = driver.runToEnd("fill", inFlight, timeout, (number, startNanos) -> {
            long first = next.getAndAdd(perTxn);
            if (first >= writes) {
                return null;
            }
            List<Request> batch = IntStream.range((int) first, (int) Math.min(first + perTxn, writes))
                    .mapToObj(write)
                    .toList();
            return new Call(perTxn == 1 ? batch.get(0) : Request.batch(batch), ResponseCheck.NONE, response -> {
                written.addAndGet(batch.size());
                return null;
            });
        });
        return result.withOperations(written.get());
    }

    /** Deletes the prefix a page at a time, because deleting millions of keys in one request would time out. */
    public LoadResult deletePrefix(int pageKeys, Duration timeout) {
        return driver.runOnce(
                "delete", timeout, deletePage(keys.all().withLimit(pageKeys).with(Request.RangeOption.KEYS_ONLY)));
    }

    private static Call deletePage(Request.Range page) {
        var listing = new ResponseCheck() {
            byte[] end = page.key();

            @Override
            public void onKeyValue(KeyValueView kv) {
                end = Request.successor(kv.key());
            }

            @Override
            public @Nullable String problem(Response response) {
                return null;
            }
        };
        return new Call(
                page,
                listing,
                response -> response.keyValues == 0
                        ? null
                        : Call.of(new Request.Delete(page.key(), listing.end))
                                .then(deletePage(page.from(listing.end))));
    }

    /** Compacts physically to the current revision. */
    public LoadResult compact(Duration timeout) {
        Call.Continuation toHead = head -> head.revision > 1 ? Call.of(new Request.Compact(head.revision, true)) : null;
        return driver.runOnce("compact", timeout, new Call(Request.get(new byte[] {'x'}), ResponseCheck.ANY, toHead));
    }

    /** Like {@link #compact}, but accepts a store that is already compacted and throws on any other error. */
    public void ensureCompacted(Duration timeout) {
        LoadResult result = compact(timeout);
        if (!result.errorTexts().keySet().stream()
                .allMatch(text -> text.contains("required revision has been compacted"))) {
            result.orThrow();
        }
    }

    /** Downloads a snapshot and discards it. It must be at least as large as the values. */
    public LoadResult snapshot(Duration timeout) {
        return driver.runOnce("snapshot", timeout, maintenance("Snapshot", (long) keys.count() * values.valueBytes()));
    }

    public LoadResult defragment(Duration timeout) {
        return driver.runOnce("defragment", timeout, maintenance("Defragment", 0));
    }

    private static Call maintenance(String method, long minBytes) {
        return Call.of(
                new Request.Raw("/etcdserverpb.Maintenance/" + method, new byte[0]), ResponseCheck.minBytes(minBytes));
    }

    /** Measures a window in which all workers take their operations from one source. */
    public LoadResult measure(String name, Window window, Supplier<Call> operations) {
        return driver.measure(name, window, worker -> (number, startNanos) -> operations.get());
    }

    /** Repeats one request, with a new check for each response. */
    public LoadResult repeat(String name, Window window, Request request, Supplier<ResponseCheck> check) {
        return measure(name, window, () -> Call.of(request, check.get()));
    }

    /** Returns a put of a random value. Key numbers wrap around. */
    public Request overwrite(int number) {
        return Request.put(keys.key(number % keys.count()), values.random());
    }

    private Call randomPut() {
        return Call.of(Request.put(keys.key(random(keys.count())), values.random()));
    }

    /** Other clients may have written the values, so only their size is known. */
    private ResponseCheck expectKeyValues(long keyValues) {
        return ResponseCheck.minBytes(keyValues * (keys.keyBytes() + values.valueBytes()));
    }

    private static int random(int bound) {
        return ThreadLocalRandom.current().nextInt(bound);
    }

    public LoadTarget target() {
        return driver.target();
    }
}
