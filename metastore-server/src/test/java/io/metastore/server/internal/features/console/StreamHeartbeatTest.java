package io.metastore.server.internal.features.console;

import static io.netty.handler.codec.http.HttpVersion.HTTP_1_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpRequest;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StreamHeartbeatTest {
    @ParameterizedTest
    @CsvSource({"/console/v3/watch, 1", "/v3/watch, 0"})
    void onlyOpenConsoleStreamsGetHeartbeats(String uri, int heartbeats) {
        EmbeddedChannel channel = new EmbeddedChannel(new StreamHeartbeat());
        channel.freezeTime();
        channel.writeInbound(new DefaultHttpRequest(HTTP_1_1, HttpMethod.POST, uri));

        channel.writeOutbound(new DefaultHttpResponse(HTTP_1_1, HttpResponseStatus.OK));
        channel.advanceTimeBy(1500, TimeUnit.MILLISECONDS);
        channel.runPendingTasks();
        channel.writeOutbound(LastHttpContent.EMPTY_LAST_CONTENT);
        channel.advanceTimeBy(20, TimeUnit.SECONDS);
        channel.runPendingTasks();

        assertThat(channel.outboundMessages())
                .filteredOn(DefaultHttpContent.class::isInstance)
                .hasSize(heartbeats);
    }
}
