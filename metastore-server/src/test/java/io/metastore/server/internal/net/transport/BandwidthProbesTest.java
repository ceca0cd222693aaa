package io.metastore.server.internal.net.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2ConnectionHandlerBuilder;
import io.netty.handler.codec.http2.Http2FrameAdapter;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BandwidthProbesTest {
    private static final String PING = "000008060000000000";
    private static final String ACK = "000008060100000000";
    private static final String PROBE = "02041010090e0707";
    private static final String KEEPALIVE = "0000000000000000";

    private final WriteCoalescingHandler output = new WriteCoalescingHandler();
    private final EmbeddedChannel channel = new EmbeddedChannel(
            output,
            new Http2ConnectionHandlerBuilder()
                    .server(true)
                    .frameListener(new BandwidthProbes(new Http2FrameAdapter(), output))
                    .build());

    @BeforeEach
    void exchangeSettings() {
        channel.freezeTime();
        receive(ByteBufUtil.hexDump(Http2CodecUtil.connectionPrefaceBuf()) + "000000040000000000");
    }

    @Test
    void quietConnectionDelaysProbesButNotKeepalives() {
        assertThat(receive(PING + KEEPALIVE + PING + PROBE)).isEqualTo(ACK + KEEPALIVE);
        assertThat(receive(PING + KEEPALIVE)).isEqualTo(ACK + KEEPALIVE);
        assertThat(afterMaxDelay()).isEqualTo(ACK + PROBE);
    }

    @Test
    void bulkDataReleasesTheProbeOnceAndLaterProbesAreNotDelayed() {
        String bulk = "00".repeat(BandwidthProbes.BYTES_PER_PROBE);
        assertThat(receive(PING + PROBE)).isEmpty();
        assertThat(send(bulk)).isEqualTo(bulk + ACK + PROBE);
        assertThat(send(bulk)).isEqualTo(bulk);
        assertThat(receive(PING + PROBE)).isEqualTo(ACK + PROBE);
        assertThat(afterMaxDelay()).isEmpty();
    }

    @Test
    void valueThatLooksLikeAnAcknowledgementIsSent() {
        channel.write(bytes(ACK + PROBE));
        assertThat(receive(PING + PROBE)).isEqualTo(ACK + PROBE);
        assertThat(afterMaxDelay()).isEqualTo(ACK + PROBE);
    }

    @Test
    void noTimerOutlivesTheConnection() {
        assertThat(receive(PING + PROBE)).isEmpty();
        assertThat(channel.runScheduledPendingTasks()).isPositive();

        // EmbeddedChannel.close would cancel all timers itself.
        channel.unsafe().close(channel.voidPromise());

        assertThat(channel.runScheduledPendingTasks()).isEqualTo(-1);
    }

    private String receive(String hex) {
        channel.writeInbound(bytes(hex));
        return sent();
    }

    private String send(String hex) {
        channel.writeOutbound(bytes(hex));
        return sent();
    }

    private String afterMaxDelay() {
        channel.advanceTimeBy(BandwidthProbes.MAX_DELAY_MILLIS, TimeUnit.MILLISECONDS);
        channel.runPendingTasks();
        return sent();
    }

    private String sent() {
        StringBuilder hex = new StringBuilder();
        for (ByteBuf buffer = channel.readOutbound(); buffer != null; buffer = channel.readOutbound()) {
            hex.append(ByteBufUtil.hexDump(buffer));
            buffer.release();
        }
        return hex.toString();
    }

    private static ByteBuf bytes(String hex) {
        return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(hex));
    }
}
