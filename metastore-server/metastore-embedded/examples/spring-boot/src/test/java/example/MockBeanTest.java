package example;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.client.MetaStoreClient;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.SpringBootTest;

/** Only Spring Boot 3 has this annotation. */
@SpringBootTest(properties = "metastore.data-dir=target/mocked.etcd")
@SuppressWarnings("removal")
class MockBeanTest {
    @org.springframework.boot.test.mock.mockito.MockBean
    MetaStoreClient client;

    @Test
    void opensNoStore() {
        assertThat(Path.of("target/mocked.etcd")).doesNotExist();
    }
}
