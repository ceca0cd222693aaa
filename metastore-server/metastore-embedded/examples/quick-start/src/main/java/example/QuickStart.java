package example;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.WatchEvent;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** Writes, reads and watches a key. */
public final class QuickStart {
    private QuickStart() {}

    public static void main(String[] args) throws InterruptedException {
        BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
        try (MetaStore store = MetaStore.inMemory().start()) {
            MetaStoreClient client = store.client();
            client.watch("greeting", events::add);
            client.put("greeting", "hello");
            System.out.println(client.get("greeting").orElseThrow().value());
            System.out.println(events.take());
        }
    }
}
