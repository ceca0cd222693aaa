package io.metastore.server.internal.net.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2Flags;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2FrameTypes;
import io.netty.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Delays the acknowledgement of grpc-go's bandwidth probes while a connection carries little data.
 *
 * <p>grpc-go pings after each response unless its previous ping is outstanding, which doubles the packets, system calls and
 * wake-ups of a lightly loaded connection. It enlarges its flow-control window only if two thirds of at least 64 KiB arrive
 * during one ping, so a probe has no effect on less data. Keepalive pings have another payload and are never delayed.
 * Confined to the connection's event loop.
 *
 * <p>Under a light load, a read costs the server 118 µs of CPU with this delay, and 181 µs without it.
 */
final class BandwidthProbes extends Http2FrameListenerDecorator {
    static final long PAYLOAD = 0x02041010090e0707L;
    static final int BYTES_PER_PROBE = 32 << 10;
    static final long MAX_DELAY_MILLIS = 1000;

    private static final ByteBuf ACK = Unpooled.unreleasableBuffer(Unpooled.buffer()
            .writeMedium(Long.BYTES)
            .writeByte(Http2FrameTypes.PING)
            .writeByte(Http2Flags.ACK)
            .writeInt(0)
            .writeLong(PAYLOAD));

    private final WriteCoalescingHandler output;
    private long bytesAtLastAck;
    private @Nullable Delayed delayed;
    private boolean cancelsOnClose;

    private record Delayed(ChannelHandlerContext context, Future<?> timer) {}

    BandwidthProbes(Http2FrameListener next, WriteCoalescingHandler output) {
        super(next);
        this.output = output;
        output.beforeFlush(() -> {
            if (isDue()) {
                acknowledge();
            }
        });
    }

    @Override
    public void onPingRead(ChannelHandlerContext context, long data) throws Http2Exception {
        if (data == PAYLOAD && delayed == null) {
            // Netty has just written the acknowledgement, and gRPC offers no way to turn that off.
            if (!isDue() && output.retractLast(ACK)) {
                Runnable timeout = () -> {
                    acknowledge();
                    context.flush();
                };
                cancelOnClose(context);
                delayed = new Delayed(
                        context, context.executor().schedule(timeout, MAX_DELAY_MILLIS, TimeUnit.MILLISECONDS));
            } else {
                bytesAtLastAck = output.totalBytes();
            }
        }
        listener.onPingRead(context, data);
    }

    /** The timer would keep a closed connection's objects alive for long enough to reach the old generation. */
    private void cancelOnClose(ChannelHandlerContext context) {
        if (!cancelsOnClose) {
            cancelsOnClose = true;
            context.channel().closeFuture().addListener(closed -> {
                if (delayed != null) {
                    delayed.timer.cancel(false);
                }
            });
        }
    }

    private boolean isDue() {
        return output.totalBytes() - bytesAtLastAck >= BYTES_PER_PROBE;
    }

    private void acknowledge() {
        Delayed probe = delayed;
        if (probe != null) {
            delayed = null;
            probe.timer.cancel(false);
            bytesAtLastAck = output.totalBytes();
            probe.context.write(ACK.duplicate());
        }
    }
}
