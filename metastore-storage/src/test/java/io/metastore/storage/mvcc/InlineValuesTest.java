package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.engine.MemoryEngine;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class InlineValuesTest {
    private static final int CACHE_BYTES = 100_000;
    private static final int KEYS = 2000;

    @ParameterizedTest
    @ValueSource(ints = {300, 500, 1000, 3500, 4400})
    void growingStoreStopsCopyingValuesAndReadsBothForms(int valueBytes) {
        MvccConfig config = StoreFixture.CONFIG.withCache(CACHE_BYTES, 0);
        StoreFixture store = new StoreFixture(new MemoryEngine(), config);
        for (int i = 0; i < KEYS; i++) {
            int scattered = i * 7 % KEYS;
            store.put("k%04d".formatted(scattered), value(scattered, valueBytes));
        }

        long rowBytes = 0;
        try (Cursor rows = store.engine.cursor(Bucket.KV, null, null)) {
            while (rows.next()) {
                rowBytes += rows.value().length;
            }
        }
        assertThat(rowBytes).isLessThan(CACHE_BYTES + 16 * KEYS);

        store.reopen(config);
        RangeRequest all = RangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setRangeEnd(ByteString.copyFromUtf8("l"))
                .build();
        assertThat(store.range(all).getKvsList().stream()
                        .map(kv -> kv.getValue().toStringUtf8()))
                .containsExactlyElementsOf(IntStream.range(0, KEYS)
                        .mapToObj(i -> value(i, valueBytes))
                        .toList());
    }

    private static String value(int key, int bytes) {
        return "%04d".formatted(key).repeat(bytes / 4);
    }
}
