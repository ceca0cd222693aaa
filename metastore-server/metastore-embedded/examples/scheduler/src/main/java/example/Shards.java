package example;

import io.metastore.embedded.client.*;
import io.metastore.embedded.recipes.*;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

/** One queue per shard. The elected instance spreads the shards over the live instances. */
@Component
class Shards implements AutoCloseable {
    static final int COUNT = 6;
    private static final Duration TTL = Duration.ofSeconds(5);

    final String name;
    final List<WorkQueue> queues;
    private final MetaStoreClient client;
    private final Registration registration;
    private final PrefixCache owners;
    private final LeaderLatch latch;

    Shards(MetaStoreClient client, @Value("${metastore.name}") String name) {
        this.client = client;
        this.name = name;
        queues = IntStream.range(0, COUNT)
                .mapToObj(shard -> WorkQueue.on(client, "queues/" + shard + "/", TTL))
                .toList();
        registration = Registration.start(client, "instances/" + name, name, TTL);
        owners = PrefixCache.start(client, "owners/");
        latch = LeaderLatch.start(client.withLockTtl(TTL), "assigner", name);
    }

    /** The cache can lag, so two instances can briefly share a shard. They still never complete the same job. */
    boolean isMine(int shard) {
        return name.equals(owners.get("owners/" + shard).map(KeyValue::value).orElse(null));
    }

    void assign() {
        latch.leadership().ifPresent(leadership -> client.transact(tx -> spread(tx, leadership)));
    }

    private static int spread(Transaction tx, Leadership leadership) {
        tx.require(leadership.guard());
        List<KeyValue> live = tx.getPrefix("instances/");
        for (int shard = 0; shard < COUNT && !live.isEmpty(); shard++) {
            String owner = live.get(shard % live.size()).value();
            if (!owner.equals(tx.get("owners/" + shard).map(KeyValue::value).orElse(null))) {
                tx.put("owners/" + shard, owner);
            }
        }
        return live.size();
    }

    @Override
    public void close() {
        List.of(registration, latch, owners).forEach(Recipe::close);
        queues.forEach(WorkQueue::close);
    }
}
