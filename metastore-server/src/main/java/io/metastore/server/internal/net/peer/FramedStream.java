package io.metastore.server.internal.net.peer;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Status;
import io.metastore.api.peer.PeerFailure;
import io.metastore.server.internal.net.transport.ConnectionErrors;
import io.metastore.server.internal.net.transport.ServingFailures;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.util.Locale;
import java.util.Objects;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** The dialing side of the framed protocol. */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write closes the connection
final class FramedStream extends ChannelInboundHandlerAdapter implements PeerStream {
    /** The close status if the other side speaks only HTTP/2, so that gRPC must be used. */
    static final Status NEEDS_GRPC = Status.UNIMPLEMENTED.withDescription("the peer URL serves only HTTP/2");

    private static final Status WRONG_PROTOCOL = Status.UNAVAILABLE.withDescription(
            "the peer URL does not serve the peer protocol; it may belong to an HTTP/1.1 proxy or to etcd."
                    + " A proxy between members must forward TCP or HTTP/2 (gRPC)");

    static final Status NO_SECRET = Status.UNAVAILABLE.withDescription(
            "the peer does not complete the TLS handshake; it is starting or stopping, has no peer secret, or is behind a proxy that"
                    + " does not forward TCP. If members lack the secret, restart them with it, one at a time, and keep their data");

    private final PeerLoop loop;
    private final int maxMessageBytes;
    private final Frame first;
    private final Events events;
    private volatile @Nullable FrameWriter writer;
    private volatile boolean usesSecret;

    // Confined to the event loop.
    private final FrameReader reader = new FrameReader();
    private @Nullable Channel channel;
    private int preface;
    private int prefaceBytes;
    private boolean closed;

    /** @param first the frame to send once the protocol is negotiated */
    FramedStream(PeerLoop loop, int maxMessageBytes, Frame first, Events events) {
        this.loop = loop;
        this.maxMessageBytes = maxMessageBytes;
        this.first = first;
        this.events = events;
    }

    FramedStream dial(PeerDialer dialer, URI url, PeerDialer.Protocol protocol) {
        usesSecret = protocol == PeerDialer.Protocol.SECRET;
        dialer.connect(url, protocol, loop, this::connected, this::fail);
        return this;
    }

    private void connected(Channel connected) {
        if (closed) {
            connected.close();
            return;
        }
        channel = connected;
        writer = new FrameWriter(connected, loop::execute);
        connected.pipeline().addLast(this);
        connected.writeAndFlush(Unpooled.copiedBuffer(Preface.OFFER));
    }

    private FrameWriter writer() {
        return Objects.requireNonNull(writer, "not connected");
    }

    @Override
    public void send(long id, String method, byte[] body) {
        writer().send(new Frame(Frame.REQUEST, id, method, body));
    }

    @Override
    public boolean isDrained() {
        return writer().queuedBytes() == 0;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) throws IOException {
        ByteBuf input = (ByteBuf) message;
        try {
            events.progressed();
            while (!closed && input.isReadable()) {
                if (prefaceBytes < Integer.BYTES) {
                    readPreface(input);
                } else {
                    Frame frame = reader.read(input, maxMessageBytes);
                    if (frame != null) {
                        received(frame);
                    }
                }
            }
        } finally {
            input.release();
        }
    }

    private void readPreface(ByteBuf input) {
        preface = (preface << Byte.SIZE) | input.readUnsignedByte();
        if (++prefaceBytes < Integer.BYTES) {
            return;
        }
        if (preface == Preface.ACCEPT) {
            writer().send(first);
        } else {
            end(Preface.isHttp2(preface) ? NEEDS_GRPC : WRONG_PROTOCOL, false);
        }
    }

    private void received(Frame frame) throws IOException {
        switch (frame.type()) {
            case Frame.RESPONSE -> events.answered(frame.id(), frame.body());
            case Frame.FAILURE -> events.failed(frame.id(), PeerException.of(PeerFailure.parseFrom(frame.body())));
            case Frame.HELLO -> {
                if ((frame.id() & Frame.CHECKS_KEY) == 0) {
                    end(Handshake.OLD_BUILD, false);
                } else {
                    writer().checkHeaders();
                    events.opened();
                }
            }
            case Frame.PROGRESS -> {}
            case Frame.CLOSE ->
                end(Status.fromCodeValue((int) frame.id()).withDescription(new String(frame.body(), UTF_8)), false);
            default -> throw new ProtocolException("unexpected peer message of type " + frame.type());
        }
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        writer().resume();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext context, Object event) {
        if (event instanceof SslHandshakeCompletionEvent handshake && !handshake.isSuccess()) {
            fail(handshake.cause());
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        fail(new ClosedChannelException());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        ServingFailures.connectionFailed(cause);
        fail(cause);
    }

    private void fail(Throwable cause) {
        if (ConnectionErrors.describe(cause).toLowerCase(Locale.ROOT).contains("no_application_protocol")) {
            end(WRONG_PROTOCOL, false); // the TLS alert of a server without HTTP/2
            return;
        }
        // A TCP proxy reports a refusal by accepting the connection and closing it.
        boolean refused = prefaceBytes == 0
                && cause instanceof IOException
                && !(cause instanceof SSLException
                        || cause instanceof UnknownHostException
                        || cause instanceof ConnectTimeoutException);
        boolean servesNoTls = (refused && channel != null) || cause instanceof NotSslRecordException;
        end(usesSecret && servesNoTls ? NO_SECRET : Status.UNAVAILABLE.withCause(cause), refused);
    }

    private void end(Status status, boolean refused) {
        if (closed) {
            return;
        }
        closed = true;
        if (channel != null) {
            channel.close();
        }
        events.closed(status, refused);
    }

    @Override
    public void close() {
        loop.execute(() -> end(Status.CANCELLED, false));
    }
}
