package io.metastore.internal.remote;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Counts the bytes on the sockets of one channel, and records the peer's stream limit. Only the event loop updates it. */
@ChannelHandler.Sharable
final class SocketMeter extends ChannelDuplexHandler {
    /** RFC 9113 recommends that a peer allow at least this many streams. */
    static final int USUAL_MAX_STREAMS = 100;

    /** More than the control frames that a proxy sends while the member behind it is frozen. */
    static final int MIN_PROGRESS_BYTES = 2048;

    private final AtomicLong received = new AtomicLong();
    private final AtomicLong sent = new AtomicLong();
    private @Nullable ChannelPipeline newest;
    private volatile int maxStreams = USUAL_MAX_STREAMS;

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof ByteBuf bytes) {
            received.addAndGet(bytes.readableBytes());
        }
        newest = context.pipeline();
        context.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (message instanceof ByteBuf bytes) {
            sent.addAndGet(bytes.readableBytes());
        }
        context.write(message, promise);
    }

    /** Call when a response arrives, because the peer's settings precede it. gRPC does not expose them. */
    void readSettings() {
        ChannelPipeline pipeline = newest;
        if (pipeline != null && pipeline.channel().eventLoop().inEventLoop()) {
            Http2ConnectionHandler http2 = pipeline.get(Http2ConnectionHandler.class);
            if (http2 != null) {
                maxStreams = http2.connection().local().maxActiveStreams();
            }
        }
    }

    long received() {
        return received.get();
    }

    long sent() {
        return sent.get();
    }

    int maxStreams() {
        return maxStreams;
    }
}
