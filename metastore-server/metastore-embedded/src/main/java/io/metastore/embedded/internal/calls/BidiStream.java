package io.metastore.embedded.internal.calls;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.CallException.Stage;
import io.metastore.internal.remote.CallLimiter;
import io.metastore.internal.remote.Headers;
import io.metastore.internal.remote.Invoker;
import io.metastore.internal.remote.Route;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** One streaming call, from its login until it fails or is canceled. Confined to a serial executor, which runs the callbacks. */
public abstract class BidiStream<Q, R> {
    /** The responses that can wait for the executor. */
    private static final int PREFETCH = 8;

    private final Invoker invoker;
    private final Executor serial;
    private final CompletableFuture<String> token;
    private final List<Q> unsent = new ArrayList<>();
    private volatile @Nullable Route route;
    private @Nullable ManagedChannel ownChannel;
    private @Nullable ClientCall<Q, R> call;
    private @Nullable CallLimiter reservedIn;
    private @Nullable String history;
    private boolean closed;

    public BidiStream(Invoker invoker, Executor serial) {
        this.invoker = invoker;
        this.serial = serial;
        this.token = invoker.token();
    }

    protected abstract void onResponse(R response);

    /** Called at most once, and not after {@link #cancel}. */
    protected abstract void onFailure(CallException failure);

    /** Uses the shared connection, or one of its own if many logins have used up the streams of that. */
    public final void open(MethodDescriptor<Q, R> method) {
        open(method, null);
    }

    /** Uses the given connection, if any. The caller closes it. */
    public final void open(MethodDescriptor<Q, R> method, @Nullable SpareConnection connection) {
        token.whenComplete((value, loginFailure) -> ifOpen(() -> start(method, connection)));
    }

    private void start(MethodDescriptor<Q, R> method, @Nullable SpareConnection given) {
        Metadata headers = Headers.of(token.join(), true);
        Route used = given == null ? invoker.router().route() : given.route();
        route = used;
        Channel channel = given == null ? reserveChannel(used) : given.channel();
        ClientCall<Q, R> started = channel.newCall(method, CallOptions.DEFAULT);
        call = started;
        started.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onHeaders(Metadata received) {
                        ifOpen(() -> history = received.get(Headers.HISTORY));
                    }

                    @Override
                    public void onMessage(R response) {
                        ifOpen(() -> {
                            started.request(1);
                            onResponse(response);
                        });
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        ifOpen(() -> {
                            used.onFailure();
                            // A proxy that shuts down can complete the stream normally.
                            fail(new CallException(status.isOk() ? Status.UNAVAILABLE : status, Stage.SENT));
                        });
                    }
                },
                headers);
        started.request(PREFETCH);
        unsent.forEach(started::sendMessage);
        unsent.clear();
    }

    private Channel reserveChannel(Route used) {
        CallLimiter limiter = invoker.router().limiter();
        if (limiter == null || limiter.tryAcquireStream()) {
            reservedIn = limiter;
        } else {
            ownChannel = used.openSpareChannel();
        }
        return ownChannel == null ? used.channel() : ownChannel;
    }

    public final void ifOpen(Runnable task) {
        serial.execute(() -> {
            try {
                if (!closed) {
                    task.run();
                }
            } catch (RuntimeException failure) {
                fail(CallException.from(failure));
            }
        });
    }

    public final void send(Q request) {
        if (call == null) {
            unsent.add(request);
        } else if (!closed) {
            call.sendMessage(request);
        }
    }

    /** Whether the router has moved to another member since this stream started. */
    public final boolean isOnOldRoute() {
        try {
            return route != null
                    && !route.channel().equals(invoker.router().route().channel());
        } catch (CallException noOtherMember) {
            return false;
        }
    }

    /** Thread-safe. */
    protected final boolean isCongested() {
        Route used = route;
        return used != null && used.isCongested();
    }

    /** Discards the token if a new stream with a new login can cure the failure, and returns whether it can. */
    protected final boolean discardTokenIfStale(CallException failure) {
        return invoker.discardIfStale(token, failure);
    }

    @SuppressWarnings("ReferenceEquality")
    public final boolean hasCurrentToken() {
        return token == invoker.token();
    }

    /** The ID of the cluster's history; null if the server sends none, as etcd and its proxy do. */
    public final @Nullable String history() {
        return history;
    }

    public final boolean isClosed() {
        return closed;
    }

    public final void fail(CallException failure) {
        if (!closed) {
            cancel();
            onFailure(failure);
        }
    }

    public final void cancel() {
        closed = true;
        if (reservedIn != null) {
            reservedIn.releaseStream();
            reservedIn = null;
        }
        if (call != null) {
            call.cancel("stream closed", null);
        }
        if (ownChannel != null) {
            ownChannel.shutdownNow();
        }
    }
}
