package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.metastore.embedded.testing.MetaStoreTest;
import io.metastore.embedded.testing.TestCluster;
import io.metastore.embedded.testing.TestMember;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class FailoverTest {
    private static final ByteSequence KEY = ByteSequence.from("order", UTF_8);
    private static final ByteSequence VALUE = ByteSequence.from("paid", UTF_8);

    @Test
    @MetaStoreTest(members = 3)
    void writeSurvivesLeaderCrash(TestCluster cluster) throws Exception {
        try (Client jetcd =
                Client.builder().endpoints(cluster.clientEndpoints()).build()) {
            jetcd.getKVClient().put(KEY, VALUE).get();

            TestMember crashed = cluster.leader();
            crashed.kill();

            assertNotEquals(crashed, cluster.leader());
            assertEquals(
                    VALUE, jetcd.getKVClient().get(KEY).get().getKvs().get(0).getValue());
        }
    }

    @Test
    @MetaStoreTest(tls = true, auth = true)
    void connectsWithTlsAndPassword(TestCluster cluster) throws Exception {
        try (Client jetcd = Client.builder()
                .endpoints(cluster.clientEndpoints())
                .authority("localhost")
                .sslContext(tls -> tls.trustManager(cluster.certificate().toFile()))
                .user(ByteSequence.from(TestCluster.ROOT_USER, UTF_8))
                .password(ByteSequence.from(TestCluster.ROOT_PASSWORD, UTF_8))
                .build()) {
            jetcd.getKVClient().put(KEY, VALUE).get();
        }
        assertEquals("paid", cluster.client().get("order").orElseThrow().value());
    }
}
