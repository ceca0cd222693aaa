package io.metastore.server.internal.base.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.process.Requests;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.mvcc.ReadLimit;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;

class ReadLaneTest {
    @Test
    void pointReadOvertakesCostlyReadsOfItsOwnConnection() {
        try (StateMachine state = StateMachine.open(new MemoryEngine(), MvccConfig.DEFAULT)) {
            for (int i = 0; i < 200; i++) {
                state.apply(new Command.Put(Requests.put("k" + i, new byte[1000])), 1, 1);
            }
            state.commit(1, 1);
            Queue<Runnable> workers = new ArrayDeque<>();
            ReadLane lanes = null;
            for (ReadLimit limit :
                    List.of(ReadLimit.NONE, new ReadLimit(Long.MAX_VALUE, 100_000), new ReadLimit(10_000, 10_000))) {
                lanes = new ReadLane(new FairLane(workers::add, 1, 1, () -> 0), null, limit, lanes);
            }
            RangeRequest point = Requests.get("k0");
            RangeRequest list =
                    point.toBuilder().setRangeEnd(ByteString.copyFromUtf8("l")).build();
            RangeRequest scan = list.toBuilder()
                    .setSortTarget(RangeRequest.SortTarget.VALUE)
                    .setSortOrder(RangeRequest.SortOrder.ASCEND)
                    .setLimit(1)
                    .build();
            Map<RangeRequest, Long> counts = new LinkedHashMap<>();
            for (RangeRequest request : List.of(list, scan, point)) {
                lanes.submit("one", new ReadLane.Read() {
                    @Override
                    public void runIn(ReadLane lane, LongConsumer pause) {
                        counts.put(
                                request,
                                lane.limit()
                                        .range(state.store(), RangeQuery.fromRequest(request))
                                        .count());
                    }

                    @Override
                    public void rejected(RejectedExecutionException cause) {
                        throw cause;
                    }
                });
            }
            while (!workers.isEmpty()) {
                workers.remove().run();
            }

            assertThat(counts).containsExactly(Map.entry(point, 1L), Map.entry(scan, 200L), Map.entry(list, 200L));
        }
    }
}
