package io.metastore.server.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.NettyServerBuilder;
import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.api.peer.PeerAnswer;
import io.metastore.api.peer.PeerCall;
import io.metastore.api.peer.PeerGrpc;
import io.metastore.raft.PeerTransport;
import io.metastore.server.config.Listener;
import io.metastore.server.tls.ServerTls;
import io.metastore.server.transport.ConnectionLimit;
import io.metastore.server.transport.FileDescriptorQuota;
import io.metastore.server.transport.GrpcNegotiation;
import io.metastore.server.transport.ProtocolDetector;
import io.metastore.server.transport.RejectedConnections;
import io.netty.channel.ChannelOption;
import io.netty.channel.ServerChannel;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The peer port: receives requests on the inbound loop and dispatches them.
 *
 * <p>Rejects a stream before its first request if the cluster or member ID is wrong, or the caller is removed and no
 * longer needed. A stream whose pending requests exceed a byte limit is closed; the peer reconnects.
 */
final class PeerListener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerListener.class);

    /** The error sent to removed members (etcd: rafthttp, errMemberRemoved). */
    static final String REMOVED = "the member has been permanently removed from the cluster";

    static final String CLUSTER_MISMATCH = "cluster ID mismatch";

    private static final int MAX_REFUSED_CALLERS = 64;
    private static final int MAX_METADATA_BYTES = 16 << 10;
    private static final int MAX_STREAMS_PER_CONNECTION = 16;
    private static final int FLOW_CONTROL_WINDOW_BYTES = 4 << 20;
    /** Every client of a follower can have a lease renewal pending while the leader stalls. */
    private static final int MAX_UNANSWERED_CALLS = 1 << 18;

    /** Handles requests. */
    interface Target {

        /** Must not block. */
        void call(Caller from, String method, byte[] body, PeerTransport.Reply reply);

        void connected(PeerHeaders caller);

        void disconnected(Caller from);

        PeerTraffic trafficWith(long member);
    }

    /** One stream of a member; the calls of a stream come in order. */
    record Caller(long member, String connection) {}

    private final long clusterId;
    private final long self;
    private final long maxUnansweredBytes;
    private final ClusterView cluster;
    private final Target target;
    private final Set<Inbound> streams = ConcurrentHashMap.newKeySet();
    /** Removed members that are still accepted. */
    private final Set<Long> kept = ConcurrentHashMap.newKeySet();
    /** Removed members that are rejected. */
    private final Set<Long> refused = ConcurrentHashMap.newKeySet();

    private final Map<Long, String> lastRefusals = new ConcurrentHashMap<>();
    private final AtomicLong connections = new AtomicLong();
    private final List<Server> servers = new ArrayList<>();

    PeerListener(long clusterId, long self, long maxUnansweredBytes, ClusterView cluster, Target target) {
        this.clusterId = clusterId;
        this.self = self;
        this.maxUnansweredBytes = maxUnansweredBytes;
        this.cluster = cluster;
        this.target = target;
    }

    /**
     * Binds the listeners.
     *
     * @throws IOException if an address cannot be bound; nothing is left open then
     */
    void listen(List<Listener> listeners, @Nullable ServerTls tls, PeerLoops loops, int maxMessageBytes)
            throws IOException {
        RejectedConnections rejected = new RejectedConnections("peer");
        ConnectionLimit limit = new ConnectionLimit(FileDescriptorQuota.PEERS.connections());
        try {
            for (Listener listener : listeners) {
                ProtocolDetector.Offer offer =
                        new ProtocolDetector.Offer(listener.plain(), listener.tls() ? tls : null, null, rejected);
                servers.add(NettyServerBuilder.forAddress(
                                listener.address(), InternalNettyServerCredentials.create(new GrpcNegotiation(offer)))
                        // ProtocolDetector has deadlines of its own.
                        .handshakeTimeout(Long.MAX_VALUE, TimeUnit.MILLISECONDS)
                        .bossEventLoopGroup(loops.inbound())
                        .workerEventLoopGroup(loops.inbound())
                        .channelFactory(() -> {
                            ServerChannel socket = loops.newServerChannel();
                            socket.pipeline().addLast(limit);
                            return socket;
                        })
                        .directExecutor()
                        .withChildOption(ChannelOption.TCP_NODELAY, true)
                        .initialFlowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
                        .maxInboundMessageSize(maxMessageBytes)
                        .maxInboundMetadataSize(MAX_METADATA_BYTES)
                        .maxConcurrentCallsPerConnection(MAX_STREAMS_PER_CONNECTION)
                        .permitKeepAliveTime(5, TimeUnit.SECONDS)
                        .permitKeepAliveWithoutCalls(true)
                        .keepAliveTime(10, TimeUnit.SECONDS)
                        .keepAliveTimeout(5, TimeUnit.SECONDS)
                        .addService(definition())
                        .build()
                        .start());
            }
        } catch (IOException | RuntimeException failure) {
            close();
            throw failure;
        }
    }

    List<SocketAddress> addresses() {
        return servers.stream()
                .<SocketAddress>flatMap(server -> server.getListenSockets().stream())
                .toList();
    }

    static int crc32c(byte[] body) {
        CRC32C crc = new CRC32C();
        crc.update(body, 0, body.length);
        return (int) crc.getValue();
    }

    private ServerServiceDefinition definition() {
        return ServerServiceDefinition.builder(PeerGrpc.getServiceDescriptor())
                .addMethod(PeerGrpc.getConnectMethod(), this::connect)
                .addMethod(PeerGrpc.getMembersMethod(), (call, headers) -> members(call, cluster::members))
                .build();
    }

    private static ServerCall.Listener<MembersRequest> members(
            ServerCall<MembersRequest, MembersResponse> call, Supplier<MembersResponse> members) {
        call.request(2);
        return new ServerCall.Listener<>() {
            @Override
            public void onHalfClose() {
                call.sendHeaders(new Metadata());
                call.sendMessage(members.get());
                call.close(Status.OK, new Metadata());
            }
        };
    }

    private ServerCall.Listener<PeerCall> connect(ServerCall<PeerCall, PeerAnswer> call, Metadata metadata) {
        PeerHeaders headers = PeerHeaders.read(metadata);
        Status refusal = refusalOf(headers);
        if (headers == null || refusal != null) {
            logRefusal(headers, refusal == null ? Status.INTERNAL : refusal);
            call.close(refusal == null ? Status.INTERNAL : refusal, new Metadata());
            return new ServerCall.Listener<>() {};
        }
        Caller caller = new Caller(
                headers.from(), String.format(Locale.ROOT, "%x/%d", headers.from(), connections.incrementAndGet()));
        lastRefusals.remove(headers.from());
        target.connected(headers);
        Inbound stream = new Inbound(caller, call, target.trafficWith(caller.member()));
        streams.add(stream);
        // Send the headers before any response: they complete the handshake.
        call.sendHeaders(new Metadata());
        call.request(1);
        return stream;
    }

    /**
     * Logs a caller's refusal once, although it retries. Bitnami's start script replaces a member whose log has etcd's
     * text for a removal or an ID mismatch, so these texts must not appear when only the caller is at fault.
     */
    private void logRefusal(@Nullable PeerHeaders headers, Status refusal) {
        String reason =
                REMOVED.equals(refusal.getDescription()) ? "the caller was removed" : PeerStateLog.causeOf(refusal);
        long from = headers == null ? 0 : headers.from();
        if (lastRefusals.size() >= MAX_REFUSED_CALLERS) {
            lastRefusals.clear();
        }
        if (!reason.equals(lastRefusals.put(from, reason))) {
            LOG.warn(
                    "{} member={} name={} urls={} reason={}",
                    headers != null && isForSuccessor(headers)
                            ? "ignored streaming request; ID mismatch"
                            : "peer refused",
                    Long.toHexString(from),
                    cluster.nameOf(from),
                    headers == null ? List.of() : headers.fromUrls(),
                    reason);
        }
    }

    /** Whether the cluster expects a new member at this address. A stale address names a member that has served. */
    private boolean isForSuccessor(PeerHeaders headers) {
        return headers.clusterId() == clusterId
                && headers.to() != self
                && !headers.toHasServed()
                && !cluster.wasRemoved(headers.to());
    }

    private @Nullable Status refusalOf(@Nullable PeerHeaders headers) {
        if (headers == null) {
            return Status.INVALID_ARGUMENT.withDescription("missing or malformed peer headers");
        }
        if (headers.clusterId() != clusterId) {
            return Status.FAILED_PRECONDITION.withDescription(String.format(
                    Locale.ROOT, "%s: this is %x, not %x", CLUSTER_MISMATCH, clusterId, headers.clusterId()));
        }
        if (headers.to() != self) {
            return Status.FAILED_PRECONDITION.withDescription(
                    String.format(Locale.ROOT, "member ID mismatch: this is %x, not %x", self, headers.to()));
        }
        if (headers.from() == self || headers.from() == 0) {
            return Status.FAILED_PRECONDITION.withDescription(
                    String.format(Locale.ROOT, "member %x cannot connect to itself", self));
        }
        if (refused.contains(headers.from())) {
            return Status.PERMISSION_DENIED.withDescription(REMOVED);
        }
        if (cluster.wasRemoved(headers.from()) && !kept.contains(headers.from())) {
            return Status.UNAVAILABLE.withDescription("it is not known yet whether the member is still needed");
        }
        if (headers.toHasServed() && !cluster.remembersServing(headers.from())) {
            return Status.FAILED_PRECONDITION.withDescription(String.format(
                    Locale.ROOT, "member %x does not know that it has served: its data may be gone", self));
        }
        return null;
    }

    boolean hasStreamOf(long member) {
        return streams.stream().anyMatch(stream -> stream.caller.member() == member);
    }

    /** Keeps accepting a removed member until it is explicitly rejected. */
    void keep(long member) {
        kept.add(member);
    }

    /** Closes a removed member's streams and rejects new ones. */
    void refuse(long member) {
        refused.add(member);
        streams.forEach(stream -> {
            if (stream.caller.member() == member) {
                stream.end(Status.PERMISSION_DENIED.withDescription(REMOVED));
            }
        });
    }

    @Override
    public void close() {
        streams.forEach(stream -> stream.end(Status.UNAVAILABLE.withDescription("the member is shutting down")));
        servers.forEach(Server::shutdownNow);
        try {
            for (Server server : servers) {
                server.awaitTermination(2, TimeUnit.SECONDS);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /** One stream. Requests arrive on the inbound loop; any thread may respond. */
    private final class Inbound extends ServerCall.Listener<PeerCall> {
        private final Caller caller;
        private final PeerTraffic traffic;
        private final AtomicLong unansweredBytes = new AtomicLong();
        private final AtomicLong unanswered = new AtomicLong();
        // gRPC requires serialized sends.
        private final Object lock = new Object();

        @GuardedBy("lock")
        private final ServerCall<PeerCall, PeerAnswer> call;

        @GuardedBy("lock")
        private boolean ended;

        Inbound(Caller caller, ServerCall<PeerCall, PeerAnswer> call, PeerTraffic traffic) {
            this.caller = caller;
            this.traffic = traffic;
            this.call = call;
        }

        @Override
        public void onMessage(PeerCall message) {
            traffic.received(message.getSerializedSize());
            int bytes = message.getBody().size();
            if (unansweredBytes.addAndGet(bytes) > maxUnansweredBytes
                    || unanswered.incrementAndGet() > MAX_UNANSWERED_CALLS) {
                traffic.notReceived();
                end(Status.RESOURCE_EXHAUSTED.withDescription("too many pending requests"));
                return;
            }
            byte[] body = message.getBody().toByteArray();
            if (message.hasBodyCrc32C() && message.getBodyCrc32C() != crc32c(body)) {
                LOG.warn("peer request was corrupted in transit from={} method={}", caller, message.getMethod());
                traffic.notReceived();
                end(Status.DATA_LOSS.withDescription("damaged on its way"));
                return;
            }
            try {
                target.call(caller, message.getMethod(), body, reply(message.getId(), bytes));
            } catch (RuntimeException ours) {
                LOG.error("peer request failed from={} method={}", caller, message.getMethod(), ours);
                traffic.notReceived();
                end(Status.INTERNAL);
                return;
            }
            synchronized (lock) {
                if (!ended) {
                    call.request(1);
                }
            }
        }

        private PeerTransport.Reply reply(long id, int bytes) {
            return new PeerTransport.Reply() {
                @Override
                public void answered(byte[] body) {
                    send(PeerAnswer.newBuilder().setId(id).setBody(UnsafeByteOperations.unsafeWrap(body)));
                }

                @Override
                public void failed(Exception why) {
                    PeerException known = why instanceof PeerException peer
                            ? peer
                            : new PeerException(PeerException.Kind.UNKNOWN, String.valueOf(why));
                    send(PeerAnswer.newBuilder().setId(id).setFailure(known.toProto()));
                }

                private void send(PeerAnswer.Builder answer) {
                    unansweredBytes.addAndGet(-bytes);
                    unanswered.decrementAndGet();
                    synchronized (lock) {
                        if (!ended) {
                            PeerAnswer message = answer.build();
                            call.sendMessage(message);
                            traffic.sent(message.getSerializedSize());
                        }
                    }
                }
            };
        }

        void end(Status status) {
            synchronized (lock) {
                if (ended) {
                    return;
                }
                ended = true;
                call.close(status, new Metadata());
            }
            gone();
        }

        private void gone() {
            if (streams.remove(this)) {
                target.disconnected(caller);
            }
        }

        @Override
        public void onHalfClose() {
            end(Status.OK);
        }

        @Override
        public void onCancel() {
            synchronized (lock) {
                ended = true;
            }
            gone();
        }

        @Override
        public void onComplete() {
            gone();
        }
    }
}
