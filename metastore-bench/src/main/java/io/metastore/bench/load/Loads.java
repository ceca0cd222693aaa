package io.metastore.bench.load;

import io.metastore.bench.client.KeyValueView;
import io.metastore.bench.client.Request;
import io.metastore.bench.client.Response;
import io.metastore.bench.client.ResponseCheck;
import io.metastore.bench.driver.Call;
import io.metastore.bench.driver.Driver;
import io.metastore.bench.driver.LoadResult;
import io.metastore.bench.driver.LoadTarget;
import io.metastore.bench.driver.Window;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Single-request loads over one key space. */
public record Loads(Driver driver, KeySpace keys, Values values) {

    public Loads(LoadTarget target, KeySpace keys, int valueBytes) {
        this(new Driver(target), keys, new Values(valueBytes));
    }

    public LeaseLoads leases() {
        return new LeaseLoads(driver);
    }

    public LoadResult put(Window window) {
        return measure("put", window, this::randomPut);
    }

    public LoadResult get(Window window) {
        // Other clients may have written the values, so only their size is known.
        ResponseCheck check = ResponseCheck.minBytes((long) keys.keyBytes() + values.valueBytes());
        return measure("get", window, () -> Call.of(Request.get(keys.key(random(keys.count()))), check));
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

    /** Puts every key once, with the {@linkplain Values#of value} for version 1. An operation is a key. */
    public LoadResult fill(int perTxn, int inFlight, Duration timeout) {
        int writes = keys.count();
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
                    .<Request>mapToObj(key -> Request.put(keys.key(key), values.of(key, 1)))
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
                "delete", timeout, deletePage(keys.all().withLimit(pageKeys).withKeysOnly()));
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

    /** Measures a window in which all workers take their operations from one source. */
    private LoadResult measure(String name, Window window, Supplier<Call> operations) {
        return driver.measure(name, window, worker -> (number, startNanos) -> operations.get());
    }

    private Call randomPut() {
        return Call.of(Request.put(keys.key(random(keys.count())), values.random()));
    }

    private static int random(int bound) {
        return ThreadLocalRandom.current().nextInt(bound);
    }

    public LoadTarget target() {
        return driver.target();
    }
}
