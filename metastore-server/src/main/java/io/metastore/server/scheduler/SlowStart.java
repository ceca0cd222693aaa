package io.metastore.server.scheduler;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;

/**
 * Spreads the first connections of a burst over at most half a second. Setting them all up at once would fill the event loops
 * before {@link Handshakes} has anything to pace. It pauses the accept thread, which the other client ports share.
 */
public final class SlowStart extends ChannelInboundHandlerAdapter {

    private static final int UNPACED = 4;
    private static final int PACED = 140;
    private static final long PAUSE_NANOS = 3_500_000;

    /** A longer wait for the next connection means that the accept queue was empty. */
    private static final long IDLE_NANOS = 5_000_000;

    private final long pauseNanos;
    private final LongSupplier nanoTime;
    private final LongConsumer sleep;
    private long lastNanos;
    private long burst;

    SlowStart(int concurrentHandshakes, LongSupplier nanoTime, LongConsumer sleep) {
        this.pauseNanos = PAUSE_NANOS / concurrentHandshakes;
        this.nanoTime = nanoTime;
        this.sleep = sleep;
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object connection) {
        burst = nanoTime.getAsLong() - lastNanos > IDLE_NANOS ? 1 : burst + 1;
        context.fireChannelRead(connection);
        if (burst > UNPACED && burst <= UNPACED + PACED) {
            sleep.accept(pauseNanos);
        }
        lastNanos = nanoTime.getAsLong();
    }
}
