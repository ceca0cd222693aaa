package io.metastore.storage.state;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class ResponseForecastTest {
    private static final RangeRequest ONE =
            RangeRequest.newBuilder().setKey(copyFromUtf8("k1")).build();
    private static final RangeRequest ALL =
            ONE.toBuilder().setRangeEnd(copyFromUtf8("l")).build();
    private static final DeleteRangeRequest DELETE = DeleteRangeRequest.newBuilder()
            .setKey(ALL.getKey())
            .setRangeEnd(ALL.getRangeEnd())
            .build();

    private static TxnRequest.Builder reading(RangeRequest... ranges) {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        txn.addSuccessBuilder().getRequestPutBuilder().setKey(copyFromUtf8("a"));
        for (RangeRequest range : ranges) {
            txn.addSuccessBuilder().setRequestRange(range);
        }
        return txn;
    }

    @Test
    void updatesAndLocksAreNotMeasured() {
        assertThat(List.of(
                        Commands.put("k=v"),
                        new Command.DeleteRange(DELETE),
                        new Command.Txn(reading(ONE, ALL.toBuilder().setLimit(1).build())
                                .build())))
                .noneMatch(ResponseForecast::isNeeded);
        assertThat(List.<Command>of(
                        new Command.DeleteRange(
                                DELETE.toBuilder().setPrevKv(true).build()),
                        new Command.Txn(reading(ALL).build()),
                        new Command.Txn(reading(ONE, ONE, ONE, ONE, ONE).build())))
                .allMatch(ResponseForecast::isNeeded);
    }

    @Test
    void countsOnlyTheKeysThatTheWriteWouldReturn() {
        try (MemoryEngine engine = new MemoryEngine();
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
            for (int index = 1; index <= 3; index++) {
                state.apply(Commands.put("k" + index + "=v"), index, 1);
                state.commit(index, 1);
            }
            TxnRequest.Builder otherBranch = reading();
            otherBranch.addFailureBuilder().setRequestRange(ALL);
            TxnRequest.Builder afterDelete = reading();
            afterDelete.addSuccessBuilder().setRequestDeleteRange(DELETE);
            afterDelete.addSuccessBuilder().setRequestRange(ALL);
            TxnRequest.Builder nested = reading(ONE);
            nested.addSuccessBuilder().setRequestTxn(reading(ALL));
            TxnRequest.Builder future = reading(ALL.toBuilder().setRevision(99).build());

            assertThat(List.of(otherBranch, afterDelete, nested, future))
                    .map(txn -> state.store().read(view -> ResponseForecast.of(new Command.Txn(txn.build()), view)))
                    .map(ResponseForecast::keys)
                    .containsExactly(0L, 0L, 4L, 0L);
        }
    }
}
