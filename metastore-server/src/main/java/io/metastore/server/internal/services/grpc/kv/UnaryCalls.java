package io.metastore.server.internal.services.grpc.kv;

import static java.util.Objects.requireNonNull;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.metastore.internal.concurrent.Completions;
import io.metastore.server.internal.base.metrics.CallCounters;
import io.metastore.server.internal.base.metrics.CallMetrics;
import io.metastore.server.internal.base.metrics.slowlog.CallTimes;
import io.metastore.server.internal.base.metrics.slowlog.SlowCalls;
import io.metastore.server.internal.base.scheduler.ClientConnection;
import io.metastore.server.internal.net.transport.CallOrigin;
import io.metastore.server.internal.replication.LoopContext;
import io.metastore.server.internal.replication.Requester;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.auth.Credentials;
import io.metastore.server.internal.services.grpc.interceptor.Auditor;
import io.metastore.server.internal.services.grpc.interceptor.CallChecks;
import io.metastore.server.internal.services.grpc.interceptor.CallRecord;
import io.metastore.server.internal.services.grpc.interceptor.ClientVersionHeader;
import io.metastore.server.internal.services.grpc.interceptor.MetricsInterceptor;
import io.metastore.server.internal.services.grpc.wire.EncodedResponse;
import io.metastore.server.internal.services.grpc.wire.GrpcErrors;
import io.metastore.server.internal.services.grpc.wire.Request;
import io.metastore.server.internal.services.grpc.wire.RequestMemory;
import io.metastore.server.internal.services.grpc.wire.ResponseBudget;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.mvcc.ResponseTooLargeException;
import io.metastore.storage.state.ResponseForecast;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves the hot unary methods, whose responses are {@link EncodedResponse} bytes, with as few
 * layers between frame and handler as gRPC allows.
 */
public final class UnaryCalls {
    private final CallChecks checks;
    private final RequestMemory requests;
    private final ResponseBudget budget;
    private final CallMetrics metrics;
    private final SlowCalls slow;
    private final @Nullable Auditor audit;
    private final ClientVersionHeader version;
    private final ScheduledExecutorService timer;

    /**
     * @param budget memory for outbound responses; a call fails if its response does not fit
     * @param audit null if auditing is disabled
     */
    public UnaryCalls(
            CallChecks checks,
            RequestMemory requests,
            ResponseBudget budget,
            CallMetrics metrics,
            SlowCalls slow,
            @Nullable Auditor audit,
            ScheduledExecutorService timer) {
        this.timer = timer;
        this.metrics = metrics;
        this.slow = slow;
        this.audit = audit;
        this.version = new ClientVersionHeader(metrics.clients());
        this.requests = requests;
        this.budget = budget;
        this.checks = checks;
    }

    /**
     * Completes one call with a response or an error, exactly once, from any thread.
     */
    static final class Answer implements SlowCalls.Call {
        private final ServerCall<?, EncodedResponse> call;
        private final Metadata headers;
        private final Request<?> request;
        private final UnaryCalls shared;
        private final CallCounters counters;
        private final CallTimes timer;
        private final @Nullable CallRecord record;
        private final long start;
        private final Context context = Context.current();
        private volatile boolean closed;
        // Bytes taken from the budget; negative once the call has ended.
        private long held;
        private volatile @Nullable CompletableFuture<Void> reservation;
        private RequestMemory.@Nullable Charge operations;
        private boolean holdsOperations;
        private boolean applied;

        Answer(
                ServerCall<?, EncodedResponse> call,
                Metadata headers,
                Request<?> request,
                UnaryCalls shared,
                CallCounters counters,
                long start,
                @Nullable CallRecord record) {
            this.record = record;
            this.counters = counters;
            this.start = start;
            this.call = call;
            this.headers = headers;
            this.request = request;
            this.shared = shared;
            this.timer = shared.slow.start();
        }

        long receivedNanos() {
            return timer.startNanos();
        }

        CallTimes timer() {
            return timer;
        }

        ServerCall<?, ?> call() {
            return call;
        }

        @Nullable
        Deadline deadline() {
            return context.getDeadline();
        }

        boolean isWaiting() {
            return Requester.of(context).isWaiting();
        }

        /** The party for which the member has made this call to itself. */
        Requester onBehalfOf() {
            return Requester.ORIGIN.get(context);
        }

        Object client() {
            return clientOf(call, headers);
        }

        Credentials credentials() {
            return Credentials.of(call, headers);
        }

        CallOrigin origin() {
            return CallOrigin.of(call.getAttributes(), headers);
        }

        /**
         * Identifies the caller.
         * @throws io.metastore.api.EtcdException INVALID_AUTH_TOKEN
         */
        Caller caller(Access access, AuthState auth) {
            Caller caller = access.callerOf(credentials(), auth);
            if (record != null) {
                record.user(caller.user());
            }
            return caller;
        }

        /**
         * Keeps the request's operations charged until {@link #reply} or {@link #fail}, one of which must follow. A proposal
         * holds them even after its client has canceled the call.
         */
        void chargeUntilAnswered() {
            holdsOperations = operations != null && operations.retain();
        }

        private void answered() {
            if (holdsOperations && operations != null) {
                holdsOperations = false;
                operations.release();
            }
        }

        /** Responds to a write that has taken effect, and so must not be refused. */
        void replyApplied(EncodedResponse reply) {
            applied = true;
            reply(reply);
        }

        /** Fails a write that has taken effect, but whose response did not fit in memory. */
        void loseResponse() {
            fail(shared.budget.loss(Integer.MAX_VALUE));
        }

        private boolean isForGateway() {
            return origin().via().equals(CallOrigin.GATEWAY);
        }

        /** Like {@link #reserve}, for a write that is not proposed yet. Throws if its response can never be sent. */
        @Nullable
        CompletableFuture<Void> reserveForWrite(ResponseForecast forecast) {
            if (isForGateway()) {
                shared.budget.requireFitsAsJson(forecast.bytes(), forecast.keys());
            }
            // The apply thread builds the response on the heap, and then the transport or the gateway copies it.
            return reserve(Math.min(2 * forecast.heapBytes(), Integer.MAX_VALUE));
        }

        void reply(EncodedResponse reply) {
            answered();
            if (call.isCancelled()) {
                return;
            }
            if (reply.size() > Integer.MAX_VALUE) {
                fail(
                        applied
                                ? shared.budget.loss(reply.size())
                                : new ResponseTooLargeException(reply.size(), Integer.MAX_VALUE));
                return;
            }
            Metadata responseHeaders = new Metadata();
            if (reply.size() >= ResponseBudget.LEAST_BYTES) {
                if (!take(reply.size())) {
                    fail(applied ? shared.budget.loss(reply.size()) : shared.budget.refusal(reply.size()));
                    return;
                }
                if (applied && isForGateway()) {
                    responseHeaders.put(ResponseBudget.APPLIED, "true");
                }
            }
            closed = true;
            if (record != null) {
                record.revision(reply.revision()).end(Status.Code.OK);
            }
            counters.sent(reply.size());
            call.sendHeaders(responseHeaders);
            boolean sent = GrpcErrors.send(call, reply);
            Status.Code result = sent ? Status.Code.OK : Status.Code.CANCELLED;
            counters.handled(result.value(), start);

            if (sent) {
                call.close(Status.OK, new Metadata());
            }
            shared.slow.ended(timer, this, reply.size(), reply::integerField);
        }

        /**
         * Reserves memory for the response. A call waits at most once.
         *
         * @return null if the caller may reply now; otherwise it drops the response and reads again on completion
         */
        @Nullable
        CompletableFuture<Void> reserve(long bytes) {
            if (bytes < ResponseBudget.LEAST_BYTES || bytes > Integer.MAX_VALUE) {
                return null;
            }
            CompletableFuture<Void> turn;
            synchronized (this) {
                if (reservation != null || held < 0) {
                    return null;
                }
                turn = shared.budget.reserve(bytes);
                reservation = turn;
                if (turn.isDone() && !turn.isCompletedExceptionally()) {
                    held = bytes;
                    return null;
                }
            }
            return Completions.orTimeout(turn, ResponseBudget.MAX_WAIT, shared.timer)
                    .handle((granted, failure) -> {
                        if (failure != null || !hold(bytes)) {
                            throw shared.budget.refusal(bytes);
                        }
                        return null;
                    });
        }

        private boolean take(long bytes) {
            synchronized (this) {
                // A range may have grown a little while its read waited.
                if (bytes <= held + held / 8) {
                    return true;
                }
            }
            return hold(0) && shared.budget.take(bytes) && hold(bytes);
        }

        /** Replaces this call's reservation. If the call has closed, releases the new one and returns false. */
        private boolean hold(long bytes) {
            long before;
            synchronized (this) {
                before = held;
                if (before >= 0) {
                    held = bytes;
                }
            }
            // Outside the lock, because releasing memory resumes other calls.
            long released = before < 0 ? bytes : before;
            if (released > 0) {
                shared.budget.give(released);
            }
            return before >= 0;
        }

        /**
         * Called when the call has nothing more to send.
         */
        private void ended() {
            hold(-1);
            CompletableFuture<Void> turn = reservation;
            if (turn != null) {
                turn.cancel(false);
            }
        }

        void fail(Throwable failure) {
            answered();
            if (!call.isCancelled()) {
                Status status = GrpcErrors.statusOf(failure);
                closed = true;
                counters.handled(status.getCode().value(), start);
                auditEnd(shared.audit, record, credentials(), status);
                call.close(status, new Metadata());
                shared.slow.ended(timer, this, -1);
            }
        }

        @Override
        public String method() {
            return call.getMethodDescriptor().getFullMethodName();
        }

        @Override
        public String remote() {
            return SlowCalls.remote(call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
        }

        @Override
        public @Nullable Object request() {
            return request.message();
        }

        @Override
        public long requestBytes() {
            return request.bytes();
        }
    }

    /** The unit of fairness: the connection, which for a gateway call is named by a header. */
    static Object clientOf(ServerCall<?, ?> call, Metadata headers) {
        ClientConnection connection = call.getAttributes().get(ClientConnection.KEY);
        return connection != null
                ? connection
                : CallOrigin.of(call.getAttributes(), headers).remote();
    }

    /**
     * Audits a rejected call, whose caller may not have been identified yet.
     */
    private static void auditEnd(
            @Nullable Auditor audit, @Nullable CallRecord record, Credentials credentials, Status status) {
        if (audit != null && record != null) {
            if (record.user().isEmpty()) {
                audit.identify(record, credentials);
            }
            record.end(status.getCode());
        }
    }

    /** A call handler that runs the method on the thread that completed the request: an event loop. */
    <Q extends MessageLite> ServerCallHandler<Request<Q>, EncodedResponse> handler(
            MethodDescriptor<Request<Q>, EncodedResponse> descriptor, BiConsumer<Q, Answer> method) {
        CallCounters counters = MetricsInterceptor.counters(metrics, descriptor);
        return (call, headers) -> {
            long start = counters.started();
            version.count(headers, MethodDescriptor.MethodType.UNARY);
            CallRecord record = audit == null ? null : audit.begin(call, headers);
            call.request(2); // the second is requested only to detect an extra message
            return new UnaryListener<>(call, headers, method, counters, start, record);
        };
    }

    private final class UnaryListener<Q extends MessageLite> extends ServerCall.Listener<Request<Q>> {
        private final ServerCall<Request<Q>, EncodedResponse> call;
        private final Metadata headers;
        private final BiConsumer<Q, Answer> method;
        private final CallCounters counters;
        private final @Nullable CallRecord record;
        private final long start;
        private boolean refused;
        private @Nullable Request<Q> request;
        private @Nullable Answer answer;
        private RequestMemory.@Nullable Charge operations;
        private boolean tooMany;

        UnaryListener(
                ServerCall<Request<Q>, EncodedResponse> call,
                Metadata headers,
                BiConsumer<Q, Answer> method,
                CallCounters counters,
                long start,
                @Nullable CallRecord record) {
            this.record = record;
            this.counters = counters;
            this.start = start;
            this.call = call;
            this.headers = headers;
            this.method = method;
        }

        @Override
        public void onMessage(Request<Q> message) {
            counters.received(message.bytes());
            tooMany = request != null;
            request = message;
        }

        @Override
        public void onHalfClose() {
            Request<Q> whole = request;
            if (whole == null || tooMany) {
                close(Status.INTERNAL.withDescription("a unary call takes exactly one request message"));
                return;
            }
            Request.Unparsed<Q> unparsed = whole.unparsed();
            if (unparsed == null) {
                serve(whole);
            } else {
                reserveAndServe(unparsed);
            }
        }

        private void reserveAndServe(Request.Unparsed<Q> unparsed) {
            Status rejection = requests.refusal(unparsed);
            if (rejection != null) {
                close(rejection);
                return;
            }
            LoopContext loop = LoopContext.current();
            // A caller without an event loop is the host of an embedded member, whose requests never wait.
            RequestMemory.Charge charge =
                    loop == null ? requests.charge(unparsed) : requests.reserve(clientOf(call, headers), unparsed);
            operations = charge;
            Runnable parseAndServe = () -> {
                if (charge.retain()) {
                    try {
                        charge.ready().join(); // it has completed
                        serve(unparsed.parse().get());
                    } catch (CompletionException noTurn) {
                        close(GrpcErrors.statusOf(noTurn));
                    } finally {
                        charge.release();
                    }
                }
            };
            if (loop == null || charge.ready().isDone()) {
                parseAndServe.run();
            } else {
                Runnable inContext = Context.current().wrap(parseAndServe);
                var _ = charge.ready().whenCompleteAsync((ready, failure) -> inContext.run(), loop);
            }
        }

        private void serve(Request<Q> whole) {
            Status rejection = checks.checkMessage(whole);
            if (rejection != null) {
                close(rejection);
                return;
            }
            Q message = requireNonNull(whole.message());
            if (record != null) {
                record.request(message);
            }
            rejection = checks.checkCall(call.getMethodDescriptor(), headers, message);
            if (rejection != null) {
                close(rejection);
                return;
            }
            Answer newAnswer = new Answer(call, headers, whole, UnaryCalls.this, counters, start, record);
            newAnswer.operations = operations;
            answer = newAnswer;
            try {
                method.accept(message, newAnswer);
            } catch (RuntimeException failure) {
                newAnswer.fail(failure);
            }
        }

        @Override
        public void onComplete() {
            end();
        }

        @Override
        public void onCancel() {
            if (!refused && (answer == null || !answer.closed)) {
                counters.handled(Status.Code.CANCELLED.value(), start);
                auditEnd(audit, record, Credentials.of(call, headers), Status.CANCELLED);
            }
            end();
        }

        private void end() {
            if (answer != null) {
                answer.ended();
            }
            if (operations != null) {
                operations.release();
            }
        }

        private void close(Status status) {
            refused = true;
            counters.handled(status.getCode().value(), start);
            auditEnd(audit, record, Credentials.of(call, headers), status);
            call.close(status, new Metadata());
        }
    }
}
