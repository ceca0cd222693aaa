package io.metastore.server.internal.services.grpc.kv;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.internal.base.metrics.RequestMetrics;
import io.metastore.server.internal.base.scheduler.ReadLane;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.kv.UnaryCalls.Answer;
import io.metastore.server.internal.services.grpc.wire.EncodedResponse;
import io.metastore.server.internal.services.grpc.wire.ResponseHeaders;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.internal.Refusal;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.mvcc.RangeResult;
import io.metastore.storage.mvcc.ReadLimit;
import io.metastore.storage.state.CommandAccess;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.ReadOnlyTxn;
import io.metastore.storage.state.TxnKind;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves KV reads. Linearizable reads first pass the read gate. A read runs on the event loop if
 * its data is in memory, otherwise in a {@link ReadLane}. One object per call holds its state and
 * timing.
 */
public final class ReadCalls {
    private static final ByteString LOWEST_KEY = ByteString.copyFrom(new byte[1]);

    private final MvccStore store;
    private final ReadGate gate;
    private final ReadLane readers;
    private final ResponseHeaders headers;
    private final Access access;
    private final RequestMetrics metrics;

    /**
     * @param readers runs reads that may touch the disk
     */
    public ReadCalls(
            MvccStore store,
            ReadGate gate,
            ReadLane readers,
            ResponseHeaders headers,
            Access access,
            RequestMetrics metrics) {
        this.store = store;
        this.gate = gate;
        this.readers = readers;
        this.headers = headers;
        this.access = access;
        this.metrics = metrics;
    }

    /**
     * Serves a validated range request.
     */
    void range(RangeRequest request, Answer answer) {
        Read read = new RangeCall(RangeQuery.fromRequest(request), answer);
        read.needsLatest = needsLatest(request);
        start(request.getSerializable(), read);
    }

    /** A standby counts the lowest key to learn its source's revision, also after it has fenced the source. */
    static boolean needsLatest(RangeRequest request) {
        return !request.getSerializable()
                && request.getRevision() <= 0
                && !(request.getCountOnly()
                        && request.getRangeEnd().isEmpty()
                        && request.getKey().equals(LOWEST_KEY));
    }

    /**
     * Serves a validated read-only transaction.
     */
    void txn(TxnRequest request, Answer answer) {
        boolean serializable = TxnKind.isSerializable(request);
        Read read = new TxnCall(request, answer);
        read.needsLatest = !serializable;
        start(serializable, read);
    }

    private void start(boolean serializable, Read read) {
        if (serializable || gate.isOpen()) {
            read.run();
        } else {
            read.waits = true;
            gate.linearizable(read, read);
        }
    }

    /** Reads need no permission on the keys of a lease, so none are looked up. */
    private static CommandAccess accessOf(AuthState auth, Caller caller) {
        return new CommandAccess(auth, caller, lease -> List.of());
    }

    /**
     * One call. Runs after the read gate opens, or receives the gate's failure.
     */
    private abstract class Read implements Runnable, Consumer<Throwable>, ReadLane.Read {
        final Answer answer;
        /**
         * Whether the read had to wait at the gate.
         */
        boolean waits;

        boolean needsLatest;

        private boolean finished;
        private ReadLane lane = readers;
        private long queuedNanos;
        private long sliceNanos;

        /** Null if auth is disabled. */
        private @Nullable Caller caller;

        Read(Answer answer) {
            this.answer = answer;
        }

        /** Returns null if the read could block or take long. */
        abstract @Nullable EncodedResponse readIfHot(boolean authenticated);

        abstract EncodedResponse read(ReadLimit limit, LongConsumer betweenSlices);

        abstract @Nullable EtcdError refusal(CommandAccess permit);

        abstract void took(boolean success);

        @Override
        public void run() {
            try {
                if (needsLatest) {
                    gate.requireLatest();
                }
                AuthState auth = access.state();
                caller = null;
                if (auth.enabled()) {
                    caller = answer.caller(access, auth);
                    Access.require(refusal(accessOf(auth, caller)));
                }
                EncodedResponse hot = readIfHot(caller != null);
                if (hot != null) {
                    reply(hot);
                } else {
                    queuedNanos = System.nanoTime();
                    lane.submit(answer.client(), this);
                }
            } catch (RuntimeException failure) {
                accept(failure);
            }
        }

        @Override
        public void runIn(ReadLane current, LongConsumer pause) {
            if (answer.call().isCancelled()) {
                end(false);
                return;
            }
            lane = current;
            try {
                reply(timedRead(pause));
            } catch (ReadLimit.Exceeded costly) {
                throw costly;
            } catch (RuntimeException failure) {
                accept(failure);
            }
        }

        private EncodedResponse timedRead(LongConsumer pause) {
            startSlice();
            try {
                return read(lane.limit(), heldBytes -> {
                    endSlice();
                    pause.accept(heldBytes);
                    startSlice();
                    if (answer.call().isCancelled()) {
                        throw Status.CANCELLED.asRuntimeException();
                    }
                });
            } finally {
                endSlice();
            }
        }

        private void startSlice() {
            sliceNanos = System.nanoTime();
            answer.timer().queued(sliceNanos - queuedNanos);
        }

        private void endSlice() {
            queuedNanos = System.nanoTime();
            answer.timer().read(queuedNanos - sliceNanos);
        }

        @Override
        public void rejected(RejectedExecutionException cause) {
            accept(cause);
        }

        @Override
        public void accept(Throwable failure) {
            end(false);
            boolean isFull = failure instanceof RejectedExecutionException;
            answer.fail(isFull ? Refusal.READ_QUEUE.refuse().exception() : failure);
        }

        private void reply(EncodedResponse reply) {
            if (caller == null && access.state().enabled()) {
                run(); // auth was enabled while the read waited
                return;
            }
            if (caller != null) {
                access.requireStillAllowed(
                        caller, answer.credentials(), (now, current) -> refusal(accessOf(now, current)));
            }
            CompletableFuture<Void> turn = answer.reserve(reply.size());
            if (turn != null) {
                // A waiting call holds no data. Reading again later is still linearizable.
                long since = System.nanoTime();
                Runnable again = () -> {
                    answer.timer().queued(System.nanoTime() - since);
                    run();
                };
                var _ = turn.thenRunAsync(again, task -> readers.threads().execute(answer.client(), task))
                        .exceptionally(failure -> {
                            accept(Objects.requireNonNullElse(failure.getCause(), failure));
                            return null;
                        });
                return;
            }
            end(true);
            answer.reply(reply);
        }

        private void end(boolean success) {
            if (!finished) {
                finished = true;
                took(success);
            }
        }
    }

    private final class RangeCall extends Read {
        private final RangeQuery query;
        private final long startNanos = answer.receivedNanos();
        private boolean isReading;
        private long readNanos;

        RangeCall(RangeQuery query, Answer answer) {
            super(answer);
            this.query = query;
        }

        @Override
        @Nullable
        EtcdError refusal(CommandAccess permit) {
            return permit.refusalToRead(query.range());
        }

        @Override
        @Nullable
        EncodedResponse readIfHot(boolean authenticated) {
            // A read that neither waited nor authenticated can reuse its start time.
            readNanos = waits || authenticated ? System.nanoTime() : startNanos;
            isReading = true;
            RangeResult hot = store.rangeIfHot(query);
            return hot == null ? null : encode(hot);
        }

        @Override
        EncodedResponse read(ReadLimit limit, LongConsumer betweenSlices) {
            return encode(limit.range(store, query, betweenSlices));
        }

        private EncodedResponse encode(RangeResult result) {
            return EncodedResponse.at(result.revision(), headers, result.body());
        }

        @Override
        void took(boolean success) {
            long now = System.nanoTime();
            metrics.ranged(success, now - startNanos, isReading ? now - readNanos : -1);
        }
    }

    /**
     * Timed from when the read gate opens, as in etcd (v3_server.go, Txn).
     */
    private final class TxnCall extends Read {
        private final TxnRequest request;
        private boolean isReading;
        private long readNanos;

        TxnCall(TxnRequest request, Answer answer) {
            super(answer);
            this.request = request;
        }

        @Override
        @Nullable
        EtcdError refusal(CommandAccess permit) {
            return permit.refusal(request);
        }

        @Override
        public void run() {
            isReading = true;
            readNanos = System.nanoTime();
            super.run();
        }

        @Override
        @Nullable
        EncodedResponse readIfHot(boolean authenticated) {
            return null;
        }

        @Override
        EncodedResponse read(ReadLimit limit, LongConsumer betweenSlices) {
            Outcome.Applied outcome = ReadOnlyTxn.evaluate(request, store, limit, betweenSlices);
            return EncodedResponse.at(outcome.revision(), headers, outcome.body());
        }

        @Override
        void took(boolean success) {
            if (isReading) {
                metrics.readTxn(success, System.nanoTime() - readNanos);
            }
        }
    }
}
