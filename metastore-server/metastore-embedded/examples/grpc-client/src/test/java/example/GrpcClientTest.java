package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.metastore.embedded.testing.MetaStoreTest;
import io.metastore.embedded.testing.TestCluster;
import org.junit.jupiter.api.Test;

class GrpcClientTest {
    @Test
    @MetaStoreTest
    void readsItsWrite(TestCluster cluster) {
        String endpoint = cluster.clientEndpoints().getFirst().getAuthority();

        assertEquals("hello", GrpcClient.greet(endpoint));
        assertEquals("hello", cluster.client().get("greeting").orElseThrow().value());
    }
}
