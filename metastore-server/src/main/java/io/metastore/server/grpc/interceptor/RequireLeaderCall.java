package io.metastore.server.grpc.interceptor;

import io.grpc.ForwardingServerCall;
import io.grpc.ForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.grpc.SynchronizationContext;
import io.metastore.api.EtcdError;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A stream whose client asked for a leader: it ends when this member has known none for too long, whatever the service
 * waits for, so that the client goes on elsewhere (etcd: v3rpc/interceptor.go). The service sees a cancelled call.
 *
 * <p>The service sends on threads of its own and the end comes on the monitor's, so both go through {@code turn}.
 */
final class RequireLeaderCall<Q, R> extends ForwardingServerCall.SimpleForwardingServerCall<Q, R> implements Runnable {
    private static final Logger LOG = LoggerFactory.getLogger(RequireLeaderCall.class);

    private final SynchronizationContext turn =
            new SynchronizationContext((thread, failure) -> LOG.error("a stream with a leader failed", failure));

    // Written in turn.
    private boolean closed;
    private volatile boolean leaderLost;

    private RequireLeaderCall(ServerCall<Q, R> call) {
        super(call);
    }

    static <Q, R> ServerCall.Listener<Q> start(
            LeaderMonitor leader, ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        RequireLeaderCall<Q, R> stream = new RequireLeaderCall<>(call);
        ServerCall.Listener<Q> service = next.startCall(stream, headers);
        leader.watch(stream);
        return new ForwardingServerCallListener.SimpleForwardingServerCallListener<>(service) {
            @Override
            public void onComplete() {
                leader.forget(stream);
                if (stream.leaderLost) {
                    super.onCancel();
                } else {
                    super.onComplete();
                }
            }

            @Override
            public void onCancel() {
                leader.forget(stream);
                super.onCancel();
            }
        };
    }

    /** The leader has been away for too long. */
    @Override
    public void run() {
        turn.execute(() -> end(EtcdError.NO_LEADER.status(), new Metadata(), true));
    }

    @Override
    public void sendHeaders(Metadata headers) {
        turn.execute(() -> {
            if (!closed) {
                super.sendHeaders(headers);
            }
        });
    }

    /**
     * {@code SnapshotStream} changes the bytes of a message once this returns. Where another thread has its turn just then, the
     * message may be sent after that; but all that others do in their turn is to end the call, so its client is told that it failed.
     */
    @Override
    public void sendMessage(R message) {
        turn.execute(() -> {
            if (!closed) {
                super.sendMessage(message);
            }
        });
    }

    @Override
    public void close(Status status, Metadata trailers) {
        turn.execute(() -> end(status, trailers, false));
    }

    private void end(Status status, Metadata trailers, boolean withoutLeader) {
        if (!closed) {
            closed = true;
            leaderLost = withoutLeader;
            super.close(status, trailers);
        }
    }
}
