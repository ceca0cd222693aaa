package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeRequest.SortOrder;
import io.metastore.api.rpc.RangeRequest.SortTarget;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.storage.engine.MemoryEngine;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.Test;

/** Tests reads above the read memory limit and responses above the message size limit. */
class LargeReadTest {
    private static final int MIB = 1 << 20;

    private final StoreFixture store =
            new StoreFixture(new MemoryEngine(), new MvccConfig(MIB, MIB, 10_000, 100, Duration.ZERO, 100, 500));

    @Test
    void oversizedRangeIsRejectedInEverySortOrder() {
        for (int i = 0; i < 12; i++) {
            store.put("k" + i, "v".repeat(1000));
        }
        for (SortOrder order : new SortOrder[] {SortOrder.NONE, SortOrder.ASCEND, SortOrder.DESCEND}) {
            for (SortTarget target : new SortTarget[] {SortTarget.KEY, SortTarget.VALUE, SortTarget.MOD}) {
                RangeRequest.Builder all = all().setSortOrder(order).setSortTarget(target);
                assertThatThrownBy(() -> store.range(all.build()))
                        .as("%s %s", order, target)
                        .isInstanceOf(ResponseTooLargeException.class)
                        .hasMessageMatching("grpc: trying to send message larger than max \\(1\\d{4} vs\\. 10000\\)");
                if (target != SortTarget.VALUE) {
                    assertThat(store.range(all.setLimit(8).build()).getKvsCount())
                            .isEqualTo(8);
                }
            }
        }
        assertThat(store.range(all().setKeysOnly(true).build()).getKvsCount()).isEqualTo(12);
        assertThat(store.range(all().setCountOnly(true).build()).getCount()).isEqualTo(12);
        assertThat(store.get("k1", 0).getKvsCount()).isOne();
    }

    @Test
    void keysOnlyRangeIsNotChargedForValuesInAnySortOrder() {
        for (int i = 0; i < 12; i++) {
            store.put("k" + i, "v".repeat(1000));
        }
        RangeRequest.Builder keys = all().setKeysOnly(true);
        List<KeyValue> byKey = store.range(keys.build()).getKvsList();
        keys.setSortTarget(SortTarget.MOD);

        for (SortOrder order : new SortOrder[] {SortOrder.NONE, SortOrder.DESCEND}) {
            assertThat(store.range(keys.setSortOrder(order).build()).getKvsList())
                    .hasSize(12)
                    .containsExactlyInAnyOrderElementsOf(byKey);
        }
        assertThat(store.range(keys.setLimit(11).build()).getKvsCount()).isEqualTo(11);
    }

    @Test
    void manySmallEntriesExceedTheMemoryLimit() {
        store.apply(txn -> {
            for (int i = 0; i < 200; i++) {
                txn.put(Key.of("k" + i), ByteString.EMPTY, 0);
            }
        });
        assertThatThrownBy(() -> store.range(all().build())).isInstanceOf(ResponseTooLargeException.class);
        assertThatThrownBy(() -> store.range(all().setKeysOnly(true).build()))
                .isInstanceOf(ResponseTooLargeException.class);
        assertThat(store.range(all().setLimit(50).build()).getKvsCount()).isEqualTo(50);

        RangeQuery asStream = RangeQuery.fromRequest(all().setRevision(2).build());
        RangePage part = store.mvcc.page(
                asStream, Key.of("k"), Integer.MAX_VALUE, store.mvcc.config().maxReadBytes() / 2);
        assertThat(part.kvs()).isBetween(30, 60);
    }

    @Test
    void limitBoundsMemoryOfSortedRange() {
        StoreFixture large =
                new StoreFixture(new MemoryEngine(), new MvccConfig(MIB, MIB, 300_000, 100, Duration.ZERO, 100, 500));
        large.apply(txn -> {
            for (int i = 0; i < 5000; i++) {
                txn.put(
                        Key.of("k" + i),
                        ByteString.copyFromUtf8(String.format(Locale.ROOT, "%0100d", i * 7 % 5000)),
                        0);
            }
        });
        RangeRequest.Builder last = all().setSortTarget(SortTarget.VALUE).setLimit(3);

        RangeResponse response =
                large.range(last.setSortOrder(SortOrder.DESCEND).build());

        assertThat(response.getKvsList())
                .extracting(found -> Integer.parseInt(found.getValue().toStringUtf8()))
                .containsExactly(4999, 4998, 4997);
        assertThat(response.getMore()).isTrue();
        assertThat(response.getCount()).isEqualTo(5000);
    }

    /** A read-only transaction reads its ranges this way. */
    @Test
    void rangesOfOneReadShareTheMemoryLimit() {
        for (int i = 0; i < 8; i++) {
            store.put("k" + i, "v".repeat(1000));
        }
        RangeQuery now = RangeQuery.fromRequest(all().build());
        RangeQuery before = RangeQuery.fromRequest(all().setRevision(8).build());

        assertThat(store.mvcc.read(view -> view.range(now)).kvs()).isEqualTo(8);
        assertThatThrownBy(() -> store.mvcc.read(view -> List.of(view.range(now), view.range(before))))
                .isInstanceOf(ResponseTooLargeException.class);
    }

    /** A watcher with {@code prev_kv} also needs the deleted values. */
    @Test
    void deletionsOfLargeValuesAreReadInParts() throws CompactedException {
        for (int i = 0; i < 12; i++) {
            store.put("k" + i, "v".repeat(MIB));
        }
        long first = store.mvcc.currentRevision() + 1;
        for (int i = 0; i < 12; i++) {
            store.delete("k" + i);
        }
        List<Change> changes = new ArrayList<>();

        Revision next = store.mvcc.changesBetween(
                new Revision(first, 0), new Revision(first + 12, 0), 1000, 8 * MIB, (change, _) -> changes.add(change));

        assertThat(changes).hasSize(8);
        assertThat(next).isEqualTo(new Revision(first + 8, 0));
    }

    @Test
    void oversizedResponseIsOnlyMeasured() {
        byte[] part = new byte[MIB];
        BodyBuilder inner = new BodyBuilder();
        for (int i = 0; i < 2048; i++) {
            inner.message(2, part);
        }
        ResponseBody tooLarge = inner.build();
        assertThat(tooLarge.size()).isEqualTo(2048L * (MIB + 4));
        assertThatThrownBy(() -> tooLarge.writeTo(OutputStream.nullOutputStream()))
                .hasMessageContaining("too large to send");

        ResponseBody around = new BodyBuilder()
                .message(1, new byte[3], tooLarge)
                .body(tooLarge)
                .varint(3, 1)
                .build();
        assertThat(around.size()).isEqualTo(1 + 5 + 3 + 2 * tooLarge.size() + 2);
    }

    private static RangeRequest.Builder all() {
        return RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).setRangeEnd(ByteString.copyFromUtf8("l"));
    }
}
