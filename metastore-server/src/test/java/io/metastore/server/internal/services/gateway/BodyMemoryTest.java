package io.metastore.server.internal.services.gateway;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpVersion;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the memory limit for large requests from many slow clients. */
@Timeout(20)
class BodyMemoryTest {
    private static final int KIB = 1 << 10;

    /** Accepts requests and never responds. */
    private static final Channel SILENT = new Channel() {
        @Override
        public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
            return new ClientCall<Q, A>() {
                @Override
                public void start(Listener<A> listener, Metadata headers) {}

                @Override
                public void request(int messages) {}

                @Override
                public void cancel(String message, Throwable cause) {}

                @Override
                public void halfClose() {}

                @Override
                public void sendMessage(Q message) {}
            };
        }

        @Override
        public String authority() {
            return "silent";
        }
    };

    /** The memory limit fits two of the tests' requests. */
    private final Gateway.Parts parts = new Gateway.Parts(
            SILENT,
            1_000 * KIB,
            1_000 * KIB,
            new BodyMemory(new MemoryAccount(666 * KIB)),
            new ResponseMemory(new MemoryAccount(0)));

    /** Opens a connection that has received the first 100 KiB of an incomplete request. */
    private EmbeddedChannel begin() {
        EmbeddedChannel connection = new EmbeddedChannel(new GatewayHandler(parts));
        connection.writeInbound(new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, "/v3/kv/put"));
        String beginning = "{\"key\":\"" + "A".repeat(100 * KIB);
        connection.writeInbound(new DefaultHttpContent(Unpooled.copiedBuffer(beginning, US_ASCII)));
        return connection;
    }

    @Test
    void incompleteBodiesShareOneLimit() {
        EmbeddedChannel first = begin();
        EmbeddedChannel second = begin();
        assertThat(first.outboundMessages()).isEmpty();
        assertThat(second.outboundMessages()).isEmpty();

        FullHttpResponse refusal = begin().readOutbound();
        assertThat(refusal.content().toString(UTF_8))
                .isEqualTo("{\"code\":2,\"message\":\"etcdserver: too many requests\"}");

        first.finishAndReleaseAll();
        assertThat(begin().outboundMessages()).isEmpty();
    }

    /** Opens a WebSocket that has received 100 KiB of a 200 KiB frame. */
    private EmbeddedChannel beginFrame() {
        EmbeddedChannel connection = new EmbeddedChannel(new HttpServerCodec(), new GatewayHandler(parts));
        String upgrade = "GET /v3/watch HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n"
                + "Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n";
        connection.writeInbound(Unpooled.copiedBuffer(upgrade, US_ASCII));
        connection.releaseOutbound();
        // A text frame with an eight-byte length field and a zero mask.
        connection.writeInbound(Unpooled.buffer(101 * KIB)
                .writeShort(0x81ff)
                .writeLong(200L * KIB)
                .writeZero(4 + 100 * KIB));
        return connection;
    }

    @Test
    void incompleteWebSocketFramesCountTowardsTheLimit() {
        EmbeddedChannel first = beginFrame();
        assertThat(first.isOpen()).isTrue();
        assertThat(begin().outboundMessages()).isEmpty();

        EmbeddedChannel refused = beginFrame();
        assertThat(refused.<ByteBuf>readOutbound().toString(UTF_8)).contains("etcdserver: too many requests");
        assertThat(refused.isOpen()).isFalse();

        first.finishAndReleaseAll();
        assertThat(beginFrame().isOpen()).isTrue();
    }

    /** The service holds the message, which has three quarters of the body's size. */
    @Test
    void completeRequestIsChargedForItsMessageUntilTheCallEnds() {
        EmbeddedChannel first = complete();
        assertThat(first.outboundMessages()).isEmpty();
        assertThat(complete().outboundMessages()).isEmpty();
        assertThat(complete().<FullHttpResponse>readOutbound().content().toString(UTF_8))
                .contains("too many requests");

        first.finishAndReleaseAll();
        assertThat(complete().outboundMessages()).isEmpty();
    }

    private EmbeddedChannel complete() {
        EmbeddedChannel connection = new EmbeddedChannel(new GatewayHandler(parts));
        connection.writeInbound(new DefaultHttpRequest(HttpVersion.HTTP_1_1, HttpMethod.POST, "/v3/kv/put"));
        String body = "{\"key\":\"" + "A".repeat(120 * KIB) + "\"}";
        connection.writeInbound(new DefaultLastHttpContent(Unpooled.copiedBuffer(body, US_ASCII)));
        return connection;
    }
}
