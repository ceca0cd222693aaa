import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.WatchEvent;
import java.time.Duration;
import java.util.concurrent.LinkedBlockingQueue;

class Basics {
    void main() throws InterruptedException {
        try (MetaStore store = MetaStore.inMemory().start()) {
            MetaStoreClient client = store.client();

            long revision = client.put("config/color", "red");
            IO.println(client.get("config/color").orElseThrow().value() + " at revision " + revision);

            var events = new LinkedBlockingQueue<WatchEvent>();
            client.watchPrefix("config/", events::add);
            client.put("config/color", "blue");
            WatchEvent event = events.take();
            IO.println(event.key() + " changed at revision " + event.revision());

            try (Lock lock = client.lock("job")) {
                IO.println("held: " + lock.isHeld());
                IO.println("free for others: "
                        + client.tryLock("job", Duration.ZERO).isPresent());
            }
        }
    }
}
