package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.testing.MetaStoreTest;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.data.StartException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;

@Timeout(120)
class Protobuf3HostTest {
    @Test
    @MetaStoreTest
    void clientOnProtobuf3WritesToTheMember(URI endpoint, MetaStoreClient client) throws Exception {
        assertThrows(
                ClassNotFoundException.class,
                () -> Class.forName("com.google.protobuf.RuntimeVersion"),
                "the host must not have protobuf 4");
        try (Client jetcd = Client.builder().endpoints(endpoint).build()) {
            jetcd.getKVClient()
                    .put(ByteSequence.from("host", UTF_8), ByteSequence.from("protobuf 3", UTF_8))
                    .get();
        }
        assertEquals("protobuf 3", client.get("host").orElseThrow().value());
    }

    @Test
    void memberOnRocksDb10RestartsAndIsRestored(@TempDir Path directory) throws Exception {
        Path data = directory.resolve("data");
        Path backup = directory.resolve("backup.db");
        try (MetaStore store = MetaStore.onDisk(data).start()) {
            store.client().put("host", "RocksDB 10");
        }
        try (MetaStore store = MetaStore.onDisk(data).start()) {
            store.client().admin().snapshot(backup);
        }
        Path copy = directory.resolve("copy");
        try (MetaStore store = MetaStore.onDisk(copy).restoreFrom(backup).start()) {
            assertEquals("RocksDB 10", store.client().get("host").orElseThrow().value());
        }
        assertEquals("10.1.3", RocksDB.rocksdbVersion().toString());
    }

    @Test
    void unshadedServerNamesTheConflictsAndTheRemedy(@TempDir Path dataDir) {
        try (MetaStoreServer server = MetaStoreServer.builder().dataDir(dataDir).build()) {
            String message = assertThrows(StartException.class, server::start).getMessage();
            for (String expected : List.of("protobuf-java 4.", "netty-bom 4.2", "metastore-embedded")) {
                assertTrue(message.contains(expected), message);
            }
        }
    }
}
