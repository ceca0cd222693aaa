package example;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.client.MetaStoreClient;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

@SpringBootTest(properties = {"metastore.data-dir=", "metastore.temporary=true"})
class TemporaryMemberTest {
    @Test
    void storeStartsEmpty(@Autowired MetaStoreClient client) {
        assertThat(client.putIfAbsent("orders/1", "paid")).isTrue();
    }
}
