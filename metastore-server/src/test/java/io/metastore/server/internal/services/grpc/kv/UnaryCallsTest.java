package io.metastore.server.internal.services.grpc.kv;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.config.SlowThresholds;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.metastore.server.internal.base.memory.RequestSizeLimit;
import io.metastore.server.internal.base.metrics.CallMetrics;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.base.metrics.slowlog.SlowApplies;
import io.metastore.server.internal.base.metrics.slowlog.SlowCalls;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.interceptor.AuditInterceptor;
import io.metastore.server.internal.services.grpc.interceptor.Auditor;
import io.metastore.server.internal.services.grpc.interceptor.CallChecks;
import io.metastore.server.internal.services.grpc.interceptor.LeaderMonitor;
import io.metastore.server.internal.services.grpc.wire.EncodedResponse;
import io.metastore.server.internal.services.grpc.wire.Request;
import io.metastore.server.internal.services.grpc.wire.RequestMemory;
import io.metastore.server.internal.services.grpc.wire.ResponseBudget;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.ResponseBody;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.Test;

class UnaryCallsTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private static final MethodDescriptor<Request<RangeRequest>, EncodedResponse> RANGE =
            KVGrpc.getRangeMethod().toBuilder(
                            Request.marshaller(MethodType.UNARY, RangeRequest.getDefaultInstance()),
                            EncodedResponse.MARSHALLER)
                    .build();

    private final MemoryAccount requests = new MemoryAccount(400_000);
    private boolean leaderKnown = true;
    private boolean learner;
    private UnaryCalls calls = callsWith(null);

    private UnaryCalls callsWith(Auditor auditor) {
        return new UnaryCalls(
                new CallChecks(() -> learner, new LeaderMonitor(() -> leaderKnown), 1 << 20),
                new RequestMemory(
                        requests, new RequestSizeLimit(1 << 20, 1 << 20), () -> 1 << 20, CompletableFuture::new),
                new ResponseBudget(new MemoryAccount(400_000), MemoryUse.RESPONSES),
                new CallMetrics(new Metrics(), false),
                new SlowCalls(new SlowThresholds(LONG, LONG), new SlowApplies(LONG)),
                auditor,
                ForkJoinPool.commonPool());
    }

    /** A call whose response stays unread until the test signals completion. */
    private static final class Call extends ServerCall<Request<RangeRequest>, EncodedResponse> {
        private final List<Status> closeStatuses = new ArrayList<>();
        private boolean outOfMemory;
        private int messages;

        @Override
        public void request(int messages) {}

        @Override
        public void sendHeaders(Metadata headers) {}

        @Override
        public void sendMessage(EncodedResponse reply) {
            messages++;
            if (outOfMemory) {
                close(Status.CANCELLED, new Metadata()); // as gRPC does
                throw new OutOfMemoryError("no room for a buffer of " + reply.size());
            }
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
            return RANGE;
        }
    }

    private ServerCall.Listener<Request<RangeRequest>> sendRequest(Call call) {
        return sendRequest(call, new Metadata());
    }

    private ServerCall.Listener<Request<RangeRequest>> sendRequest(Call call, Metadata headers) {
        EncodedResponse reply = new EncodedResponse(new byte[60_000], ResponseBody.EMPTY);
        var range = calls.handler(RANGE, (request, answer) -> answer.reply(reply));
        var listener = range.startCall(call, headers);
        listener.onMessage(new Request<>(RangeRequest.getDefaultInstance(), null, 0));
        listener.onHalfClose();
        return listener;
    }

    /** The proposal of a canceled write still holds its operations. */
    @Test
    void canceledWriteStaysChargedUntilItsOutcome() {
        List<UnaryCalls.Answer> writes = new ArrayList<>();
        var write = calls.handler(RANGE, (request, answer) -> {
            answer.chargeUntilAnswered();
            writes.add(answer);
        });
        var listener = write.startCall(new Call(), new Metadata());
        var parsed = new Request<>(RangeRequest.getDefaultInstance(), null, 0);
        listener.onMessage(new Request<>(null, null, 0, new Request.Unparsed<>(0, 5_000, () -> parsed)));
        listener.onHalfClose();

        listener.onCancel();
        assertThat(requests.share(MemoryUse.OPERATIONS).held()).isEqualTo(5_000);

        writes.get(0).fail(Status.CANCELLED.asRuntimeException());
        assertThat(requests.share(MemoryUse.OPERATIONS).held()).isZero();
    }

    /** Thousands of small unread responses can exhaust memory too. */
    @Test
    void memoryOfUnreadResponsesIsBounded() {
        Call first = new Call();
        Call second = new Call();
        Call third = new Call();

        var unread = sendRequest(first);
        var refused = sendRequest(second);
        unread.onComplete();
        refused.onComplete();
        var next = sendRequest(third);

        assertThat(first.closeStatuses).containsExactly(Status.OK);
        assertThat(second.closeStatuses)
                .extracting(Status::getDescription)
                .containsExactly(EtcdError.TOO_MANY_REQUESTS.text());
        assertThat(third.closeStatuses).containsExactly(Status.OK);
        next.onComplete();
    }

    /** The responding thread must survive, because the member may depend on it. */
    @Test
    void outOfMemoryForAResponseFailsOnlyItsCall() {
        Call call = new Call();
        call.outOfMemory = true;

        sendRequest(call).onComplete();

        assertThat(call.closeStatuses).containsExactly(Status.CANCELLED);
    }

    /** etcd's client retries a write on another member after the learner error, but not after "no leader". */
    @Test
    void learnerWithoutALeaderReturnsTheLearnerError() {
        Metadata needsLeader = new Metadata();
        needsLeader.put(CallChecks.HAS_LEADER, "true");
        leaderKnown = false;
        Call voter = new Call();
        sendRequest(voter, needsLeader).onComplete();
        learner = true;
        Call atLearner = new Call();
        sendRequest(atLearner, needsLeader).onComplete();

        assertThat(voter.closeStatuses).extracting(Status::getDescription).containsExactly(EtcdError.NO_LEADER.text());
        assertThat(atLearner.closeStatuses)
                .extracting(Status::getDescription)
                .containsExactly(EtcdError.NOT_SUPPORTED_FOR_LEARNER.text());
    }

    /** An embedding program may stop the member, and its audit log, as soon as it has the result. */
    @Test
    void callIsAuditedBeforeItsResultIsSent() {
        try (MemoryEngine engine = new MemoryEngine();
                StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT)) {
            Call call = new Call();
            List<Integer> sentBefore = new ArrayList<>();
            Auditor auditor = new Auditor(
                    (record, result) -> sentBefore.add(call.messages + call.closeStatuses.size()),
                    new Access(state.auth(), null, connection -> null, () -> CompletableFuture.completedFuture(null)));
            calls = callsWith(auditor);

            sendRequest(call);
            sendRequest(call); // fails, because the first response is unread
            learner = true;
            sendRequest(call);
            new AuditInterceptor(auditor).interceptCall(call, new Metadata(), (audited, headers) -> {
                audited.close(Status.OK, new Metadata());
                return new ServerCall.Listener<>() {};
            });

            assertThat(call.closeStatuses).extracting(Status::isOk).containsExactly(true, false, false, true);
            assertThat(sentBefore).containsExactly(0, 2, 3, 4);
        }
    }
}
