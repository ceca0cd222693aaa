package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.internal.index.PendingKeys;
import io.metastore.storage.mvcc.internal.record.KeyValues;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.RecordHeader;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(20)
class LargeDeletionTest {
    private final StoreFixture store = new StoreFixture(new MemoryEngine());

    @Test
    void deletesWhatTheSameBatchHasPutAndNotWhatItHasDeleted() {
        store.put("a", "1");
        store.put("c", "1");
        store.put("e", "1");
        WriteTxn txn = store.mvcc.writer();
        txn.begin();
        txn.put(Key.of("b"), ByteString.EMPTY, 0);
        txn.put(Key.of("d"), ByteString.EMPTY, 0);
        txn.deleteRange(KeyRange.ofKey(Key.of("c")), null);
        txn.end();

        List<Key> deleted = new ArrayList<>();
        txn.begin();
        long count = txn.deleteRange(KeyRange.ALL, head -> deleted.add(head.key()));
        txn.end();
        txn.commit();

        assertThat(count).isEqualTo(4);
        assertThat(deleted).containsExactly(Key.of("a"), Key.of("b"), Key.of("d"), Key.of("e"));
        assertThat(store.mvcc.liveKeys()).isZero();
    }

    /** Otherwise each later batch would iterate over the empty hash table that the large batch left. */
    @Test
    void doesNotSlowDownTheBatchesAfterIt() {
        PendingKeys pending = new PendingKeys();
        for (int i = 0; i < 1 << 19; i++) {
            pending.add(tombstone(i), null);
        }
        pending.clear();

        int found = 0;
        int batches = 100_000;
        for (int i = 0; i < batches; i++) {
            pending.add(tombstone(i), null);
            for (PendingKeys.Entry entry : pending.all()) {
                found += entry.version().isTombstone() ? 1 : 0;
            }
            pending.clear();
        }
        assertThat(found).isEqualTo(batches);
    }

    private static KeyVersion tombstone(int number) {
        Key key = Key.of("k" + number);
        byte[] keyValue = KeyValues.encodeTombstone(key);
        RecordHeader record = new RecordHeader(2, number, RecordHeader.Kind.TOMBSTONE, 0, 0, 0, keyValue.length);
        return KeyVersion.parse(key, record, keyValue, 0);
    }
}
