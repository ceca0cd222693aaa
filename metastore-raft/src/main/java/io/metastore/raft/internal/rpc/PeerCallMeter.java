package io.metastore.raft.internal.rpc;

import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotResponse;
import io.metastore.raft.RaftObserver;
import io.metastore.raft.internal.workaround.JraftInternals;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Observes outgoing RPCs and reports snapshot transfers and late heartbeats. Thread-safe.
 *
 * <p>jraft sends a heartbeat one interval after the previous response. A delay of another interval can only be the
 * leader's fault. After a missing response the follower may be the cause, so nothing is reported.
 */
public final class PeerCallMeter {
    private final RaftObserver observer;
    private final long intervalNanos;
    private final LongSupplier nanoTime;
    private final Map<Long, HeartbeatTiming> heartbeatTimings = new ConcurrentHashMap<>();

    public PeerCallMeter(RaftObserver observer, long heartbeatNanos, LongSupplier nanoTime) {
        this.observer = observer;
        this.intervalNanos = heartbeatNanos;
        this.nanoTime = nanoTime;
    }

    /** Records the start of an RPC and returns the callback for its completion. */
    InvokeCallback calling(long member, Object request, InvokeCallback callback) {
        if (request instanceof AppendEntriesRequest append) {
            return JraftInternals.isHeartbeat(append) ? heartbeat(member, append.getTerm(), callback) : callback;
        }
        return request instanceof InstallSnapshotRequest ? snapshot(member, callback) : callback;
    }

    private InvokeCallback heartbeat(long member, long term, InvokeCallback callback) {
        HeartbeatTiming timing = heartbeatTimings.computeIfAbsent(member, id -> new HeartbeatTiming());
        if (timing.sending(term, nanoTime.getAsLong(), intervalNanos)) {
            observer.heartbeatLate(member);
        }
        return new MeteredCallback(callback) {
            @Override
            void ended(@Nullable Object result, @Nullable Throwable failure) {
                if (failure == null) {
                    timing.answered(term, nanoTime.getAsLong());
                }
            }
        };
    }

    private InvokeCallback snapshot(long member, InvokeCallback callback) {
        long start = nanoTime.getAsLong();
        observer.snapshotSending(member);
        return new MeteredCallback(callback) {
            @Override
            void ended(@Nullable Object result, @Nullable Throwable failure) {
                boolean success = result instanceof InstallSnapshotResponse response && response.getSuccess();
                observer.snapshotSent(member, success, nanoTime.getAsLong() - start);
            }
        };
    }

    /** The heartbeat timing of one follower. Guarded by its own monitor. */
    private static final class HeartbeatTiming {
        private long term;
        private boolean responded;
        private long responseNanos;

        synchronized boolean sending(long requestTerm, long now, long intervalNanos) {
            boolean late = responded && term == requestTerm && now - responseNanos > 2 * intervalNanos;
            term = requestTerm;
            responded = false;
            return late;
        }

        synchronized void answered(long requestTerm, long now) {
            if (term == requestTerm) {
                responded = true;
                responseNanos = now;
            }
        }
    }

    /** Observes the result before jraft receives it. */
    private abstract static class MeteredCallback implements InvokeCallback {
        private final InvokeCallback callback;

        MeteredCallback(InvokeCallback callback) {
            this.callback = callback;
        }

        abstract void ended(@Nullable Object result, @Nullable Throwable failure);

        @Override
        public void complete(@Nullable Object result, @Nullable Throwable failure) {
            ended(result, failure);
            callback.complete(result, failure);
        }

        @Override
        public Executor executor() {
            return callback.executor();
        }
    }
}
