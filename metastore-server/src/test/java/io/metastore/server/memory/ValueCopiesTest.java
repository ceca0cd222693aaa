package io.metastore.server.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class ValueCopiesTest {
    @Test
    void copiesInFlightCountTowardsTheEngineHeap() {
        PutRequest.Builder put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"));
        Command copy = new Command.Txn(TxnRequest.newBuilder()
                .addFailure(RequestOp.newBuilder().setRequestPut(put.clone().setIgnoreValue(true)))
                .build());
        try (StateMachine state = StateMachine.open(new MemoryEngine(), MvccConfig.DEFAULT)) {
            state.apply(
                    new Command.Put(
                            put.setValue(ByteString.copyFrom(new byte[100_000])).build()),
                    1,
                    1);
            state.commit(1, 1);
            ValueCopies copies = new ValueCopies(state.store(), OptionalLong.of(250_000));

            long first = copies.reserve(copy);
            assertThatThrownBy(() -> copies.reserve(copy)).hasMessage(EtcdError.NO_SPACE.text());

            copies.release(first);
            assertThat(copies.reserve(copy)).isEqualTo(100_000);
        }
    }
}
