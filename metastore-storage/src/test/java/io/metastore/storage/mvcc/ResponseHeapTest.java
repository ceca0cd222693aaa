package io.metastore.storage.mvcc;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.storage.engine.MemoryEngine;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class ResponseHeapTest {
    private static RangeQuery first(int keys) {
        ByteString zero = ByteString.copyFrom(new byte[1]);
        return RangeQuery.fromRequest(RangeRequest.newBuilder()
                .setKey(zero)
                .setRangeEnd(zero)
                .setLimit(keys)
                .build());
    }

    @Test
    void largeReadWaitsForTheLargeResponseOfAWrite() throws Exception {
        try (MvccStore store = MvccStore.open(new MemoryEngine(), MvccConfig.forHeap(16 << 20))) {
            WriteTxn writer = store.writer();
            writer.begin();
            for (byte i = 1; i <= 30; i++) {
                writer.put(Key.of(new byte[] {i}), ByteString.copyFrom(new byte[100_000]), 0);
            }
            writer.end();
            writer.commit();

            writer.begin();
            writer.range(first(30));
            writer.deleteRange(KeyRange.ofKey(Key.of(new byte[] {1})), null);
            writer.end();
            assertThat(store.range(first(5)).count()).as("a small read").isEqualTo(30);
            FutureTask<RangeResult> large = new FutureTask<>(() -> store.range(first(30)));
            Thread reader = new Thread(large);
            reader.start();
            while (!large.isDone() && reader.getState() != Thread.State.TIMED_WAITING) {
                Thread.sleep(1);
            }
            writer.commit();

            assertThat(large.get().count()).isEqualTo(29);
        }
    }
}
