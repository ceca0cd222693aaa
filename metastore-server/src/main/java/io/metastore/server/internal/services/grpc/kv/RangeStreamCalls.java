package io.metastore.server.internal.services.grpc.kv;

import static java.util.Objects.requireNonNull;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.internal.base.metrics.CallCounters;
import io.metastore.server.internal.base.metrics.CallMetrics;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.auth.Credentials;
import io.metastore.server.internal.services.grpc.interceptor.Auditor;
import io.metastore.server.internal.services.grpc.interceptor.CallChecks;
import io.metastore.server.internal.services.grpc.interceptor.CallRecord;
import io.metastore.server.internal.services.grpc.interceptor.ClientVersionHeader;
import io.metastore.server.internal.services.grpc.interceptor.LeaderMonitor;
import io.metastore.server.internal.services.grpc.interceptor.MetricsInterceptor;
import io.metastore.server.internal.services.grpc.wire.EncodedResponse;
import io.metastore.server.internal.services.grpc.wire.GrpcErrors;
import io.metastore.server.internal.services.grpc.wire.Request;
import io.metastore.server.internal.services.grpc.wire.ResponseBudget;
import io.metastore.server.internal.services.grpc.wire.ResponseHeaders;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.internal.Refusal;
import io.metastore.storage.mvcc.BodyBuilder;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.mvcc.ResponseBody;
import io.metastore.storage.state.CommandAccess;
import io.metastore.storage.state.TxnChecks;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * KV.RangeStream: streams a large range in chunks at one revision, with flow control (etcd:
 * v3rpc/key.go).
 * <p>The read pool reads a chunk when less than one chunk is queued in the transport.
 * Reading thus overlaps with sending, and stops for a stalled client.
 */
public final class RangeStreamCalls {
    static final MethodDescriptor<Request<RangeRequest>, EncodedResponse> DESCRIPTOR =
            KVGrpc.getRangeStreamMethod().toBuilder(
                            Request.marshaller(MethodType.SERVER_STREAMING, RangeRequest.getDefaultInstance()),
                            EncodedResponse.MARSHALLER)
                    .build();

    private static final byte[] NO_HEADER = {};
    private static final int MORE = 3;
    private static final int COUNT = 4;

    private final MvccStore store;
    private final ReadGate gate;
    private final Function<Object, Executor> lane;
    private final ResponseHeaders headers;
    private final Access access;
    private final CallChecks checks;
    private final LeaderMonitor leader;
    private final int maxValueBytes;
    private final int chunkBytes;
    private final ResponseBudget budget;
    private final CallCounters counters;
    private final ClientVersionHeader version;
    private final @Nullable Auditor audit;

    /**
     * @param lane returns the executor for the reads of a client
     * @param maxValueBytes the size of the largest value, by which a chunk can exceed its size
     * @param budget memory for outbound chunks; a stream waits for it before its first read
     * @param audit null if auditing is disabled
     */
    public RangeStreamCalls(
            MvccStore store,
            ReadGate gate,
            Function<Object, Executor> lane,
            ResponseHeaders headers,
            Access access,
            CallChecks checks,
            LeaderMonitor leader,
            int maxValueBytes,
            ResponseBudget budget,
            CallMetrics metrics,
            @Nullable Auditor audit) {
        this.counters = MetricsInterceptor.counters(metrics, DESCRIPTOR);
        this.version = new ClientVersionHeader(metrics.clients());
        this.audit = audit;
        this.store = store;
        this.gate = gate;
        this.lane = lane;
        this.headers = headers;
        this.access = access;
        this.checks = checks;
        this.leader = leader;
        this.maxValueBytes = maxValueBytes;
        this.chunkBytes = maxValueBytes / 2;
        this.budget = budget;
    }

    ServerCallHandler<Request<RangeRequest>, EncodedResponse> handler() {
        return (call, metadata) -> {
            long start = counters.started();
            version.count(metadata, DESCRIPTOR.getType());
            call.setOnReadyThreshold(chunkBytes);
            call.request(2);
            CallRecord record = null;
            if (audit != null) {
                record = audit.begin(call, metadata);
                audit.identify(record, Credentials.of(call, metadata));
            }
            return new Stream(call, metadata, start, record);
        };
    }

    /**
     * One call. Its fields are confined to {@link #step}: one task at a time, guarded by {@code
     * stepping}.
     */
    private final class Stream extends ServerCall.Listener<Request<RangeRequest>> implements Runnable {
        private final ServerCall<Request<RangeRequest>, EncodedResponse> call;
        private final Metadata metadata;
        private final Executor readers;
        private final long start;
        private final @Nullable CallRecord record;
        private @Nullable Request<RangeRequest> request;

        private Runnable finalCheck = () -> {};
        private @Nullable RangeQuery query;
        private @Nullable RangeChunks parts;
        private long headerRevision;

        private boolean started;
        private boolean stepping;
        private boolean finished;
        private boolean headersSent;
        /**
         * The total size of the chunks sent so far.
         */
        private long sent;
        /** Bytes taken from the budget. */
        private long held;

        private @Nullable CompletableFuture<Void> turn;

        Stream(
                ServerCall<Request<RangeRequest>, EncodedResponse> call,
                Metadata metadata,
                long start,
                @Nullable CallRecord record) {
            this.start = start;
            this.record = record;
            this.call = call;
            this.metadata = metadata;
            this.readers = lane.apply(UnaryCalls.clientOf(call, metadata));
        }

        @Override
        public void onMessage(Request<RangeRequest> received) {
            request = received;
            counters.received(received.bytes());
            RangeRequest message = received.message();
            if (record != null && message != null) {
                record.request(message);
            }
        }

        @Override
        public void onHalfClose() {
            Request<RangeRequest> received = request;
            if (received == null) {
                end(Status.INTERNAL.withDescription("a range stream takes exactly one request message"));
                return;
            }
            Status rejection = checks.check(DESCRIPTOR, metadata, received);
            if (rejection != null) {
                end(rejection);
                return;
            }
            RangeRequest original = requireNonNull(received.message());
            if (CallChecks.needsLeader(metadata)) {
                leader.watch(this);
            }
            try {
                TxnChecks.check(original);
                RangeQuery checked = RangeQuery.fromRequest(original);
                if (!checked.hasDefaultOrder()) {
                    throw EtcdError.RANGE_STREAM_SORTED.exception();
                }
                if (checked.isFiltered()) {
                    throw EtcdError.RANGE_STREAM_FILTERED.exception();
                }
                query = checked;
                Runnable start = () -> {
                    try {
                        if (ReadCalls.needsLatest(original)) {
                            gate.requireLatest();
                        }
                        check(original);
                    } catch (RuntimeException refusal) {
                        end(GrpcErrors.statusOf(refusal));
                        return;
                    }
                    awaitMemory(2L * chunkBytes + maxValueBytes); // a chunk in the transport, and one being read
                };
                if (original.getSerializable()) {
                    start.run();
                } else {
                    gate.linearizable(start, cause -> end(GrpcErrors.statusOf(cause)));
                }
            } catch (RuntimeException failure) {
                end(GrpcErrors.statusOf(failure));
            }
        }

        /**
         * Called when there has been no leader for too long. Closing may have to wait for a chunk
         * that is being sent.
         */
        @Override
        public void run() {
            try {
                readers.execute(() -> end(EtcdError.NO_LEADER.status()));
            } catch (RejectedExecutionException full) {
                // This is called again as long as there is no leader.
            }
        }

        /**
         * Authorizes the caller for the whole stream. If permissions change meanwhile, it is authorized again at the end.
         */
        private void check(RangeRequest rangeRequest) {
            AuthState auth = access.state();
            if (auth.enabled()) {
                Credentials credentials = Credentials.of(call, metadata);
                BiFunction<AuthState, Caller, @Nullable EtcdError> refusal =
                        (state, user) -> new CommandAccess(state, user, lease -> List.of()).refusal(rangeRequest);
                Caller caller = access.callerOf(credentials, auth);
                Access.require(refusal.apply(auth, caller));
                finalCheck = () -> access.requireStillAllowed(caller, credentials, refusal);
            }
        }

        /** Reserves memory for the rest of the stream. */
        private void awaitMemory(long bytes) {
            CompletableFuture<Void> next = budget.reserve(bytes);
            synchronized (this) {
                turn = next;
            }
            // Memory is released under the locks of other streams, so a waiter resumes on the pool.
            Executor executor = next.isDone() ? Runnable::run : readers;
            var _ = next.thenRunAsync(() -> granted(bytes), executor).exceptionally(failure -> {
                if (!next.isCancelled()) { // the pool's queue is full
                    budget.give(bytes);
                    end(Refusal.READ_QUEUE.refuse().status());
                }
                return null;
            });
        }

        private void granted(long bytes) {
            synchronized (this) {
                held = bytes;
                started = true;
                if (finished) {
                    releaseMemory();
                }
            }
            resumeSending();
        }

        @Override
        public void onReady() {
            resumeSending();
        }

        @Override
        public void onComplete() {
            leader.forget(this);
            synchronized (this) {
                releaseMemory();
            }
        }

        @Override
        public void onCancel() {
            leader.forget(this);
            synchronized (this) {
                releaseMemory();
                if (!finished) {
                    finished = true;
                    counters.handled(Status.Code.CANCELLED.value(), start);
                }
            }
            if (record != null) {
                record.end(Status.Code.CANCELLED);
            }
        }

        /**
         * Reads the next chunk if no read is running and the transport is ready.
         */
        private void resumeSending() {
            synchronized (this) {
                if (!started || stepping || finished || !call.isReady()) {
                    return;
                }
                stepping = true;
            }
            try {
                readers.execute(this::step);
            } catch (RejectedExecutionException full) {
                end(Refusal.READ_QUEUE.refuse().status());
            }
        }

        private void step() {
            try {
                RangeQuery original = query;
                if (original != null) {
                    RangeChunks chunks = parts;
                    send(chunks == null ? begin(original) : chunks);
                }
            } catch (RuntimeException failure) {
                end(GrpcErrors.statusOf(failure));
                return;
            }
            synchronized (this) {
                stepping = false;
            }
            resumeSending();
        }

        private RangeChunks begin(RangeQuery rangeRequest) {
            headerRevision = store.currentRevision();
            RangeQuery pinned = rangeRequest.revision() > 0 ? rangeRequest : rangeRequest.atRevision(headerRevision);
            RangeChunks chunks = new RangeChunks(store, pinned, chunkBytes);
            parts = chunks;
            return chunks;
        }

        private void send(RangeChunks range) {
            ResponseBody kvs = range.read();
            if (!tryReserve(kvs.size())) {
                parts = null; // as with Range, a waiting call holds no data, and reads again
                return;
            }
            if (!range.isComplete()) {
                message(NO_HEADER, kvs);
                return;
            }
            ResponseBody body = new BodyBuilder()
                    .body(kvs)
                    .bool(MORE, range.hasMore())
                    .varint(COUNT, range.count())
                    .build();
            message(headers.field(headerRevision), body);
            finalCheck.run();
            end(Status.OK);
        }

        /** Returns false if the stream must wait for more memory. Only a first chunk can, which is large if it is sorted. */
        private boolean tryReserve(long bytes) {
            synchronized (this) {
                // A range may have grown a little while its read waited.
                if (sent > 0 || bytes <= held + held / 8) {
                    return true;
                }
                releaseMemory();
                started = false;
            }
            awaitMemory(bytes);
            synchronized (this) {
                return started;
            }
        }

        private void message(byte[] header, ResponseBody rest) {
            synchronized (this) {
                if (!finished && !call.isCancelled()) {
                    EncodedResponse part = new EncodedResponse(
                            NO_HEADER,
                            new BodyBuilder().message(1, header, rest).build());
                    take(part.size());
                    if (!headersSent) {
                        headersSent = true;
                        call.sendHeaders(new Metadata());
                    }
                    counters.sent(part.size());
                    if (!GrpcErrors.send(call, part)) {
                        ended(Status.Code.CANCELLED);
                    }
                }
            }
        }

        /**
         * Raises the reservation if the latest chunk and the bytes that may still be queued exceed it.
         */
        private void take(long bytes) {
            long queued = Math.min(sent, chunkBytes) + bytes;
            sent += bytes;
            if (queued > held) {
                budget.charge(queued);
                releaseMemory();
                held = queued;
            }
        }

        private void releaseMemory() {
            if (turn != null) {
                turn.cancel(false);
            }
            if (held > 0) {
                budget.give(held);
                held = 0;
            }
        }

        private void end(Status status) {
            synchronized (this) {
                if (!finished && !call.isCancelled()) {
                    ended(status.getCode());
                    call.close(status, new Metadata());
                }
            }
        }

        private void ended(Status.Code result) {
            finished = true;
            counters.handled(result.value(), start);
            if (record != null) {
                record.revision(headerRevision).end(result);
            }
        }
    }
}
