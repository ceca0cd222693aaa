package io.metastore.server.internal.net.peer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Status;
import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.PeerFailure;
import io.metastore.server.internal.net.transport.ServingFailures;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.net.ProtocolException;
import java.time.Duration;
import java.util.concurrent.Future;
import org.jspecify.annotations.Nullable;

/** The listening side of the framed protocol. */
@SuppressWarnings("FutureReturnValueIgnored") // a failed write closes the connection
final class FramedInbound extends ChannelInboundHandlerAdapter implements InboundStream.Wire {
    /** A live dialer pings every few seconds. */
    private static final long MAX_SILENT_TICKS = Duration.ofSeconds(15).toMillis() / Liveness.TICK.toMillis();

    private final Channel channel;
    private final boolean verified;
    private final PeerListener listener;
    private final PeerLoop loop;
    private final int maxMessageBytes;
    private final Future<?> handshakeTimeout;
    private final FrameWriter writer;
    private volatile boolean responded;
    private volatile boolean closed;

    // Confined to the event loop.
    private final FrameReader reader = new FrameReader();
    private @Nullable InboundStream stream;
    private int silentTicks;

    FramedInbound(
            Channel channel,
            boolean verified,
            PeerListener listener,
            PeerLoop loop,
            int maxMessageBytes,
            Future<?> handshakeTimeout) {
        this.channel = channel;
        this.verified = verified;
        this.listener = listener;
        this.loop = loop;
        this.maxMessageBytes = maxMessageBytes;
        this.handshakeTimeout = handshakeTimeout;
        this.writer = new FrameWriter(channel, loop::execute);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        ByteBuf input = (ByteBuf) message;
        silentTicks = 0;
        try {
            while (!closed && input.isReadable()) {
                Frame frame = reader.read(input, stream == null ? PeerListener.MAX_HANDSHAKE_BYTES : maxMessageBytes);
                if (frame != null) {
                    received(frame);
                }
            }
        } catch (ProtocolException malformed) {
            Status status = Status.DATA_LOSS.withDescription(malformed.getMessage());
            if (stream == null) {
                close(status);
            } else {
                stream.reject(status);
            }
        } finally {
            input.release();
        }
    }

    private void received(Frame frame) throws ProtocolException {
        if (stream != null && frame.type() == Frame.REQUEST) {
            if (writer.queuedBytes() > PendingCalls.MAX_BYTES) {
                stream.reject(Status.RESOURCE_EXHAUSTED.withDescription("too many unread responses"));
            } else if (frame.id() == Frame.ONE_WAY) {
                stream.oneWay(frame.method(), frame.body());
            } else {
                stream.request(frame.id(), frame.method(), frame.body());
            }
        } else if (stream == null
                && listener.demandsSecret(verified, (frame.id() & Frame.HAS_SECRET) != 0, channel.remoteAddress())) {
            close(Handshake.NEEDS_SECRET);
        } else if (stream == null && frame.type() == Frame.HELLO) {
            stream = listener.admit(PeerHeaders.read(frame.body()), verified, this);
        } else if (stream == null && frame.type() == Frame.MEMBERS) {
            listener.members(membersRequest(frame), verified)
                    .thenAccept(members -> answer(frame.id(), members.toByteArray(), false));
            closed = true; // the dialer or the handshake timeout closes the connection
        } else {
            throw new ProtocolException("unexpected peer message of type " + frame.type());
        }
    }

    private static MembersRequest membersRequest(Frame frame) throws ProtocolException {
        try {
            return MembersRequest.parseFrom(frame.body());
        } catch (InvalidProtocolBufferException malformed) {
            throw new ProtocolException("malformed request for the member list");
        }
    }

    @Override
    public void accept() {
        handshakeTimeout.cancel(false);
        send(Frame.of(Frame.HELLO, Frame.CHECKS_KEY, Frame.EMPTY));
        writer.checkHeaders();
    }

    @Override
    public void answer(long id, byte[] body, boolean mayWait) {
        Frame response = Frame.of(Frame.RESPONSE, id, body);
        if (mayWait) {
            writer.defer(response);
        } else {
            send(response);
        }
    }

    @Override
    public void fail(long id, PeerFailure failure) {
        send(Frame.of(Frame.FAILURE, id, failure.toByteArray()));
    }

    private void send(Frame frame) {
        responded = true;
        writer.send(frame);
    }

    @Override
    public void tick() {
        if (silentTicks == 0 && !responded) {
            // On a slow link, the dialer's ping can be queued after seconds of entries.
            writer.defer(Frame.of(Frame.PROGRESS, 0, Frame.EMPTY));
        }
        responded = false;
        writer.flush();
        if (++silentTicks > MAX_SILENT_TICKS) {
            close(Status.UNAVAILABLE.withDescription("the connection was silent for too long"));
        }
    }

    @Override
    public void close(Status status) {
        closed = true;
        send(Frame.of(
                Frame.CLOSE,
                status.getCode().value(),
                PeerStateLog.causeOf(status).getBytes(UTF_8)));
        loop.execute(() -> {
            writer.flush();
            channel.close();
        });
        listener.closed(this);
    }

    @Override
    public void channelWritabilityChanged(ChannelHandlerContext context) {
        writer.resume();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        closed = true;
        listener.closed(this);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        ServingFailures.connectionFailed(cause);
        context.close(); // the dialer logs the lost connection
    }
}
