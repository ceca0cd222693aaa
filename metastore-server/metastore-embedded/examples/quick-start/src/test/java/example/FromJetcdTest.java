package example;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.Change;
import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Leadership;
import io.metastore.embedded.client.Lease;
import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.client.Scan;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.testing.MetaStoreTest;
import io.metastore.embedded.testing.TestCluster;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.Test;

/** Runs the calls that the manual lists beside jetcd's. */
@MetaStoreTest
class FromJetcdTest {
    @Test
    void readsAndWrites(TestCluster cluster) {
        List<URI> urls = cluster.clientEndpoints();
        try (RemoteClient client = MetaStore.connect(urls)) {
            long revision = client.put("a/1", "v");
            assertTrue(client.async().get("a/1").join().isPresent());
            assertTrue(client.withNamespace("a/").get("1").isPresent());
            assertEquals(1, client.scan("a/").count());
            assertEquals(1, client.read(Query.range("a", "b").keysOnly()).count());
            assertEquals(1, client.count(Query.prefix("a/")));

            Txn update = Txn.when(Condition.versionIs("a/1", 1)).then(Op.put("a/1", "w"), Op.getPrefix("a/"));
            List<KeyValue> entries = client.commit(update).getPrefix("a/");
            assertEquals("w", entries.get(0).value());

            assertEquals(1, client.deletePrefix("a/"));
            Scan old = client.read(Query.key("a/1").atRevision(revision).serializable());
            assertEquals("v", old.iterator().next().value());
        }
    }

    @Test
    void watchesAndCoordinates(MetaStoreClient client) throws InterruptedException {
        BlockingQueue<Change> changes = new LinkedBlockingQueue<>();
        Duration ttl = Duration.ofSeconds(10);
        try (Lease lease = client.grantLease(ttl).keepAlive();
                Lock lock = client.lock("job");
                Leadership leadership = client.campaign("election", "me")) {
            long revision = client.put("a/1", "v", lease) + 1;
            client.watchPrefixChanges("a/", revision, changes::add);
            assertTrue(lock.isHeld() && leadership.isHeld());
        }
        assertEquals("v", changes.take().previous().orElseThrow().value());
        assertEquals(1, client.admin().members().size());
    }
}
