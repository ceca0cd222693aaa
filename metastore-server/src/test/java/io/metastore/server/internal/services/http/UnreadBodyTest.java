package io.metastore.server.internal.services.http;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.config.HttpAccess;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class UnreadBodyTest {
    /** Otherwise each connection could buffer two megabytes of an incomplete body. */
    @Test
    void unreadBodyIsNotBuffered() {
        EmbeddedChannel connection = new EmbeddedChannel();
        HttpEndpoint.ofMetrics(
                        null, new OriginPolicy(new HttpAccess(Set.of(), Set.of(), true, false, false), List.of()), null)
                .http1(connection);
        connection.writeInbound(
                Unpooled.copiedBuffer("POST /health HTTP/1.1\r\nHost: x\r\nContent-Length: 100001\r\n\r\n", US_ASCII));
        ByteBuf allButOne = Unpooled.buffer().writeZero(100_000);

        connection.writeInbound(allButOne);

        assertThat(allButOne.refCnt()).isZero();
        connection.writeInbound(Unpooled.copiedBuffer("x", US_ASCII));
        ByteBuf response = connection.readOutbound();
        assertThat(response.toString(US_ASCII)).startsWith("HTTP/1.1 405 Method Not Allowed\r\n");
    }
}
