package io.metastore.bench.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.client.Response;
import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.client.http2.Endpoint;
import io.metastore.bench.driver.LoadTarget;
import io.metastore.server.MetaStoreServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class DeleteLoadTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static Loads keys(LoadTarget target, String prefix) {
        return new Loads(target, new KeySpace(prefix, 25), 1);
    }

    private static Response read(Loads loads) {
        return loads.driver().call(loads.keys().all(), TIMEOUT);
    }

    @Test
    void deletesOnlyItsPrefixInPages(@TempDir Path dir) throws Exception {
        try (MetaStoreServer server =
                        MetaStoreServer.builder().dataDir(dir).build().start();
                LoadTarget target = LoadTarget.of(
                        new ClientEventLoop(),
                        Endpoint.parse(server.clientEndpoints().get(0).toString()),
                        1,
                        0)) {
            for (String prefix : List.of("a.", "a/", "a0")) {
                assertThat(keys(target, prefix).fill(5, 1, TIMEOUT).errorTexts())
                        .isEmpty();
            }

            long before = read(keys(target, "a")).revision;
            keys(target, "a/").deletePrefix(10, TIMEOUT).orThrow();
            assertThat(read(keys(target, "a/")).count).isZero();
            assertThat(read(keys(target, "a")).count).isEqualTo(50);
            assertThat(read(keys(target, "a")).revision)
                    .as("one revision for each page")
                    .isEqualTo(before + 3);
        }
    }
}
