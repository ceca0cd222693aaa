package io.metastore.server.internal.services.grpc.kv;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.AuthUserDeleteRequest;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.UserAddOptions;
import io.metastore.server.config.SlowThresholds;
import io.metastore.server.internal.base.auth.NoTokens;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.metastore.server.internal.base.memory.RequestSizeLimit;
import io.metastore.server.internal.base.metrics.CallMetrics;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.base.metrics.RequestMetrics;
import io.metastore.server.internal.base.metrics.slowlog.SlowApplies;
import io.metastore.server.internal.base.metrics.slowlog.SlowCalls;
import io.metastore.server.internal.base.scheduler.FairLane;
import io.metastore.server.internal.base.scheduler.ReadLane;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.interceptor.CallChecks;
import io.metastore.server.internal.services.grpc.interceptor.LeaderMonitor;
import io.metastore.server.internal.services.grpc.kv.UnaryCalls.Answer;
import io.metastore.server.internal.services.grpc.wire.EncodedResponse;
import io.metastore.server.internal.services.grpc.wire.Request;
import io.metastore.server.internal.services.grpc.wire.RequestMemory;
import io.metastore.server.internal.services.grpc.wire.ResponseBudget;
import io.metastore.server.internal.services.grpc.wire.ResponseHeaders;
import io.metastore.server.process.Requests;
import io.metastore.storage.auth.AuthChange;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.ReadLimit;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests reads by the root user. The test controls when they run. */
@Timeout(20)
class ReadCallsTest {
    private static final Duration LONG = Duration.ofMinutes(1);

    private final StateMachine state = StateMachine.open(new MemoryEngine(), MvccConfig.DEFAULT);
    private String user = "root";
    private final Deque<Runnable> readers = new ArrayDeque<>();
    private final ResponseBudget budget = new ResponseBudget(new MemoryAccount(400_000), MemoryUse.RESPONSES);
    private final UnaryCalls calls = new UnaryCalls(
            new CallChecks(() -> false, new LeaderMonitor(() -> true), 1 << 20),
            new RequestMemory(
                    new MemoryAccount(0),
                    new RequestSizeLimit(1 << 20, 1 << 20),
                    () -> 1 << 20,
                    CompletableFuture::new),
            budget,
            new CallMetrics(new Metrics(), false),
            new SlowCalls(new SlowThresholds(LONG, LONG), new SlowApplies(LONG)),
            null,
            ForkJoinPool.commonPool());
    private final ReadCalls reads = new ReadCalls(
            state.store(),
            new ReadGate(null),
            new ReadLane(new FairLane(task -> readers.add(task), 8, 8, () -> 0), null, ReadLimit.NONE, null),
            new ResponseHeaders(11, 22, () -> 1),
            new Access(
                    state.auth(),
                    new NoTokens(),
                    connection -> this.user,
                    () -> CompletableFuture.completedFuture(null)),
            new RequestMetrics(new Metrics()));

    private static final class Call<Q extends MessageLite> extends ServerCall<Request<Q>, EncodedResponse> {
        private final MethodDescriptor<Request<Q>, EncodedResponse> method;
        private final List<Status> closeStatuses = new ArrayList<>();
        private ServerCall.Listener<Request<Q>> listener;
        private int checksUntilCancelled = Integer.MAX_VALUE;

        Call(MethodDescriptor<Request<Q>, EncodedResponse> method) {
            this.method = method;
        }

        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(EncodedResponse reply) {}

        @Override
        public void close(Status status, Metadata trailers) {
            closeStatuses.add(status);
        }

        @Override
        public boolean isCancelled() {
            return checksUntilCancelled-- <= 0;
        }

        @Override
        public MethodDescriptor<Request<Q>, EncodedResponse> getMethodDescriptor() {
            return method;
        }
    }

    private <Q extends MessageLite> Call<Q> sendRequest(
            MethodDescriptor<Q, ?> method, BiConsumer<Q, Answer> read, Q request) {
        MethodDescriptor<Request<Q>, EncodedResponse> replying = method.toBuilder(
                        Request.marshaller(method.getType(), request), EncodedResponse.MARSHALLER)
                .build();
        Call<Q> call = new Call<>(replying);
        var listener = calls.handler(replying, read).startCall(call, new Metadata());
        listener.onMessage(new Request<>(request, null, request.getSerializedSize()));
        listener.onHalfClose();
        call.listener = listener;
        return call;
    }

    private void change(AuthChange change) {
        long index = state.appliedIndex() + 1;
        state.apply(new Command.Asked(Caller.MEMBER, new Command.ChangeAuth(change)), index, 1)
                .orThrow();
        state.commit(index, 1);
    }

    @AfterEach
    void close() {
        state.close();
    }

    @Test
    void largeReadWaitsUntilEarlierResponseIsRead() {
        PutRequest put = Requests.put("a", "v".repeat(60_000));
        state.apply(new Command.Put(put), 1, 1).orThrow();
        state.commit(1, 1);
        RangeRequest range = RangeRequest.newBuilder()
                .setKey(put.getKey())
                .setSerializable(true)
                .build();
        var unread = sendRequest(KVGrpc.getRangeMethod(), reads::range, range);
        var cancelled = sendRequest(KVGrpc.getRangeMethod(), reads::range, range);
        var waiting = sendRequest(KVGrpc.getRangeMethod(), reads::range, range);
        runReaders();
        assertThat(waiting.closeStatuses).isEmpty();

        cancelled.listener.onCancel();
        unread.listener.onComplete();
        runReaders();

        assertThat(waiting.closeStatuses).containsExactly(Status.OK);
        waiting.listener.onComplete();
        assertThat(budget.held()).isZero();
    }

    @Test
    void runningScanStopsWhenItsCallIsCancelled() {
        for (int i = 0; i < 5000; i++) {
            state.apply(new Command.Put(Requests.put("k" + i)), 1, 1).orThrow();
        }
        state.commit(1, 1);
        RangeRequest scan = RangeRequest.newBuilder()
                .setKey(copyFromUtf8("k"))
                .setRangeEnd(copyFromUtf8("l"))
                .setMinModRevision(Long.MAX_VALUE)
                .setSerializable(true)
                .build();
        var cancelled = sendRequest(KVGrpc.getRangeMethod(), reads::range, scan);
        var wanted = sendRequest(KVGrpc.getRangeMethod(), reads::range, scan);
        cancelled.checksUntilCancelled = 2;

        runReaders();

        assertThat(cancelled.closeStatuses).isEmpty();
        assertThat(wanted.closeStatuses).containsExactly(Status.OK);
        assertThat(state.store().operations().ranges()).as("completed ranges").isEqualTo(1);
    }

    private void runReaders() {
        while (!readers.isEmpty()) {
            readers.remove().run();
        }
    }

    private void enableAuth() {
        change(new AuthChange.AddUser(AuthUserAddRequest.newBuilder()
                .setName("root")
                .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                .build()));
        change(new AuthChange.GrantRole(Requests.grantRole("root", "root")));
        change(new AuthChange.Enable());
    }

    @Test
    void queuedReadIsCheckedIfAuthWasEnabledMeanwhile() {
        user = "stranger";
        var queued = sendRequest(KVGrpc.getRangeMethod(), reads::range, Requests.get("a", true));
        enableAuth();
        runReaders();

        assertThat(queued.closeStatuses).extracting(Status::getCode).containsExactly(Status.Code.PERMISSION_DENIED);
    }

    /** The user may have lost permission for the data that was read. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aReadIsAuthorizedAgainIfUsersOrRolesHaveChangedMeanwhile(boolean deleted) {
        change(new AuthChange.AddUser(AuthUserAddRequest.newBuilder()
                .setName("alice")
                .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                .build()));
        change(new AuthChange.GrantRole(Requests.grantRole("alice", "root")));
        enableAuth();
        user = "alice";
        // A key that is not cached, so that the read waits for the pool.
        RangeRequest range = Requests.get("a", true);
        TxnRequest txn = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder().setKey(copyFromUtf8("a")))
                .build();
        Call<RangeRequest> before = sendRequest(KVGrpc.getRangeMethod(), reads::range, range);
        readers.remove().run();
        Call<RangeRequest> ranged = sendRequest(KVGrpc.getRangeMethod(), reads::range, range);
        Call<TxnRequest> compared = sendRequest(KVGrpc.getTxnMethod(), reads::txn, txn);

        change(
                deleted
                        ? new AuthChange.DeleteUser(AuthUserDeleteRequest.newBuilder()
                                .setName("alice")
                                .build())
                        : new AuthChange.AddRole(
                                AuthRoleAddRequest.newBuilder().setName("r").build()));
        readers.remove().run();
        readers.remove().run();

        assertThat(before.closeStatuses).containsExactly(Status.OK);
        assertThat(ranged.closeStatuses)
                .extracting(Status::getCode)
                .containsExactly(deleted ? Status.Code.PERMISSION_DENIED : Status.Code.OK);
        assertThat(compared.closeStatuses)
                .extracting(Status::getCode)
                .containsExactly(deleted ? Status.Code.PERMISSION_DENIED : Status.Code.OK);
    }
}
