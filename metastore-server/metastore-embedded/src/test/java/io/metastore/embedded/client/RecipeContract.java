package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.Checks;
import io.metastore.embedded.recipes.LeaderLatch;
import io.metastore.embedded.recipes.LeaderObserver;
import io.metastore.embedded.recipes.LeaderObserver.Leader;
import io.metastore.embedded.recipes.PrefixCache;
import io.metastore.embedded.recipes.Registration;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

abstract class RecipeContract {
    private static final Duration TTL = Duration.ofHours(1);

    private final Backend backend;
    private final MetaStoreClient client;

    RecipeContract(Backend backend) {
        this.backend = backend;
        this.client = backend.client();
    }

    @Test
    void latchCampaignsAgainAndTheObserverFollows() throws Exception {
        BlockingQueue<Leadership> terms = new LinkedBlockingQueue<>();
        BlockingQueue<Optional<Leader>> seen = new LinkedBlockingQueue<>();
        client.put("job/shards", "not a candidate");
        client.put("job/42", "no candidate either, because it has no lease");
        client.withLockTtl(TTL).campaign("job/eu", "leader of another election");
        try (LeaderObserver observer = LeaderObserver.start(client, "job", seen::add)) {
            assertThat(seen.take()).isEmpty();
            try (LeaderLatch latch = LeaderLatch.start(client, "job", "me", terms::add)) {
                Leadership first = terms.take();
                assertThat(seen.take()).contains(new Leader("me", first.fencingToken()));
                first.proclaim("renamed");
                assertThat(seen.take()).contains(new Leader("renamed", first.fencingToken()));

                revoke(first.leaseId());

                Leadership second = terms.take();
                assertThat(second.fencingToken()).isGreaterThan(first.fencingToken());
                assertThat(latch.leadership()).contains(second);
            }
            assertThat(client.leader("job")).isEmpty();
            await(() -> observer.leader().isEmpty());
        }
    }

    @Test
    void latchResignsIfItsListenerThrows() throws Exception {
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
    void registrationRecreatesADeletedOrExpiredKey() throws Exception {
        try (Registration registration = Registration.start(client, "me", "address", TTL)) {
            registration.whenReady().get();
            assertThat(registration.isRegistered()).isTrue();
            client.delete("me");
            await(() -> client.get("me").isPresent());
            revoke(client.get("me").orElseThrow().leaseId());
            await(() -> client.get("me").isPresent());
        }
        assertThat(client.get("me")).isEmpty();
    }

    @Test
    void cacheReportsOnlyTheDifferenceAfterACompaction() throws Exception {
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
            client.compact(client.put("added", "1"));
            compacted.complete(null);

            await(() -> events.contains("deleted=none"));
            assertThat(events)
                    .containsExactly("same=1", "changed=1", "deleted=1", "changed=3", "added=1", "deleted=none");
            assertThat(cache.entries()).containsExactlyElementsOf(client.scan(""));
        }
    }

    @Test
    void recipesStayInTheirNamespaceAcrossARestart() throws Exception {
        MetaStoreClient app = client.withNamespace("app/").withLockTtl(TTL);
        client.campaign("job", "outside");
        try (LeaderLatch latch = LeaderLatch.start(app, "job", "inside");
                LeaderObserver observer = LeaderObserver.start(app, "job", leader -> {});
                Registration registration = Registration.start(app, "nodes/me", "", TTL);
                PrefixCache cache = PrefixCache.start(app, "nodes/")) {
            await(() -> latch.leadership().isPresent()
                    && registration.isRegistered()
                    && observer.leader().isPresent());
            Leadership term = latch.leadership().orElseThrow();

            backend.restart();

            assertThat(app.commit(Txn.when(term.guard()).then(Op.put("nodes/new", "")))
                            .succeeded())
                    .isTrue();
            await(() -> cache.entries().size() == 2 && cache.isCurrent());
            assertThat(cache.entries()).extracting(KeyValue::key).containsExactly("nodes/me", "nodes/new");
            assertThat(observer.leader().map(Leader::value))
                    .isEqualTo(client.leader("app/job"))
                    .contains("inside");
        }
        assertThat(client.scan("app/")).extracting(KeyValue::key).containsExactly("app/nodes/new");
    }

    private void revoke(long leaseId) throws Exception {
        Checks.post(backend.endpoint(), "lease/revoke", "{'ID':'" + leaseId + "'}");
    }
}
