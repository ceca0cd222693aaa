package io.metastore.embedded.recipes;

import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Leadership;
import io.metastore.embedded.client.MetaStoreClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** One instance of a service that uses every recipe, with a record of what its listeners received. */
final class Participant implements LeaderLatch.Listener {
    static final Duration TTL = Duration.ofSeconds(3);
    static final String PREFIX = "data/";
    static final String ELECTION = "job";

    final List<Leadership> terms = new CopyOnWriteArrayList<>();
    final List<Long> observedTokens = new CopyOnWriteArrayList<>();
    final Map<String, KeyValue> replayed = new ConcurrentSkipListMap<>();
    /** Records E when this instance is elected and L when it loses leadership. */
    final List<String> transitions = new CopyOnWriteArrayList<>();

    final String key;
    final LeaderLatch latch;
    final LeaderObserver observer;
    final Registration registration;
    final PrefixCache cache;

    Participant(String name, MetaStoreClient client) {
        key = PREFIX + name;
        latch = LeaderLatch.start(client.withLockTtl(TTL), ELECTION, name, this);
        observer = LeaderObserver.start(
                client, ELECTION, leader -> leader.ifPresent(known -> observedTokens.add(known.fencingToken())));
        registration = Registration.start(client, key, name, TTL);
        cache = PrefixCache.start(
                client,
                PREFIX,
                event -> replayed.compute(
                        event.key(), (same, old) -> event.current().orElse(null)));
    }

    @Override
    public void onElected(Leadership leadership) {
        terms.add(leadership);
        transitions.add("E");
    }

    @Override
    public void onLost() {
        transitions.add("L");
    }

    void close() {
        List.of(latch, observer, registration, cache).forEach(Recipe::close);
    }
}
