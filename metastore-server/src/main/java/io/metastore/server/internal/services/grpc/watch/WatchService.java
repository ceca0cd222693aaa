package io.metastore.server.internal.services.grpc.watch;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.net.transport.CallOrigin;
import io.metastore.server.internal.replication.LoopContext;
import io.metastore.server.internal.services.grpc.interceptor.Auditor;
import io.metastore.server.internal.services.grpc.interceptor.CallChecks;
import io.metastore.server.internal.services.grpc.interceptor.LeaderMonitor;
import io.metastore.server.internal.services.grpc.wire.EncodedResponse;
import io.metastore.server.internal.services.grpc.wire.Request;
import io.metastore.server.internal.services.grpc.wire.ResponseHeaders;
import io.metastore.storage.watch.WatchHub;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** etcdserverpb.Watch: one {@link WatchStream} per call, on the event loop of its connection. */
public final class WatchService implements AutoCloseable {
    /** A browser cannot send progress requests, because it completes a request before it reads the response. */
    private static final Duration CONSOLE_PROGRESS_INTERVAL = Duration.ofMillis(500);

    /**
     * Responses are encoded by hand: the header, then the body from the store, whose event bytes all recipients share.
     */
    static final MethodDescriptor<Request<WatchRequest>, EncodedResponse> WATCH = WatchGrpc.getWatchMethod().toBuilder(
                    Request.marshaller(MethodType.BIDI_STREAMING, WatchRequest.getDefaultInstance()),
                    EncodedResponse.MARSHALLER)
            .build();

    private final Parts parts;
    private final CallChecks checks;
    private final @Nullable ProxyLoopWarning loopWarning;
    private final Set<WatchStream> streams = ConcurrentHashMap.newKeySet();
    private volatile boolean fenced;

    /**
     * The service's dependencies.
     * @param historyId the ID of the cluster's history, or 0 if it has none yet
     * @param shared the executor for calls without an event loop; must run tasks serially
     * @param progressInterval the interval of progress notifications for idle watches that
     * requested them
     * @param maxMessageBytes the maximum request size, and the fragment size for watches that
     * enable fragmentation
     * @param audit null if auditing is disabled
     */
    public record Parts(
            WatchHub hub,
            ResponseHeaders headers,
            LongSupplier historyId,
            WatchAccess access,
            LeaderMonitor leader,
            BooleanSupplier learner,
            LoopContext shared,
            ScheduledExecutorService timer,
            Duration progressInterval,
            int maxMessageBytes,
            MemoryAccount memory,
            @Nullable Auditor audit) {}

    public WatchService(Parts parts) {
        this.parts = parts;
        this.loopWarning = parts.access().rechecks() ? new ProxyLoopWarning(System::nanoTime) : null;
        this.checks = new CallChecks(parts.learner(), parts.leader(), parts.maxMessageBytes());
    }

    public ServerServiceDefinition definition() {
        ServiceDescriptor service = ServiceDescriptor.newBuilder(WatchGrpc.SERVICE_NAME)
                .setSchemaDescriptor(WatchGrpc.getServiceDescriptor().getSchemaDescriptor())
                .addMethod(WATCH)
                .build();
        return ServerServiceDefinition.builder(service)
                .addMethod(WATCH, this::watch)
                .build();
    }

    private ServerCall.Listener<Request<WatchRequest>> watch(
            ServerCall<Request<WatchRequest>, EncodedResponse> call, Metadata metadata) {
        Auditor auditor = parts.audit();
        WatchAudit audit = auditor == null ? null : new WatchAudit(auditor, call, metadata);
        Status refusal = checks.checkCall(WATCH, metadata, null);
        if (refusal != null) {
            return refuse(call, refusal, audit);
        }
        LoopContext loop = LoopContext.current();
        WatchStream stream = new WatchStream(
                parts,
                checks,
                call,
                loop == null ? parts.shared() : loop,
                new WatchMemory(parts.memory(), call, metadata),
                parts.access().guard(call, metadata),
                audit,
                GoClientReplies.of(metadata, loopWarning),
                () -> fenced,
                streams::remove);
        streams.add(stream);
        boolean isConsole = CallOrigin.of(call.getAttributes(), metadata).via().equals(CallOrigin.CONSOLE);
        stream.open(CallChecks.needsLeader(metadata), isConsole ? CONSOLE_PROGRESS_INTERVAL : parts.progressInterval());
        return stream;
    }

    private static ServerCall.Listener<Request<WatchRequest>> refuse(
            ServerCall<Request<WatchRequest>, EncodedResponse> call, Status reason, @Nullable WatchAudit audit) {
        if (audit != null) {
            audit.closed(reason.getCode());
        }
        call.close(reason, new Metadata());
        return new ServerCall.Listener<>() {};
    }

    /** Ends and refuses watches while a promoted standby has the events that they wait for. Call it from one thread. */
    public void setFenced(boolean now) {
        boolean before = fenced;
        fenced = now;
        if (now && !before) {
            streams.forEach(stream -> stream.end(EtcdError.FENCED.status()));
        }
    }

    /**
     * Cancels the watches that a permission change no longer allows. Thread-safe.
     */
    public void recheck() {
        streams.forEach(WatchStream::recheck);
    }

    /**
     * Notifies the watches that request progress, so that they resume from the current revision after a shutdown. Completes
     * when all streams have written their notifications. Thread-safe.
     */
    public CompletableFuture<Void> sendFinalProgress() {
        return CompletableFuture.allOf(
                streams.stream().map(WatchStream::sendFinalProgress).toArray(CompletableFuture<?>[]::new));
    }

    /**
     * Closes all streams as on server shutdown, so that clients resume on another member.
     */
    @Override
    public void close() {
        streams.forEach(stream -> stream.end(EtcdError.STOPPED.status()));
    }
}
