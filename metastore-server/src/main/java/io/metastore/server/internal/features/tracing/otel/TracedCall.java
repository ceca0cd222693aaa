package io.metastore.server.internal.features.tracing.otel;

import io.grpc.Deadline;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.server.internal.base.metrics.slowlog.CallTimes;
import io.metastore.server.internal.services.grpc.wire.Request;
import io.netty.util.NetUtil;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.api.trace.StatusCode;
import io.opentelemetry.api.trace.Tracer;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** A sampled call and its server span, with the attributes and status that otelgrpc gives to etcd's. */
final class TracedCall<Q, R> extends SimpleForwardingServerCall<Q, R> {
    private static final Set<Status.Code> SERVER_FAULTS = EnumSet.of(
            Status.Code.UNKNOWN,
            Status.Code.DEADLINE_EXCEEDED,
            Status.Code.UNIMPLEMENTED,
            Status.Code.INTERNAL,
            Status.Code.UNAVAILABLE,
            Status.Code.DATA_LOSS);
    /** Any other error message may quote the request. */
    private static final Set<String> FIXED_MESSAGES =
            Arrays.stream(EtcdError.values()).map(EtcdError::text).collect(Collectors.toUnmodifiableSet());

    private final Span span;
    private final OperationSpans operations;
    private final @Nullable Deadline deadline;
    private final AtomicBoolean ended = new AtomicBoolean();
    private volatile @Nullable CallTimes timer;

    TracedCall(ServerCall<Q, R> call, Tracer tracer, Span span, @Nullable Deadline deadline) {
        super(call);
        this.span = span;
        this.deadline = deadline;
        this.operations =
                new OperationSpans(tracer, span, call.getMethodDescriptor().getType());
        span.setAttribute("rpc.system.name", "grpc");
        span.setAttribute("rpc.method", call.getMethodDescriptor().getFullMethodName());
        if (call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR) instanceof InetSocketAddress local) {
            span.setAttribute("server.address", NetUtil.toAddressString(local.getAddress()));
            span.setAttribute("server.port", local.getPort());
        }
    }

    /** Other calls also wait for locks, password hashes or maintenance, which the timer would report as replication. */
    void timerStarted(CallTimes started) {
        MethodDescriptor<Q, R> method = getMethodDescriptor();
        String name = method.getFullMethodName();
        if (method.getType() == MethodDescriptor.MethodType.UNARY
                && (name.startsWith("etcdserverpb.KV/") || name.startsWith("etcdserverpb.Lease/"))) {
            started.measureCollectionsExactly();
            timer = started;
        }
    }

    ServerCall.Listener<Q> observe(ServerCall.Listener<Q> service) {
        return new SimpleForwardingServerCallListener<>(service) {
            @Override
            public void onMessage(Q message) {
                Contained.run(
                        () -> operations.received(message instanceof Request<?> request ? request.message() : message));
                super.onMessage(message);
            }

            @Override
            public void onCancel() {
                end(deadline != null && deadline.isExpired() ? Status.DEADLINE_EXCEEDED : Status.CANCELLED);
                super.onCancel();
            }

            // gRPC closes a call past this wrapper if its handler throws.
            @Override
            public void onComplete() {
                end(Status.UNKNOWN);
                super.onComplete();
            }
        };
    }

    @Override
    public void sendMessage(R message) {
        Contained.run(() -> operations.sent(message));
        super.sendMessage(message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
        // Only here is the timer complete. When a call is cancelled, another thread may still be using it.
        CallTimes times = timer;
        if (times != null && !ended.get()) {
            times.split(System.nanoTime())
                    .forEach((part, nanos) ->
                            span.setAttribute("metastore." + part + "_us", TimeUnit.NANOSECONDS.toMicros(nanos)));
        }
        end(status);
        super.close(status, trailers);
    }

    /** Ends the spans with the first status that it is given. */
    void end(Status status) {
        if (ended.getAndSet(true)) {
            return;
        }
        Contained.run(operations::endAll);
        span.setAttribute("rpc.response.status_code", status.getCode().name());
        if (SERVER_FAULTS.contains(status.getCode())) {
            String message = status.getDescription();
            span.setStatus(StatusCode.ERROR, message != null && FIXED_MESSAGES.contains(message) ? message : "");
        }
        Contained.run(span::end);
    }
}
