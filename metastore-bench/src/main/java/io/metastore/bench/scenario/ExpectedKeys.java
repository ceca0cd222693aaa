package io.metastore.bench.scenario;

import io.metastore.bench.client.KeyValueView;
import io.metastore.bench.client.Response;
import io.metastore.bench.client.ResponseCheck;
import io.metastore.bench.load.Loads;
import java.util.Arrays;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/** Verifies every key, version and value of one response, their order, and the {@code count} and {@code more} fields. */
final class ExpectedKeys implements ResponseCheck {
    private final Loads data;
    private final int size;
    private final IntUnaryOperator keyAt;
    private final IntUnaryOperator versionAt;
    private long count;
    private boolean more;
    private boolean keysOnly;
    private int received;
    private @Nullable String problem;

    /** The functions map a position in the response to a key number and a version. */
    ExpectedKeys(Loads data, int size, IntUnaryOperator keyAt, IntUnaryOperator versionAt) {
        this.data = data;
        this.size = size;
        this.keyAt = keyAt;
        this.versionAt = versionAt;
        this.count = size;
    }

    static ExpectedKeys consecutive(Loads data, int first, int size, int version) {
        return new ExpectedKeys(data, size, i -> first + i, i -> version);
    }

    /** Expects this count. A response that returns some but not all of the keys must also set {@code more}. */
    ExpectedKeys outOf(long total) {
        count = total;
        more = size > 0 && total > size;
        return this;
    }

    ExpectedKeys withoutValues() {
        keysOnly = true;
        return this;
    }

    @Override
    public void onKeyValue(KeyValueView kv) {
        int position = received++;
        if (problem != null || position >= size) {
            return;
        }
        int key = keyAt.applyAsInt(position);
        int version = versionAt.applyAsInt(position);
        if (!Arrays.equals(kv.key(), data.keys().key(key))) {
            problem = "wrong key at position " + position;
        } else if (kv.version() != version) {
            problem = "version " + kv.version() + " instead of " + version;
        } else if (!(keysOnly
                ? kv.valueEquals(new byte[0], 0, 0)
                : data.values().matches(kv, key, version))) {
            problem = "wrong value at position " + position;
        }
    }

    @Override
    public @Nullable String problem(Response response) {
        if (received != size) {
            return received + " key-values instead of " + size;
        }
        if (response.count != count) {
            return "count " + response.count + " instead of " + count;
        }
        return response.more == more ? problem : "more is " + response.more;
    }
}
