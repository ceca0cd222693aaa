import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.MetaStoreClient;

void main(String[] args) throws Exception {
    String name = args[0];
    var peers = Map.of(
            "a", URI.create("http://127.0.0.1:23801"),
            "b", URI.create("http://127.0.0.1:23802"),
            "c", URI.create("http://127.0.0.1:23803"));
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
