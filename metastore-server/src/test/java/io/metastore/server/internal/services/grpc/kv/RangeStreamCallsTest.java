package io.metastore.server.internal.services.grpc.kv;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeRequest.SortTarget;
import io.metastore.server.internal.base.auth.NoTokens;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.metastore.server.internal.base.metrics.CallMetrics;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.interceptor.CallChecks;
import io.metastore.server.internal.services.grpc.interceptor.LeaderMonitor;
import io.metastore.server.internal.services.grpc.wire.EncodedResponse;
import io.metastore.server.internal.services.grpc.wire.Request;
import io.metastore.server.internal.services.grpc.wire.ResponseBudget;
import io.metastore.server.internal.services.grpc.wire.ResponseHeaders;
import io.metastore.server.process.Requests;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests streams of a range of 120,000 bytes. */
class RangeStreamCallsTest {
    private static final int KEYS = 15;
    private static final int VALUE_BYTES = 8_000;

    private final StateMachine state = StateMachine.open(new MemoryEngine(), MvccConfig.DEFAULT);
    private final ResponseBudget budget = new ResponseBudget(new MemoryAccount(400_000), MemoryUse.RESPONSES);
    private final AtomicBoolean leaderKnown = new AtomicBoolean(true);
    private final LeaderMonitor leader = new LeaderMonitor(leaderKnown::get);
    private final RangeStreamCalls calls = callsForValuesUpTo(40_000);

    private RangeStreamCalls callsForValuesUpTo(int maxValueBytes) {
        return new RangeStreamCalls(
                state.store(),
                new ReadGate(null),
                client -> Runnable::run,
                new ResponseHeaders(11, 22, () -> 1),
                new Access(
                        state.auth(),
                        new NoTokens(),
                        connection -> null,
                        () -> CompletableFuture.completedFuture(null)),
                new CallChecks(() -> false, leader, 1 << 20),
                leader,
                maxValueBytes,
                budget,
                new CallMetrics(new Metrics(), false),
                null);
    }

    private enum Client {
        READS,
        DOES_NOT_READ,
        OUT_OF_MEMORY
    }

    private static final class Call extends ServerCall<Request<RangeRequest>, EncodedResponse> {
        private final Client client;
        private final List<Status> closeStatuses = new ArrayList<>();
        private int parts;
        private long sentBytes;
        private int readyBytes = 32 << 10; // gRPC's default

        Call(Client client) {
            this.client = client;
        }

        @Override
        public void setOnReadyThreshold(int bytes) {
            readyBytes = bytes;
        }

        @Override
        public boolean isReady() {
            return client == Client.READS || sentBytes < readyBytes;
        }

        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(EncodedResponse part) {
            if (client == Client.OUT_OF_MEMORY) {
                close(Status.CANCELLED, new Metadata()); // as gRPC does
                throw new OutOfMemoryError("no room for a buffer of " + part.size());
            }
            parts++;
            sentBytes += part.size();
        }

        @Override
        public void close(Status status, Metadata trailers) {
            closeStatuses.add(status);
        }

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public MethodDescriptor<Request<RangeRequest>, EncodedResponse> getMethodDescriptor() {
            return RangeStreamCalls.DESCRIPTOR;
        }
    }

    @BeforeEach
    void putKeys() {
        for (int i = 0; i < KEYS; i++) {
            state.apply(new Command.Put(Requests.put("k" + i, new byte[VALUE_BYTES])), i + 1, 1);
            state.commit(i + 1, 1);
        }
    }

    @AfterEach
    void close() {
        state.close();
    }

    private ServerCall.Listener<Request<RangeRequest>> sendRequest(Call call) {
        return sendRequest(call, new Metadata());
    }

    private ServerCall.Listener<Request<RangeRequest>> sendRequest(Call call, Metadata headers) {
        return sendRequest(calls, call, headers);
    }

    private static ServerCall.Listener<Request<RangeRequest>> sendRequest(
            RangeStreamCalls calls, Call call, Metadata headers) {
        return sendRequest(calls, call, headers, SortTarget.KEY);
    }

    private static ServerCall.Listener<Request<RangeRequest>> sendRequest(
            RangeStreamCalls calls, Call call, Metadata headers, SortTarget target) {
        var listener = calls.handler().startCall(call, headers);
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(copyFromUtf8("k"))
                .setRangeEnd(copyFromUtf8("l"))
                .setSortTarget(target)
                .setSerializable(true)
                .build();
        listener.onMessage(new Request<>(request, null, request.getSerializedSize()));
        listener.onHalfClose();
        return listener;
    }

    @Test
    void streamWaitsUntilAnUnreadOneReleasesItsMemory() {
        Call first = new Call(Client.DOES_NOT_READ);
        Call second = new Call(Client.READS);

        var unread = sendRequest(first);
        var waiting = sendRequest(second);
        assertThat(second.parts).isZero();
        unread.onCancel();
        waiting.onComplete();

        assertThat(first.parts).isEqualTo(1);
        assertThat(second.closeStatuses).containsExactly(Status.OK);
        assertThat(budget.held()).isZero();
    }

    @Test
    void sortedStreamWaitsForTheMemoryOfItsWholeResponse() {
        RangeStreamCalls small = callsForValuesUpTo(2_000);
        Call first = new Call(Client.READS);
        Call second = new Call(Client.READS);
        var other = sendRequest(small, new Call(Client.DOES_NOT_READ), new Metadata());

        var waiting = sendRequest(small, first, new Metadata(), SortTarget.MOD);
        var next = sendRequest(small, second, new Metadata(), SortTarget.MOD);
        assertThat(first.parts).isZero();
        other.onCancel();
        assertThat(first.sentBytes).isGreaterThan(KEYS * VALUE_BYTES);
        assertThat(second.parts).isZero();
        waiting.onComplete();
        next.onComplete();

        assertThat(second.closeStatuses).containsExactly(Status.OK);
        assertThat(second.sentBytes).isEqualTo(first.sentBytes);
        assertThat(budget.held()).isZero();
    }

    @Test
    void nextChunkIsReadWhileThePreviousIsInFlight() {
        Call call = new Call(Client.DOES_NOT_READ);

        var unread = sendRequest(callsForValuesUpTo(200_000), call, new Metadata());

        assertThat(call.parts).isEqualTo(2);
        assertThat(budget.held()).isGreaterThanOrEqualTo(call.sentBytes);
        unread.onCancel();
        assertThat(budget.held()).isZero();
    }

    @Test
    void requireLeaderStreamClosesAfterThreeChecksWithoutALeader() {
        Metadata headers = new Metadata();
        headers.put(CallChecks.HAS_LEADER, "true");
        Call call = new Call(Client.DOES_NOT_READ);
        var stream = sendRequest(call, headers);

        leaderKnown.set(false);
        leader.check();
        leader.check();
        assertThat(call.closeStatuses).isEmpty();
        leader.check();
        stream.onComplete();

        assertThat(call.closeStatuses).extracting(Status::getDescription).containsExactly(EtcdError.NO_LEADER.text());
        assertThat(budget.held()).isZero();
    }

    /** The read thread must survive, because the member depends on it. */
    @Test
    void outOfMemoryForAChunkFailsOnlyItsStream() {
        Call call = new Call(Client.OUT_OF_MEMORY);

        sendRequest(call).onComplete();

        assertThat(call.closeStatuses).containsExactly(Status.CANCELLED);
        assertThat(budget.held()).isZero();
    }
}
