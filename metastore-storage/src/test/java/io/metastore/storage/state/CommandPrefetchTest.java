package io.metastore.storage.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.MvccConfig;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CommandPrefetchTest {
    private int lookups;

    @Test
    void findsTheKeysOfBothBranchesAndOfNestedTransactions() {
        var delete = DeleteRangeRequest.newBuilder().setKey(ByteString.copyFromUtf8("b"));
        var nested = TxnRequest.newBuilder().addSuccess(RequestOp.newBuilder().setRequestDeleteRange(delete));
        TxnRequest txn = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder().setRequestPut(put("a")))
                .addFailure(RequestOp.newBuilder().setRequestTxn(nested))
                .build();
        List<String> keys = new ArrayList<>();

        CommandPrefetch.forEachKey(
                new Command.Asked(new Caller("user", 1), new Command.Txn(txn)), key -> keys.add(key.toStringUtf8()));

        assertThat(keys).containsExactly("a", "b");
    }

    @ParameterizedTest
    @CsvSource({"1, 10, false", "1, 2000, false", "1, 9000, false", "1, 10, true", "512, 10, true"})
    void prefetchSavesTheLookupAndLeavesTheResultUnchanged(int keyBytes, int valueBytes, boolean deleted) {
        PutRequest first = put("k".repeat(keyBytes))
                .setValue(ByteString.copyFromUtf8("v".repeat(valueBytes)))
                .build();

        int expected = hashAfterOverwrite(first, deleted, false);
        assertThat(lookups).isOne();

        assertThat(hashAfterOverwrite(first, deleted, true)).isEqualTo(expected);
        assertThat(lookups).isZero();
    }

    private int hashAfterOverwrite(PutRequest first, boolean deleted, boolean prefetch) {
        try (KvEngine engine = counting(new MemoryEngine())) {
            try (StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
                apply(state, new Command.Put(first));
                if (deleted) {
                    apply(
                            state,
                            new Command.DeleteRange(DeleteRangeRequest.newBuilder()
                                    .setKey(first.getKey())
                                    .build()));
                }
            }
            try (StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
                Command second = new Command.Put(
                        first.toBuilder().clearValue().setIgnoreValue(!deleted).build());
                if (prefetch) {
                    CommandPrefetch.forEachKey(second, key -> state.store().prefetch(Key.of(key)));
                }
                lookups = 0;
                apply(state, second);
                return state.hash();
            }
        }
    }

    private static void apply(StateMachine state, Command command) {
        long index = state.appliedIndex() + 1;
        assertThat(state.apply(command, index, 1)).isInstanceOf(Outcome.Applied.class);
        state.commit(index, 1);
    }

    private static PutRequest.Builder put(String key) {
        return PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
    }

    private KvEngine counting(KvEngine engine) {
        return (KvEngine) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {KvEngine.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("get") && arguments[0] == Bucket.KV) {
                        lookups++;
                    }
                    return method.invoke(engine, arguments);
                });
    }
}
