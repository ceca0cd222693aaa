package io.metastore.bench.load;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.bench.client.http2.ClientEventLoop;
import io.metastore.bench.client.http2.Endpoint;
import io.metastore.server.MetaStoreServer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class DeleteLoadTest {
    private static final Duration LIMIT = Duration.ofSeconds(30);

    private static Loads keys(LoadTarget target, String prefix) {
        return new Loads(target, new KeySpace(prefix, 25), 1);
    }

    private static long callsToDelete(Loads keys, int pageKeys) {
        LoadResult result = keys.deletePrefix(pageKeys, LIMIT);
        assertThat(result.errorTexts()).isEmpty();
        return result.operations();
    }

    @Test
    void deletesItsPrefixPageByPageAndNothingBesideIt(@TempDir Path dir) throws Exception {
        try (MetaStoreServer server =
                        MetaStoreServer.builder().dataDir(dir).build().start();
                LoadTarget target = LoadTarget.of(
                        new ClientEventLoop(),
                        Endpoint.parse(server.clientEndpoints().get(0).toString()),
                        1,
                        0)) {
            for (String prefix : List.of("a.", "a/", "a0")) {
                assertThat(keys(target, prefix).fill(5, 1, LIMIT).errorTexts()).isEmpty();
            }

            // A list and a delete for each page, and a list that finds nothing.
            assertThat(callsToDelete(keys(target, "a/"), 10)).isEqualTo(2 * 3 + 1);
            assertThat(callsToDelete(keys(target, "a/"), 10)).isEqualTo(1);
            assertThat(callsToDelete(keys(target, "a"), 1))
                    .as("the 50 beside it")
                    .isEqualTo(2 * 50 + 1);
        }
    }
}
