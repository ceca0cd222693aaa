package io.metastore.server.internal.services.http;

import io.metastore.server.config.HttpAccess;
import io.netty.channel.embedded.EmbeddedChannel;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class Http2ConnectionTest {
    /** Unhandled exceptions are logged with a stack trace, so any client could flood the log. */
    @Test
    void brokenConnectionIsNotReported() {
        EmbeddedChannel connection = new EmbeddedChannel();
        HttpEndpoint.ofMetrics(
                        null, new OriginPolicy(new HttpAccess(Set.of(), Set.of(), true, false, false), List.of()), null)
                .http2(connection);

        connection.pipeline().fireExceptionCaught(new IOException("Connection reset by peer"));

        connection.checkException();
    }
}
