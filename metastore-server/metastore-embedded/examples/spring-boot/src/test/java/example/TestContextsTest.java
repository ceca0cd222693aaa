package example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.verify;

import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.testing.TestCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.autoconfigure.json.JsonTest;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.DynamicPropertyRegistrar;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

/** None of these tests opens the store of the service's properties, although the service imports its configuration from there. */
class TestContextsTest {
    private static final String UNUSED = "target/unused.etcd";

    @Nested
    @JsonTest(properties = "metastore.data-dir=" + UNUSED)
    class Slice {
        @Test
        void opensNoStore() {
            assertThat(Path.of(UNUSED)).doesNotExist();
        }
    }

    @Nested
    @SpringBootTest(properties = "metastore.data-dir=" + UNUSED)
    class MockedClient {
        @MockitoBean
        MetaStoreClient client;

        @Test
        void opensNoStore() {
            assertThat(Path.of(UNUSED)).doesNotExist();
            verify(client, never()).connectionState();
        }
    }

    static class SharedCluster {
        @Bean
        DynamicPropertyRegistrar endpoints() {
            TestCluster.shared().client().put("config/greeting.name", "Grace");
            return properties -> {
                properties.add("metastore.data-dir", () -> "");
                properties.add("metastore.endpoints", TestCluster.shared()::connectString);
            };
        }
    }

    @Nested
    @SpringBootTest(properties = "metastore.data-dir=" + UNUSED)
    @Import(SharedCluster.class)
    class OwnCluster {
        @Test
        void importsFromItAndWritesToIt(@Autowired Greeting greeting, @Autowired MetaStoreClient client) {
            client.put("orders/1", "paid");

            assertThat(greeting.greet()).isEqualTo("Hello, Grace");
            assertThat(TestCluster.shared().client().get("orders/1")).isPresent();
            assertThat(Path.of(UNUSED)).doesNotExist();
        }
    }
}
