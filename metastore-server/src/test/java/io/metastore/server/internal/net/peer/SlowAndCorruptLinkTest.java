package io.metastore.server.internal.net.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.raft.PeerTransport;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.net.ProtocolException;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class SlowAndCorruptLinkTest {
    @Test
    void everyFlippedHeaderBitIsDetectedWithoutFurtherInput() throws Exception {
        Frame request = new Frame(Frame.REQUEST, 7, "Method", new byte[100]);
        for (int bit = 0; bit < (Frame.HEADER_BYTES + Integer.BYTES) * Byte.SIZE; bit++) {
            byte[] head = request.head(true);
            head[bit / Byte.SIZE] ^= (byte) (1 << bit % Byte.SIZE);
            FrameReader reader = negotiated();

            assertThatThrownBy(() -> reader.read(Unpooled.wrappedBuffer(head), Integer.MAX_VALUE))
                    .hasMessageContaining("checksum mismatch");
        }
    }

    @Test
    void largeBodyArrivesInPieces() throws Exception {
        byte[] body = new byte[9_000_001];
        new Random(1).nextBytes(body);
        ByteBuf wire = Unpooled.wrappedBuffer(new Frame(Frame.REQUEST, 7, "Method", body).head(true), body);
        FrameReader reader = negotiated();
        Frame frame = null;
        for (int piece = 1; wire.isReadable(); piece++) {
            frame = reader.read(wire.readSlice(Math.min(piece, wire.readableBytes())), body.length);
        }

        assertThat(frame.method()).isEqualTo("Method");
        assertThat(Arrays.mismatch(frame.body(), body)).isEqualTo(-1);
    }

    @Test
    void timeoutStartsWhenTheRequestIsDelivered() {
        PendingCalls calls = new PendingCalls(new PeerStream() {
            @Override
            public void send(long id, String method, byte[] body) {}

            @Override
            public boolean isDrained() {
                return false;
            }

            @Override
            public void close() {}
        });
        calls.send("Method", Frame.EMPTY, 1000, new PeerTransport.Reply() {
            @Override
            public void answered(byte[] body) {}

            @Override
            public void failed(Exception cause) {}
        });
        calls.ping();
        long later = System.nanoTime() + TimeUnit.HOURS.toNanos(1);
        calls.extendUndelivered(later);
        assertThat(calls.takeExpired(later)).isEmpty();

        calls.take(2); // the response to the ping
        later += TimeUnit.SECONDS.toNanos(1);
        calls.extendUndelivered(later);
        assertThat(calls.takeExpired(later)).hasSize(1);
    }

    private static FrameReader negotiated() throws ProtocolException {
        FrameReader reader = new FrameReader();
        reader.read(Unpooled.wrappedBuffer(Frame.of(Frame.HELLO, 0, Frame.EMPTY).head(false)), 0);
        return reader;
    }
}
