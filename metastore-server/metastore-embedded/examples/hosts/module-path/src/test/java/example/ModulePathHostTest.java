package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.testing.MetaStoreTest;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class ModulePathHostTest {
    @Test
    void memberRunsAsANamedModule(@TempDir Path dataDir) {
        assertEquals("metastore.embedded", MetaStore.class.getModule().getName());
        assertEquals(1, StartCounter.count(dataDir));
        assertEquals(2, StartCounter.count(dataDir));
    }

    @Test
    @MetaStoreTest
    void junitStartsACluster(MetaStoreClient client) {
        client.put("k", "v");
        assertEquals("v", client.get("k").orElseThrow().value());
    }
}
