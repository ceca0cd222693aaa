package io.metastore.bench.load;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.client.http2.Endpoint;
import io.metastore.bench.driver.LoadTarget;
import io.metastore.server.MetaStoreServer;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("long")
class CompactLoadTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Test
    void acceptsAnAlreadyCompactedStore(@TempDir Path dir) throws Exception {
        try (MetaStoreServer server =
                        MetaStoreServer.builder().dataDir(dir).build().start();
                LoadTarget target = LoadTarget.of(
                        new ClientEventLoop(),
                        Endpoint.parse(server.clientEndpoints().get(0).toString()),
                        1,
                        0)) {
            Loads loads = new Loads(target, new KeySpace("a/", 25), 1);
            assertThat(loads.fill(5, 1, TIMEOUT).errorTexts()).isEmpty();

            loads.ensureCompacted(TIMEOUT);

            assertThat(loads.compact(TIMEOUT).errors()).as("refusals").isOne();
            assertThatNoException().isThrownBy(() -> loads.ensureCompacted(TIMEOUT));
        }
    }
}
