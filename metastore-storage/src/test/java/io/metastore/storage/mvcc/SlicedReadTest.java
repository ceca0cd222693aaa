package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.storage.engine.MemoryEngine;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Writes and compactions happen while a read is paused after its first slice. */
@Timeout(60)
class SlicedReadTest {
    private static final int KEYS = 5000;

    private final StoreFixture store = new StoreFixture(new MemoryEngine(), MvccConfig.DEFAULT);
    private final RangeRequest list = RangeRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8("k"))
            .setRangeEnd(ByteString.copyFromUtf8("l"))
            .build();

    @BeforeEach
    void fill() {
        for (int i = 0; i < KEYS; i++) {
            store.put("k" + i, "old");
        }
        store.mvcc.compactor().start();
    }

    @AfterEach
    void close() {
        store.mvcc.close();
    }

    private RangeResponse read(RangeRequest request, Runnable afterFirstSlice) {
        AtomicInteger slices = new AtomicInteger();
        return StoreFixture.parse(ReadLimit.NONE.range(store.mvcc, RangeQuery.fromRequest(request), heldBytes -> {
            if (slices.incrementAndGet() == 1) {
                afterFirstSlice.run();
            }
        }));
    }

    private CompletableFuture<Void> erased() {
        return store.mvcc.compactor().erased(store.mvcc.compactedRevision());
    }

    @ParameterizedTest
    @ValueSource(longs = {0, KEYS})
    void compactionErasesNothingUntilTheReadHasCompleted(long revision) {
        RangeRequest request = list.toBuilder().setRevision(revision).build();
        RangeResponse expected = store.range(request);

        RangeResponse found = read(request, () -> {
            store.put("k900", "new");
            store.put("k9000", "new");
            store.deleteRange("k5", "k8");
            store.compact(store.put("other", "new"));
            assertThatThrownBy(() -> erased().get(300, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
        });

        assertThat(found).isEqualTo(expected);
        erased().join();
        assertThatThrownBy(() -> store.get("k1", KEYS)).hasMessageContaining(EtcdError.COMPACTED.text());
    }

    /** The new record has no link to the compacted versions, so the paused read would miss the key. */
    @Test
    void readStartsOverIfAKeyIsCreatedAgainOverACompactedTombstone() {
        RangeResponse found = read(list, () -> {
            store.delete("k900");
            store.compact(store.put("other", "new"));
            store.put("k900", "new");
        });

        assertThat(found.getCount()).isEqualTo(KEYS);
        assertThat(found).isEqualTo(store.range(list));
    }

    @Test
    void stoppedReadReleasesTheCompaction() {
        assertThatThrownBy(() -> read(list, () -> {
                    store.compact(store.put("k1", "new"));
                    throw new CancellationException();
                }))
                .isInstanceOf(CancellationException.class);

        assertThat(erased()).succeedsWithin(30, TimeUnit.SECONDS);
    }
}
