package io.metastore.server.grpc.watch;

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
import io.metastore.server.grpc.interceptor.Auditor;
import io.metastore.server.grpc.interceptor.CallChecks;
import io.metastore.server.grpc.interceptor.LeaderMonitor;
import io.metastore.server.grpc.wire.EncodedResponse;
import io.metastore.server.grpc.wire.Request;
import io.metastore.server.grpc.wire.ResponseHeaders;
import io.metastore.server.replication.LoopContext;
import io.metastore.storage.watch.WatchHub;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** etcdserverpb.Watch: one {@link WatchStream} per call, on the event loop of its connection. */
public final class WatchService implements AutoCloseable {
    /** Written by hand: header, then what the hub made, with the events' bytes shared by all who get them. */
    static final MethodDescriptor<Request<WatchRequest>, EncodedResponse> WATCH = WatchGrpc.getWatchMethod().toBuilder(
                    Request.marshaller(MethodType.BIDI_STREAMING, WatchRequest.getDefaultInstance()),
                    EncodedResponse.MARSHALLER)
            .build();

    private final Parts parts;
    private final CallChecks checks;
    private final Set<WatchStream> streams = ConcurrentHashMap.newKeySet();

    /**
     * What the service is made of.
     *
     * @param shared the lane of calls that have no event loop; must run its tasks one after another
     * @param progressInterval how often quiet watches that asked for it are told the revision
     * @param maxMessageBytes largest request; also where responses are split for watches that asked for it
     * @param audit null if there is none
     */
    public record Parts(
            WatchHub hub,
            ResponseHeaders headers,
            WatchAccess access,
            LeaderMonitor leader,
            BooleanSupplier learner,
            LoopContext shared,
            ScheduledExecutorService timer,
            Duration progressInterval,
            int maxMessageBytes,
            @Nullable Auditor audit) {}

    public WatchService(Parts parts) {
        this.parts = parts;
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
                parts.access().guard(call, metadata),
                audit,
                streams::remove);
        streams.add(stream);
        stream.open(CallChecks.needsLeader(metadata));
        return stream;
    }

    private static ServerCall.Listener<Request<WatchRequest>> refuse(
            ServerCall<Request<WatchRequest>, EncodedResponse> call, Status why, @Nullable WatchAudit audit) {
        call.close(why, new Metadata());
        if (audit != null) {
            audit.closed(why.getCode());
        }
        return new ServerCall.Listener<>() {};
    }

    /** Any thread: permissions have changed, so watches that they no longer allow end. */
    public void recheck() {
        streams.forEach(WatchStream::recheck);
    }

    /** Ends all streams as a server does that goes away: clients resume elsewhere. */
    @Override
    public void close() {
        streams.forEach(stream -> stream.end(EtcdError.STOPPED.status()));
    }
}
