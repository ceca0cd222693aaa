package io.metastore.storage.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.DeleteRangeResponse;
import io.metastore.api.rpc.PutRequest;
import io.metastore.storage.mvcc.Chunks;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class LargeCommandTest {
    private static final int KEYS = 5000;

    private final Machine machine = new Machine();

    private void put(int from, int step, long lease) {
        for (int i = from; i < KEYS; i += step) {
            machine.state.apply(
                    new Command.Put(PutRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("k" + i))
                            .setLease(lease)
                            .build()),
                    Machine.INDEX,
                    Machine.TERM);
        }
    }

    @Test
    void revokeDeletesStoredAndPendingKeysInOrderAndInOneRevision() {
        machine.applied(Commands.grant(1, 60));
        put(0, 2, 1);
        machine.applied(new Command.NoOp());
        put(0, 3, 1);
        put(0, 5, 0);
        Chunks.limit(machine.state.store(), 50_000);

        long revision = machine.applied(Commands.revoke(1)).revision();

        List<String> attached = IntStream.range(0, KEYS)
                .filter(i -> (i % 2 == 0 || i % 3 == 0) && i % 5 != 0)
                .mapToObj(i -> "k" + i)
                .sorted()
                .toList();
        assertThat(machine.events.stream()
                        .filter(event -> event.startsWith("DELETE"))
                        .toList())
                .isEqualTo(IntStream.range(0, attached.size())
                        .mapToObj(sub -> "DELETE " + attached.get(sub) + "@" + revision + "." + sub)
                        .toList());
        assertThat(machine.state.leases().scanKeys(1)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 200_000, Long.MAX_VALUE})
    void deleteTakesEffectWhetherOrNotItsResponseFits(long limit) {
        put(0, 1, 0);
        machine.applied(new Command.NoOp());
        Chunks.limit(machine.state.store(), 50_000);
        machine.state.limitResponses(limit);

        Outcome outcome = machine.apply(new Command.DeleteRange(DeleteRangeRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8("k"))
                .setRangeEnd(ByteString.copyFromUtf8("l"))
                .setPrevKv(true)
                .build()));

        assertThat(machine.state.store().liveKeys()).isZero();
        if (limit == Long.MAX_VALUE) {
            var response =
                    (DeleteRangeResponse) Machine.responseOf(outcome.orThrow(), DeleteRangeResponse.newBuilder());
            assertThat(response.getPrevKvsList().stream().map(kv -> kv.getKey().toStringUtf8()))
                    .hasSize(KEYS)
                    .isSorted();
        } else {
            assertThat(((Outcome.Unanswered) outcome).writtenRevision())
                    .isEqualTo(machine.state.store().currentRevision());
        }
    }
}
