package io.metastore.server.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http2.Http2Connection;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Error;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Stream;
import java.net.SocketAddress;

/**
 * Charges a connection's open calls and their buffered input to a memory budget. A connection over
 * budget is closed, because a merely rejected call keeps its stream for as long as the client
 * wants.
 * <p>The first few calls are free, so a light client is served whatever others hold. Confined to
 * the connection's event loop.
 */
final class StreamMemoryLimiter extends ChannelInboundHandlerAdapter {
    /** The 16 KiB of headers that a call may have, and an estimate of the rest. */
    static final int CALL_BYTES = 20 << 10;
    /**
     * The number of free calls, and the reservation unit. Reserving per call would make event loops
     * contend for the budget.
     */
    static final int CALLS_TOGETHER = 32;
    /**
     * Summing the buffered input visits every call, so it is done once per this many received
     * bytes. The same amount is free.
     */
    static final int LOOK_BYTES = 1 << 20;

    private static final long TOGETHER_BYTES = (long) CALL_BYTES * CALLS_TOGETHER;

    private final Channel channel;
    private final SocketAddress client;
    private final Http2ConnectionHandler http2;
    private final AddressBudget budget;
    private final RejectedConnections rejected;

    private int allowedCalls = CALLS_TOGETHER;
    private long aheadBytes;
    private long bytesSinceLook;
    private boolean closing;

    private StreamMemoryLimiter(
            Channel channel, Http2ConnectionHandler http2, AddressBudget budget, RejectedConnections rejected) {
        this.channel = channel;
        this.client = channel.remoteAddress();
        this.http2 = http2;
        this.budget = budget;
        this.rejected = rejected;
    }

    /**
     * Add the result in front of {@code http2} in the pipeline, before that handler reads anything.
     */
    static StreamMemoryLimiter of(
            Channel channel, Http2ConnectionHandler http2, AddressBudget budget, RejectedConnections rejected) {
        StreamMemoryLimiter calls = new StreamMemoryLimiter(channel, http2, budget, rejected);
        http2.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamActive(Http2Stream stream) {
                calls.begun();
            }

            @Override
            public void onStreamClosed(Http2Stream stream) {
                calls.ended();
            }
        });
        return calls;
    }

    private void begun() {
        if (http2.connection().numActiveStreams() > allowedCalls && take(TOGETHER_BYTES)) {
            allowedCalls += CALLS_TOGETHER;
        }
    }

    /**
     * Also called for each call when the connection closes. Memory is released with hysteresis, so
     * that a single call does not reserve and release it each time.
     */
    private void ended() {
        int open = http2.connection().numActiveStreams();
        while (open <= allowedCalls - CALLS_TOGETHER - CALLS_TOGETHER / 2) {
            allowedCalls -= CALLS_TOGETHER;
            budget.give(client, TOGETHER_BYTES);
        }
        if (open == 0) {
            holdAhead(0);
        }
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object read) throws Http2Exception {
        bytesSinceLook += read instanceof ByteBuf bytes ? bytes.readableBytes() : 0;
        context.fireChannelRead(read);
        if (bytesSinceLook >= LOOK_BYTES) {
            bytesSinceLook = 0;
            holdAhead(Math.max(0, unconsumedBytes() - LOOK_BYTES));
        }
    }

    private long unconsumedBytes() throws Http2Exception {
        Http2Connection connection = http2.connection();
        long[] sum = {0};
        connection.forEachActiveStream(stream -> {
            sum[0] += connection.local().flowController().unconsumedBytes(stream);
            return true;
        });
        return sum[0];
    }

    private void holdAhead(long bytes) {
        if (bytes < aheadBytes) {
            budget.give(client, aheadBytes - bytes);
            aheadBytes = bytes;
        } else if (bytes > aheadBytes && take(bytes - aheadBytes)) {
            aheadBytes = bytes;
        }
    }

    private boolean take(long bytes) {
        if (!closing && !budget.take(client, bytes)) {
            closing = true;
            channel.config().setAutoRead(false);
            channel.eventLoop().execute(this::close); // not in the middle of a frame
        }
        return !closing;
    }

    /**
     * Bypasses the HTTP/2 handler, which would wait for the calls to finish.
     */
    private void close() {
        ChannelHandlerContext context = channel.pipeline().context(http2);
        if (context == null) {
            return;
        }
        int open = http2.connection().numActiveStreams();
        rejected.rejected(channel, null, "there is no memory for its " + open + " calls and their buffered input");
        http2.goAway(
                context,
                http2.connection().remote().lastStreamCreated(),
                Http2Error.ENHANCE_YOUR_CALM.code(),
                ByteBufUtil.writeAscii(context.alloc(), "too_many_calls"),
                context.newPromise());
        context.flush();
        context.close();
    }
}
