import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.MetaStoreClient;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

class Instance {
    void main(String[] args) throws Exception {
        String name = args[0];
        var peers = Map.of(
                "a", URI.create("http://127.0.0.1:32381"),
                "b", URI.create("http://127.0.0.1:32382"),
                "c", URI.create("http://127.0.0.1:32383"));
        try (MetaStore store = MetaStore.inMemory(Path.of("target", name + ".etcd"))
                .cluster(name, peers)
                .peerSecret(Files.readString(Path.of("target/secret")).strip())
                .start()) {
            MetaStoreClient client = store.client();
            IO.println(name + " is ready");
            try (Lock lock = client.lock("job")) {
                String previous = client.get("holder").map(KeyValue::value).orElse("nobody");
                client.put("holder", name);
                IO.println(name + " has the lock, after " + previous);
                lock.whenLost().join();
            }
        }
    }
}
