package example;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.testing.TestCluster;
import io.metastore.spring.RemoteBuilderCustomizer;
import java.time.Clock;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.bean.override.mockito.MockitoBean;

/** The imported keys arrive before Spring needs them. */
class ImportedKeysTest {
    @DynamicPropertySource
    static void store(DynamicPropertyRegistry properties) {
        TestCluster.shared().client().put("keys/config/feature", "true");
        TestCluster.shared().client().put("keys/config/server.port", "0");
        properties.add("metastore.data-dir", () -> "");
        properties.add("metastore.endpoints", TestCluster.shared()::connectString);
        properties.add("metastore.namespace", () -> "keys/");
    }

    static class Feature {
        @Bean
        @ConditionalOnProperty("feature")
        Object feature() {
            return new Object();
        }
    }

    @Nested
    @SpringBootTest
    @Import(Feature.class)
    class UnrelatedMock {
        @MockitoBean
        Clock clock;

        @Test
        void conditionsSeeTheKeys(@Autowired ApplicationContext context) {
            assertThat(context.containsBean("feature")).isTrue();
        }
    }

    static class Customizer {
        @Bean
        RemoteBuilderCustomizer customizer() {
            return builder -> {};
        }
    }

    @Nested
    @SpringBootTest(webEnvironment = SpringBootTest.WebEnvironment.DEFINED_PORT)
    @Import(Customizer.class)
    class CustomizedClient {
        @Test
        void webServerUsesTheImportedPort(@Value("${local.server.port}") int port) {
            assertThat(port).isNotEqualTo(8080);
        }
    }
}
