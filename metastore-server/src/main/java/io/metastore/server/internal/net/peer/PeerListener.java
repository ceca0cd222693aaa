package io.metastore.server.internal.net.peer;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.NettyServerBuilder;
import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.raft.PeerTransport;
import io.metastore.server.config.Listener;
import io.metastore.server.internal.net.tls.ServerTls;
import io.metastore.server.internal.net.transport.ConnectionLimit;
import io.metastore.server.internal.net.transport.FileDescriptorQuota;
import io.metastore.server.internal.net.transport.ProtocolDetector;
import io.metastore.server.internal.net.transport.RejectedConnections;
import io.netty.channel.ChannelOption;
import io.netty.channel.ServerChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The peer port: accepts the connections of both peer protocols, and those of the {@link MembersRoute}.
 *
 * <p>Rejects a stream before its first request if the {@link Handshake} fails. A stream whose pending requests exceed a byte limit is closed; the peer reconnects.
 */
final class PeerListener implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(PeerListener.class);

    private static final int MAX_REFUSED_CALLERS = 64;
    static final int MAX_HANDSHAKE_BYTES = 16 << 10;
    private static final int MAX_STREAMS_PER_CONNECTION = 16;

    /** Handles requests. */
    interface Target {

        /** Must not block. */
        void call(Caller from, String method, byte[] body, PeerTransport.Reply reply);

        /** Returns null if the caller has shown that it is a member. */
        @Nullable
        Status authenticate(PeerHeaders caller, boolean verified);

        void connected(PeerHeaders caller);

        void disconnected(Caller from);

        PeerTraffic trafficWith(long member);
    }

    /** One stream of a member; the calls of a stream come in order. */
    record Caller(long member, String connection, boolean verified) {}

    private final Handshake handshake;
    private final long maxUnansweredBytes;
    private final ClusterView cluster;
    private final Target target;
    private final PeerDialer dialer;
    private final RejectedConnections rejected;
    private final TimelineGate timelines;
    private final Map<InboundStream.Wire, Caller> streams = new ConcurrentHashMap<>();
    /** All framed connections, which gRPC's shutdown does not close. */
    private final ChannelGroup framed = new DefaultChannelGroup("framed", ImmediateEventExecutor.INSTANCE, true);

    private final Map<Long, String> lastRefusals = new ConcurrentHashMap<>();
    private final AtomicLong connections = new AtomicLong();
    private final List<Server> servers = new ArrayList<>();

    PeerListener(
            Handshake handshake,
            long maxUnansweredBytes,
            ClusterView cluster,
            TimelineGate timelines,
            PeerDialer dialer,
            Target target) {
        this.dialer = dialer;
        this.rejected = new RejectedConnections(
                "peer",
                dialer.secret() != null ? TrustRemedy::forInboundWithSecret : TrustRemedy::forInbound,
                cause -> {
                    if (TrustRemedy.isAboutSecret(cause)) {
                        cluster.refusedCallerForSecret();
                    }
                });
        this.handshake = handshake;
        this.maxUnansweredBytes = maxUnansweredBytes;
        this.cluster = cluster;
        this.timelines = timelines;
        this.target = target;
    }

    /**
     * Binds the listeners.
     *
     * @throws IOException if an address cannot be bound; nothing is left open then
     */
    void listen(List<Listener> listeners, @Nullable ServerTls tls, PeerLoop loop, int maxMessageBytes)
            throws IOException {
        MembersRoute members = new MembersRoute(cluster, dialer::requiresSecret);
        ConnectionLimit limit = new ConnectionLimit(FileDescriptorQuota.PEERS.connections());
        try {
            for (Listener listener : listeners) {
                ProtocolDetector.Offer offer = new ProtocolDetector.Offer(
                        listener.plain(), listener.tls() && tls != null ? tls : dialer.secret(), members, rejected);
                PeerNegotiation negotiation = new PeerNegotiation(offer, members, (channel, verified, timeout) -> {
                    framed.add(channel);
                    return new FramedInbound(channel, verified, this, loop, maxMessageBytes, timeout);
                });
                servers.add(NettyServerBuilder.forAddress(
                                listener.address(), InternalNettyServerCredentials.create(negotiation))
                        // ProtocolDetector has deadlines of its own.
                        .handshakeTimeout(Long.MAX_VALUE, TimeUnit.MILLISECONDS)
                        .bossEventLoopGroup(loop.events())
                        .workerEventLoopGroup(loop.events())
                        .channelFactory(() -> {
                            ServerChannel socket = loop.newServerChannel();
                            socket.pipeline().addLast(limit);
                            return socket;
                        })
                        .directExecutor()
                        .withChildOption(ChannelOption.TCP_NODELAY, true)
                        .initialFlowControlWindow(GrpcStream.FLOW_CONTROL_WINDOW_BYTES)
                        .maxInboundMessageSize(maxMessageBytes)
                        .maxInboundMetadataSize(MAX_HANDSHAKE_BYTES)
                        .maxConcurrentCallsPerConnection(MAX_STREAMS_PER_CONNECTION)
                        .permitKeepAliveTime(5, TimeUnit.SECONDS)
                        .permitKeepAliveWithoutCalls(true)
                        .keepAliveTime(10, TimeUnit.SECONDS)
                        .keepAliveTimeout(5, TimeUnit.SECONDS)
                        .addService(GrpcInbound.service(this))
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

    /** Whether to refuse a plaintext caller. One that has a secret then dials again with TLS. */
    boolean demandsSecret(boolean verified, boolean callerHasSecret, @Nullable SocketAddress caller) {
        if (verified || dialer.secret() == null) {
            return false;
        }
        if (!callerHasSecret && dialer.requiresSecret()) {
            rejected.rejected(caller, PeerStateLog.causeOf(Handshake.NEEDS_SECRET));
            cluster.refusedCallerForSecret();
            return true;
        }
        return callerHasSecret;
    }

    CompletableFuture<MembersResponse> members(MembersRequest request, boolean verified) {
        return cluster.answer(request, verified);
    }

    /** Completes a handshake. Returns null, and closes the connection, if the caller is refused. */
    @Nullable
    InboundStream admit(@Nullable PeerHeaders headers, boolean verified, InboundStream.Wire wire) {
        Status refusal = handshake.refusalOf(headers);
        if (headers != null && refusal == null) {
            refusal = target.authenticate(headers, verified);
        }
        if (headers == null || refusal != null) {
            logRefusal(headers, refusal == null ? Status.INTERNAL : refusal);
            wire.close(refusal == null ? Status.INTERNAL : refusal);
            return null;
        }
        Caller caller = new Caller(
                headers.from(),
                String.format(Locale.ROOT, "%x/%d", headers.from(), connections.incrementAndGet()),
                verified);
        lastRefusals.remove(headers.from());
        timelines.connected(headers.from(), headers.timeline());
        streams.put(wire, caller);
        target.connected(headers);
        wire.accept();
        return new InboundStream(caller, wire, target, maxUnansweredBytes);
    }

    void closed(InboundStream.Wire wire) {
        Caller caller = streams.remove(wire);
        if (caller != null) {
            if (!hasStreamOf(caller.member())) {
                timelines.disconnected(caller.member());
            }
            target.disconnected(caller);
        }
    }

    void tick() {
        streams.forEach((wire, caller) -> {
            if (handshake.isStranger(caller.member())) {
                wire.close(Handshake.NO_MEMBER); // it connected while this member had peers
            } else if (!caller.verified() && dialer.requiresSecret()) {
                wire.close(Handshake.NEEDS_SECRET);
            } else {
                wire.tick();
            }
        });
    }

    /**
     * Logs a caller's refusal once, although it retries. Bitnami's start script replaces a member whose log has etcd's
     * text for a removal or an ID mismatch, so these texts must not appear when only the caller is at fault.
     */
    private void logRefusal(@Nullable PeerHeaders headers, Status refusal) {
        if (refusal.equals(Handshake.EXCHANGING_KEYS)) {
            return;
        }
        String reason = Handshake.REMOVED.equals(refusal.getDescription())
                ? "the caller was removed"
                : PeerStateLog.causeOf(refusal);
        long from = headers == null ? 0 : headers.from();
        if (lastRefusals.size() >= MAX_REFUSED_CALLERS) {
            lastRefusals.clear();
        }
        if (!reason.equals(lastRefusals.put(from, reason))) {
            LOG.warn(
                    "{} member={} name={} urls={} reason={}",
                    headers != null && handshake.isForSuccessor(headers)
                            ? "ignored streaming request; ID mismatch"
                            : "peer refused",
                    Long.toHexString(from),
                    cluster.nameOf(from),
                    headers == null ? List.of() : headers.fromUrls(),
                    reason);
        }
    }

    /** Closes the streams of the peers that turn out to have another timeline. Their next handshake is refused. */
    void compareTimelines() {
        Set<Long> others = timelines.compareAgain();
        streams.forEach((wire, caller) -> {
            if (others.contains(caller.member())) {
                wire.close(Status.FAILED_PRECONDITION.withDescription(TimelineGate.MISMATCH));
            }
        });
    }

    boolean hasStreamOf(long member) {
        return streams.values().stream().anyMatch(caller -> caller.member() == member);
    }

    void closeStreams(Status reason) {
        streams.keySet().forEach(wire -> wire.close(reason));
    }

    /** Closes a removed member's streams. */
    void closeRemoved(long member) {
        streams.forEach((wire, caller) -> {
            if (caller.member() == member) {
                wire.close(Status.PERMISSION_DENIED.withDescription(Handshake.REMOVED));
            }
        });
    }

    @Override
    public void close() {
        closeStreams(Status.UNAVAILABLE.withDescription("the member is shutting down"));
        var _ = framed.close();
        servers.forEach(Server::shutdownNow);
        try {
            for (Server server : servers) {
                server.awaitTermination(2, TimeUnit.SECONDS);
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
