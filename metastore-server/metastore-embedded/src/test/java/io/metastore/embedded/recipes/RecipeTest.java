package io.metastore.embedded.recipes;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Leadership;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.recipes.LeaderObserver.Leader;
import io.metastore.embedded.testing.MetaStoreTest;
import io.metastore.embedded.testing.TestCluster;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

@MetaStoreTest(auth = true)
class RecipeTest {
    private static final Duration TTL = Duration.ofHours(1);

    @Test
    void latchCampaignsAgainAndTheObserverFollows(TestCluster cluster, MetaStoreClient client) throws Exception {
        BlockingQueue<Leadership> terms = new LinkedBlockingQueue<>();
        BlockingQueue<Optional<Leader>> seen = new LinkedBlockingQueue<>();
        try (LeaderObserver observer = LeaderObserver.start(client, "job", seen::add)) {
            assertThat(seen.take()).isEmpty();
            try (LeaderLatch latch = LeaderLatch.start(client, "job", "me", terms::add)) {
                Leadership first = terms.take();
                assertThat(seen.take()).contains(new Leader("me", first.fencingToken()));
                first.proclaim("renamed");
                assertThat(seen.take()).contains(new Leader("renamed", first.fencingToken()));

                cluster.expireLease(first.leaseId());

                Leadership second = terms.take();
                assertThat(second.fencingToken()).isGreaterThan(first.fencingToken());
                assertThat(latch.leadership()).contains(second);
            }
            assertThat(client.leader("job")).isEmpty();
            await(() -> observer.leader().isEmpty());
        }
    }

    @Test
    void latchResignsIfItsListenerThrows(MetaStoreClient client) throws Exception {
        CompletableFuture<Leadership> term = new CompletableFuture<>();
        try (LeaderLatch latch = LeaderLatch.start(client, "job", "me", leadership -> {
            term.complete(leadership);
            throw new IllegalStateException("expected by the test");
        })) {
            term.get().whenLost().get();
            assertThat(latch.whenClosed()).isNotDone();
        }
    }

    @Test
    void registrationRecreatesADeletedOrExpiredKey(TestCluster cluster, MetaStoreClient client) throws Exception {
        try (Registration registration = Registration.start(client, "me", "address", TTL)) {
            registration.whenReady().get();
            assertThat(registration.isRegistered()).isTrue();
            client.delete("me");
            await(() -> client.get("me").isPresent());
            cluster.expireLease(client.get("me").orElseThrow().leaseId());
            await(() -> client.get("me").isPresent());
        }
        assertThat(client.get("me")).isEmpty();
    }

    @Test
    void cacheReportsOnlyTheDifferenceAfterACompaction(TestCluster cluster, MetaStoreClient client) throws Exception {
        List.of("same", "changed", "deleted").forEach(key -> client.put(key, "1"));
        BlockingQueue<String> events = new LinkedBlockingQueue<>();
        CompletableFuture<Void> compacted = new CompletableFuture<>();
        try (PrefixCache cache = PrefixCache.start(client, "", event -> {
            events.add(event.key() + "=" + event.current().map(KeyValue::value).orElse("none"));
            compacted.orTimeout(1, TimeUnit.MINUTES).join();
        })) {
            await(() -> !events.isEmpty());
            client.put("changed", "2");
            client.put("changed", "3");
            client.delete("deleted");
            assertThat(client.put("added", "1")).isEqualTo(cluster.compact()).isEqualTo(cluster.compact());
            compacted.complete(null);

            await(() -> events.contains("deleted=none"));
            assertThat(events)
                    .containsExactly("same=1", "changed=1", "deleted=1", "changed=3", "added=1", "deleted=none");
            assertThat(cache.entries()).containsExactlyElementsOf(client.scan(""));
        }
    }

    @Test
    void stopsOnWrongCredentialsAndWithItsClient(URI endpoint) throws Exception {
        List<Recipe> recipes;
        try (RemoteClient anonymous = MetaStore.connect(List.of(endpoint))) {
            startAll(anonymous).forEach(recipe -> assertRejected(Reason.UNAUTHENTICATED, recipe.whenReady()::get));
            recipes = startAll(anonymous.withCredentials(TestCluster.ROOT_USER, TestCluster.ROOT_PASSWORD));
            for (Recipe recipe : recipes) {
                recipe.whenReady().get();
            }
        }
        recipes.forEach(recipe -> assertRejected(Reason.CLOSED, recipe.whenClosed()::get));
    }

    private static List<Recipe> startAll(MetaStoreClient client) {
        return List.of(
                LeaderLatch.start(client, "job", "me"),
                LeaderObserver.start(client, "job", leader -> {}),
                Registration.start(client, "me", "", TTL),
                PrefixCache.start(client, ""));
    }
}
