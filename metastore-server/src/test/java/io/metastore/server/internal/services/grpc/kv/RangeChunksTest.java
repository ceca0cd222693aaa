package io.metastore.server.internal.services.grpc.kv;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.server.process.Requests;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class RangeChunksTest {
    private final StateMachine state = StateMachine.open(new MemoryEngine(), MvccConfig.DEFAULT);

    @AfterEach
    void close() {
        state.close();
    }

    private void put(int keys, int valueBytes) {
        for (int i = 0; i < keys; i++) {
            state.apply(new Command.Put(Requests.put("k%02d".formatted(i), new byte[valueBytes])), i + 1, 1);
            state.commit(i + 1, 1);
        }
    }

    private RangeChunks all(RangeRequest.Builder request, int targetBytes) {
        request.setKey(copyFromUtf8("k")).setRangeEnd(copyFromUtf8("l"));
        request.setRevision(state.store().currentRevision());
        return new RangeChunks(state.store(), RangeQuery.fromRequest(request.build()), targetBytes);
    }

    /** Returns the number of keys in each chunk. */
    private static List<Integer> read(RangeChunks range) throws Exception {
        List<Integer> keys = new ArrayList<>();
        while (!range.isComplete()) {
            keys.add(RangeResponse.parseFrom(range.read().toByteArray()).getKvsCount());
        }
        return keys;
    }

    @Test
    void chunksGrowTowardsTheTargetSize() throws Exception {
        put(100, 100);

        assertThat(read(all(RangeRequest.newBuilder(), 10_000))).containsExactly(10, 20, 40, 30);
    }

    @Test
    void chunksOfLargeValuesEndAtTheTargetSize() throws Exception {
        put(7, 1_000);

        assertThat(read(all(RangeRequest.newBuilder(), 2_000))).containsExactly(2, 2, 2, 1);
    }

    @Test
    void limitStopsTheRangeEarly() throws Exception {
        put(20, 100);
        RangeChunks range = all(RangeRequest.newBuilder().setLimit(15), 5_000);

        assertThat(read(range)).containsExactly(10, 5);
        assertThat(range.hasMore()).isTrue();
        assertThat(range.count()).isEqualTo(20);
    }

    @Test
    void eachPageOfAListCountsTheRestOfItsRange() throws Exception {
        put(100, 1);
        for (int first = 0; first < 100; first += 25) {
            RangeRequest page = RangeRequest.newBuilder()
                    .setKey(copyFromUtf8("k%02d".formatted(first)))
                    .setRangeEnd(copyFromUtf8("l"))
                    .setRevision(state.store().currentRevision())
                    .setLimit(25)
                    .build();
            RangeChunks range = new RangeChunks(state.store(), RangeQuery.fromRequest(page), 5_000);

            assertThat(read(range)).containsExactly(10, 15);
            assertThat(range.count()).isEqualTo(100 - first);
        }
    }

    @Test
    void countOnlyReturnsNoKeys() throws Exception {
        put(20, 100);
        RangeChunks range = all(RangeRequest.newBuilder().setCountOnly(true), 5_000);

        assertThat(read(range)).containsExactly(0);
        assertThat(range.hasMore()).isFalse();
        assertThat(range.count()).isEqualTo(20);
    }
}
