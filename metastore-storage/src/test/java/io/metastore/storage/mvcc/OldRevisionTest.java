package io.metastore.storage.mvcc;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.storage.engine.MemoryEngine;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Reads frequently updated keys at old revisions. */
@Timeout(60)
class OldRevisionTest {
    private static final KeyRange KEYS = new KeyRange(Key.of("a"), Key.of("z"));

    private final InterruptedEngine engine = new InterruptedEngine(new MemoryEngine());
    private final StoreFixture store = new StoreFixture(engine);
    private int lookups;
    private int walked;

    /** A transaction can make such a read, and blocks all other writes meanwhile. */
    @Test
    void findsOldVersionOfHotKeyWithoutReadingEveryVersion() {
        long then = store.put("busy", "then");
        for (int i = 0; i < 10_000; i++) {
            store.put("busy", "later");
        }
        engine.beforeGet = () -> lookups++;

        assertThat(store.get("busy", then).getKvs(0).getValue()).isEqualTo(copyFromUtf8("then"));
        assertThat(store.mvcc.count(KEYS, then)).isOne();
        assertThat(store.mvcc.count(KEYS, then - 1)).isZero();
        assertThat(lookups).isLessThan(200);
    }

    @Test
    void keysOfAListShareOneScanForTheirOldVersions() {
        int keys = 200;
        long then = 0;
        for (int version = 0; version < 100; version++) {
            for (int i = 0; i < keys; i++) {
                long revision = store.put("k" + i, "v" + version);
                then = version == 1 ? revision : then;
            }
        }
        engine.beforeGet = () -> lookups++;
        engine.onEachRecord = () -> walked++;

        RangeResponse old = store.range(RangeRequest.newBuilder()
                .setKey(copyFromUtf8("k"))
                .setRangeEnd(copyFromUtf8("l"))
                .setRevision(then)
                .build());

        assertThat(old.getKvsList()).hasSize(keys).allMatch(kv -> kv.getValue().equals(copyFromUtf8("v1")));
        assertThat(lookups + walked).isLessThan(10 * keys);
    }

    /** The engine would read each large value in full. */
    @Test
    void largeVersionsOfOtherKeysAreNotScanned() {
        long then = store.put("some", "then");
        for (int i = 0; i < 100; i++) {
            store.put("large", "x".repeat(64 << 10));
        }
        for (int i = 0; i < 100; i++) {
            store.put("some", "later");
        }
        engine.onEachRecord = () -> walked++;

        assertThat(store.get("some", then).getKvs(0).getValue()).isEqualTo(copyFromUtf8("then"));
        assertThat(walked).isLessThan(20);
    }

    /** Keys change at different rates, so that lookups search the history from both ends. */
    @Test
    void readsCorrectValuesAtEveryRevision() {
        Map<String, String> now = new HashMap<>();
        List<Map<String, String>> byRevision = new ArrayList<>(List.of(Map.of(), Map.of()));
        for (int i = 1; i <= 3_000; i++) {
            String key = i % 100 == 0 ? "seldom" : i % 10 == 0 ? "often" : "mostly";
            if (i % 70 == 0 && now.containsKey(key)) {
                store.delete(key);
                now.remove(key);
            } else {
                store.put(key, "v" + i);
                now.put(key, "v" + i);
            }
            byRevision.add(Map.copyOf(now));
        }

        assertKnownFrom(1, byRevision);
        store.compact(1_500);
        assertKnownFrom(1_500, byRevision);
        store.erase();
        assertKnownFrom(1_500, byRevision);
    }

    private void assertKnownFrom(int first, List<Map<String, String>> byRevision) {
        for (int revision = first; revision < byRevision.size(); revision += 13) {
            Map<String, String> then = byRevision.get(revision);
            for (String key : List.of("seldom", "often", "mostly")) {
                String found = store.get(key, revision).getKvsList().stream()
                        .map(kv -> kv.getValue().toStringUtf8())
                        .findFirst()
                        .orElse("none");
                assertThat(found).isEqualTo(then.getOrDefault(key, "none"));
            }
            assertThat(store.mvcc.count(KEYS, revision)).isEqualTo(then.size());
        }
    }

    @Test
    void unpublishedCompactionDoesNotHideAKeyFromReaders() {
        store.put("k", "published");
        WriteTxn txn = store.mvcc.writer();
        txn.begin();
        txn.deleteRange(KEYS, null);
        txn.end();
        txn.begin();
        txn.put(Key.of("other"), copyFromUtf8(""), 0);
        txn.end();
        txn.compact(txn.revision());
        txn.begin();
        txn.put(Key.of("k"), copyFromUtf8("pending"), 0);
        txn.end();
        List<String> seen = new ArrayList<>();
        engine.afterWrite = () -> StoreFixture.parse(store.mvcc.range(RangeQuery.of(KEYS, 0)))
                .getKvsList()
                .forEach(kv -> seen.add(kv.getValue().toStringUtf8()));

        txn.commit();

        assertThat(seen).containsExactly("published");
    }
}
