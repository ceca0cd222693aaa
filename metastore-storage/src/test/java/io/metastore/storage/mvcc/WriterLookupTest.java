package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks which engine lookups the writer makes, and that it never sees a stale record. */
class WriterLookupTest {
    private static final Key KEY = Key.of("a");

    /** The bucket of each engine lookup. */
    private final List<Object> lookups = new ArrayList<>();

    private long diskMillis;

    private final StoreFixture store = new StoreFixture(observed(new MemoryEngine()));

    private KvEngine observed(KvEngine engine) {
        return (KvEngine) Proxy.newProxyInstance(
                KvEngine.class.getClassLoader(), new Class<?>[] {KvEngine.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("get")) {
                        lookups.add(arguments[0]);
                        Thread.sleep(diskMillis);
                    }
                    return method.invoke(engine, arguments);
                });
    }

    @Test
    void lookupsThatWaitForTheDiskRequestPrefetchingAndCachedOnesDoNot() {
        diskMillis = 1;
        for (int i = 0; i < 10; i++) {
            store.put("k" + i, "1");
        }
        assertThat(store.mvcc.needsPrefetch()).isTrue();

        for (int i = 0; i < 10; i++) {
            store.put("k" + i, "2");
        }
        assertThat(store.mvcc.needsPrefetch()).isFalse();
    }

    @Test
    void compareAndPutOfNewKeyNeedsOneLookup() {
        lookups.clear();

        store.apply(txn -> {
            assertThat(txn.head(KEY)).isNull();
            assertThat(txn.head(Key.of("a"))).isNull();
            txn.put(Key.of("a"), ByteString.EMPTY, 0);
        });

        assertThat(lookups).containsExactly(Bucket.KV);
    }

    @Test
    void aKeyThatATransactionReadsIsTakenFromTheCache() {
        store.put("a", "1");
        lookups.clear();

        List<RangeResult> results = new ArrayList<>();
        store.apply(txn -> results.add(txn.range(RangeQuery.of(KeyRange.ofKey(KEY), 0))));

        assertThat(StoreFixture.parse(results.get(0)).getKvs(0).getValue()).isEqualTo(ByteString.copyFromUtf8("1"));
        assertThat(lookups).isEmpty();
    }

    @Test
    void theNextBatchSeesWhatWasWritten() {
        store.apply(txn -> assertThat(txn.head(KEY)).isNull());
        store.put("a", "1");
        store.apply(txn -> assertThat(txn.head(KEY).version()).isEqualTo(1));
        store.put("a", "2");
        store.apply(txn -> assertThat(txn.head(KEY).version()).isEqualTo(2));
        store.delete("a");
        store.apply(txn -> assertThat(txn.head(KEY)).isNull());
    }

    /** Only the compact revision is written between the two lookups. */
    @Test
    void putAfterErasedTombstoneSupersedesNothing() {
        store.put("a", "1");
        store.delete("a");
        store.put("b", "1");
        store.apply(txn -> assertThat(txn.head(KEY)).isNull());
        store.compact(4);
        store.erase();

        List<Change> changes = store.apply(txn -> txn.put(KEY, ByteString.EMPTY, 0));

        assertThat(changes.get(0).supersedes()).isEqualTo(Revision.NONE);
        assertThat(changes.get(0).isCreation()).isTrue();
    }

    @Test
    void writerSeesRestoredSnapshotImmediately(@TempDir Path directory) {
        Path checkpoint = directory.resolve("checkpoint");
        try (KvEngine other = new MemoryEngine()) {
            StoreFixture leader = new StoreFixture(other);
            leader.put("a", "1");
            other.checkpoint(checkpoint);
            leader.mvcc.close();
        }
        store.apply(txn -> assertThat(txn.head(KEY)).isNull());

        store.mvcc.restore(checkpoint);

        store.apply(txn -> assertThat(txn.head(KEY).version()).isEqualTo(1));
    }
}
