package io.metastore.server.internal.services.grpc.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.metastore.server.internal.base.memory.RequestSizeLimit;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class RequestMemoryTest {
    private final MemoryAccount account = new MemoryAccount(1 << 20);
    private final CompletableFuture<Runnable> turn = new CompletableFuture<>();
    private final AtomicInteger endedTurns = new AtomicInteger();
    private final RequestMemory memory =
            new RequestMemory(account, new RequestSizeLimit(100, 100), () -> 80_000, () -> turn);

    private RequestMemory.Charge reserve(long objectBytes) {
        return memory.reserve(this, new Request.Unparsed<TxnRequest>(1, objectBytes, () -> null));
    }

    @Test
    void onlyAVeryLargeTransactionWaitsForItsTurn() {
        RequestMemory.Charge large = reserve(10_001);
        assertThat(large.ready()).isNotDone();
        assertThat(reserve(10_000).ready()).isCompleted();

        turn.complete(endedTurns::incrementAndGet);
        assertThat(large.ready()).isCompleted();
        assertThat(endedTurns).hasValue(0);
        large.release();
        assertThat(endedTurns).hasValue(1);
    }

    @Test
    void turnThatArrivesAfterItsCallHasEndedIsGivenBack() {
        reserve(10_001).release();
        assertThat(account.share(MemoryUse.OPERATIONS).held()).isZero();

        turn.complete(endedTurns::incrementAndGet);
        assertThat(endedTurns).hasValue(1);
    }
}
