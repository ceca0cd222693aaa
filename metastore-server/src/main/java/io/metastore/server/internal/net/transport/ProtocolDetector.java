package io.metastore.server.internal.net.transport;

import io.metastore.server.internal.base.scheduler.Handshakes;
import io.metastore.server.internal.net.tls.InboundTls;
import io.metastore.server.internal.net.tls.SecretTls;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.ScheduledFuture;
import java.security.cert.CertificateException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Routes a connection by its first bytes. After an optional TLS handshake, HTTP/1.1 goes to the HTTP
 * endpoints, and HTTP/2 to gRPC and its {@link StreamRouter} (etcd: server/embed/serve.go).
 * <p>A connection starts FRESH. With TLS it passes QUEUED, SECURING (handshake), CHECKING (name lookups)
 * and SECURED. At DECIDED this handler is removed. A protocol that the socket does not serve is
 * REFUSED: the connection is closed and further input ignored.
 * <p>FRESH, QUEUED, CHECKING and SECURED have a timeout, and SECURING has the handshake timeout.
 * Confined to the connection's event loop.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write closes the connection
public final class ProtocolDetector extends ChannelInboundHandlerAdapter {
    /** The reason for rejecting a TLS handshake on a plaintext port. */
    public static final String NO_TLS = "TLS is not served here";

    private static final int TLS_HANDSHAKE_RECORD = 22;
    /** An HTTP/2 client begins with "PRI * HTTP/2.0"; no HTTP/1 method begins so. */
    private static final byte[] PREFACE_START = {'P', 'R', 'I', ' '};

    private static final long DECISION_TIMEOUT_SECONDS = 10;

    private enum State {
        FRESH,
        QUEUED,
        SECURING,
        CHECKING,
        SECURED,
        DECIDED,
        REFUSED
    }

    private final Offer offer;
    private final @Nullable Grpc grpc;
    private State state = State.FRESH;
    private ByteBuf received = Unpooled.EMPTY_BUFFER;
    private boolean hasPeerSecret;
    private @Nullable SSLSession session;
    private @Nullable String certifiedName;
    private @Nullable ScheduledFuture<?> deadline;

    /**
     * The protocols that a socket serves besides gRPC.
     * @param plain whether plaintext connections are allowed
     * @param tls null if TLS is disabled
     * @param http null if only gRPC is served
     * @param rejected logs connections that are rejected during detection
     * @param handshakes null to run each handshake at once, on the event loop
     */
    public record Offer(
            boolean plain,
            @Nullable InboundTls tls,
            @Nullable Http http,
            RejectedConnections rejected,
            @Nullable Handshakes handshakes) {
        public Offer(boolean plain, @Nullable InboundTls tls, @Nullable Http http, RejectedConnections rejected) {
            this(plain, tls, http, rejected, null);
        }
    }

    /**
     * Takes over an HTTP connection by appending handlers to its pipeline.
     */
    public interface Http {
        void http1(Channel channel);

        /** Serves an HTTP/2 connection on a port without gRPC. */
        void http2(Channel channel);

        /** Serves one HTTP/2 request. The stream is a child channel of the connection. */
        void http2Stream(Channel stream);

        /** Whether a web page of this origin may make gRPC calls on the same port. */
        default boolean permitsGrpcFrom(String origin) {
            return false;
        }
    }

    /** Takes over a connection that speaks gRPC. */
    public interface Grpc {
        /**
         * Replaces the context's handler with gRPC's handlers.
         * @param session null without TLS
         * @param certifiedName the common name or URI of the client's verified certificate, null if there is none
         */
        void takeOver(ChannelHandlerContext context, @Nullable SSLSession session, @Nullable String certifiedName);
    }

    /** For one connection; {@code grpc} is null if the socket serves HTTP alone. */
    public ProtocolDetector(Offer offer, @Nullable Grpc grpc) {
        this.offer = offer;
        this.grpc = grpc;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext context) {
        startDeadline(context);
    }

    private void startDeadline(ChannelHandlerContext context) {
        deadline = context.executor().schedule(() -> context.close(), DECISION_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private void stopDeadline() {
        if (deadline != null) {
            deadline.cancel(false);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (state == State.DECIDED || !(message instanceof ByteBuf bytes)) {
            context.fireChannelRead(message);
            return;
        }
        if (state == State.REFUSED) {
            // With TLS 1.3 the first request may arrive together with the rejected certificate.
            bytes.release();
            return;
        }
        received = received.isReadable() ? Unpooled.wrappedBuffer(received, bytes) : bytes;
        if (!received.isReadable()) {
            return;
        }
        if (state == State.QUEUED || state == State.CHECKING) {
            return;
        }
        if (state == State.FRESH && received.getByte(received.readerIndex()) == TLS_HANDSHAKE_RECORD) {
            secure(context);
        } else if (state == State.FRESH && !offer.plain()) {
            reject(context, "first record does not look like a TLS handshake");
        } else {
            decide(context);
        }
    }

    private void secure(ChannelHandlerContext context) {
        hasPeerSecret = SecretTls.isOfferedIn(received);
        InboundTls tls = offer.tls();
        if (tls == null) {
            reject(context, NO_TLS);
            return;
        }
        Handshakes handshakes = offer.handshakes();
        if (handshakes == null) {
            handshake(context, tls.newHandler(context.channel(), received));
            return;
        }
        state = State.QUEUED;
        context.channel().config().setAutoRead(false);
        handshakes.admit(context.channel(), verifiers -> {
            if (context.isRemoved() || !context.channel().isActive()) {
                return;
            }
            try {
                SslHandler handler = tls.newHandler(context.channel(), received, verifiers);
                context.channel().config().setAutoRead(true);
                handshake(context, handler);
                context.pipeline().fireChannelReadComplete(); // flushes the response
            } catch (RuntimeException failure) {
                ServingFailures.connectionFailed(failure);
                context.close();
            }
        });
    }

    private void handshake(ChannelHandlerContext context, SslHandler handler) {
        stopDeadline();
        state = State.SECURING;
        context.pipeline().addBefore(context.name(), "tls", handler);
        ByteBuf handshake = received;
        received = Unpooled.EMPTY_BUFFER;
        try {
            handler.channelRead(context.pipeline().context(handler), handshake);
        } catch (Exception failure) {
            context.close();
        }
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (!(event instanceof SslHandshakeCompletionEvent completion)) {
            context.fireUserEventTriggered(event);
            return;
        }
        SslHandler handler = context.pipeline().get(SslHandler.class);
        InboundTls tls = offer.tls();
        if (!completion.isSuccess() || tls == null) {
            reject(context, ConnectionErrors.describe(completion.cause()));
            return;
        }
        SSLSession tlsSession = handler.engine().getSession();
        try {
            certifiedName = tls.checkClient(context.channel(), tlsSession);
        } catch (CertificateException refusal) {
            reject(context, String.valueOf(refusal.getMessage()));
            return;
        }
        session = tlsSession;
        new VerifiedClient(certifiedName, certifiedName != null ? certifiedName : tls.describeClient(tlsSession))
                .attachTo(context.channel());
        startDeadline(context);
        CompletableFuture<Void> address =
                tls.checkAddress(tlsSession, context.channel().remoteAddress());
        if (address.isDone() && !address.isCompletedExceptionally()) {
            state = State.SECURED;
            return;
        }
        state = State.CHECKING;
        // Meanwhile, client input stays in the socket buffer.
        context.channel().config().setAutoRead(false);
        address.whenCompleteAsync((done, refusal) -> checked(context, refusal), context.executor());
    }

    private void checked(ChannelHandlerContext context, @Nullable Throwable refusal) {
        if (context.isRemoved()) {
            return;
        }
        if (refusal != null) {
            reject(context, ConnectionErrors.describe(refusal));
            return;
        }
        state = State.SECURED;
        stopDeadline();
        startDeadline(context);
        context.channel().config().setAutoRead(true);
        if (received.isReadable()) {
            decide(context);
        }
    }

    private void decide(ChannelHandlerContext context) {
        int known = Math.min(received.readableBytes(), PREFACE_START.length);
        boolean http2 = true;
        for (int i = 0; i < known; i++) {
            http2 &= received.getByte(received.readerIndex() + i) == PREFACE_START[i];
        }
        if (http2 && known < PREFACE_START.length) {
            return;
        }
        if (http2) {
            decideHttp2(context);
        } else if (offer.http() == null) {
            reject(context, "only gRPC is served here");
        } else {
            handOver(context, offer.http()::http1);
        }
    }

    private void decideHttp2(ChannelHandlerContext context) {
        if (grpc != null) {
            handOverToGrpc(context, grpc);
        } else if (offer.http() == null || session == null) {
            reject(context, "gRPC is not served here");
        } else {
            handOver(context, offer.http()::http2);
        }
    }

    private void handOverToGrpc(ChannelHandlerContext context, Grpc target) {
        stopDeadline();
        state = State.DECIDED;
        ByteBuf bytes = received;
        received = Unpooled.EMPTY_BUFFER;
        target.takeOver(context, session, certifiedName);
        context.fireChannelRead(bytes);
    }

    private void handOver(ChannelHandlerContext context, Consumer<Channel> target) {
        stopDeadline();
        state = State.DECIDED;
        ByteBuf bytes = received;
        received = Unpooled.EMPTY_BUFFER;
        // Remove the handlers that wait for gRPC's negotiation. gRPC sees the close through the
        // channel's close future.
        while (context.pipeline().last() != this) {
            context.pipeline().removeLast();
        }
        target.accept(context.channel());
        context.fireChannelRead(bytes);
        context.pipeline().remove(this);
    }

    private void reject(ChannelHandlerContext context, String reason) {
        state = State.REFUSED;
        SslHandler handler = context.pipeline().get(SslHandler.class);
        offer.rejected().rejected(context.channel(), handler, reason, hasPeerSecret);
        context.close();
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        ServingFailures.connectionFailed(cause);
        context.close(); // a failed handshake was already logged from its event
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        stopDeadline();
        received.release();
        received = Unpooled.EMPTY_BUFFER;
    }
}
