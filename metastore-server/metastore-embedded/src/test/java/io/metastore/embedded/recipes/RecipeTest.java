package io.metastore.embedded.recipes;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.util.Throwables.getStackTrace;

import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.Credentials;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Leadership;
import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.Op;
import io.metastore.embedded.client.RemoteClient;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.client.WatchEvent;
import io.metastore.embedded.testing.MetaStoreTest;
import io.metastore.embedded.testing.TestCluster;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@MetaStoreTest(auth = true)
@Tag("long")
class RecipeTest {
    private static final Duration TTL = Duration.ofHours(1);

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void closeReturnsButAdmitsNoSuccessorWhileAListenerBlocks(boolean blocksWhenElected, MetaStoreClient client)
            throws Exception {
        CompletableFuture<Void> never = new CompletableFuture<>();
        LeaderLatch latch = LeaderLatch.start(client.withLockTtl(TTL), "job", "me", new LeaderLatch.Listener() {
            @Override
            public void onElected(Leadership leadership) {
                if (blocksWhenElected) {
                    never.join();
                }
            }

            @Override
            public void onLost() {
                never.join();
            }
        });
        await(() -> latch.leadership().isPresent());

        CompletableFuture.runAsync(latch::close).get();

        assertThat(client.leader("job")).contains("me");
        assertThat(latch.leadership()).isEmpty();
        never.complete(null);
        latch.whenClosed().get();
        assertThat(client.leader("job")).isEmpty();
    }

    @Test
    void closeInTheListenerEndsItsTerm(MetaStoreClient client) throws Exception {
        CompletableFuture<LeaderLatch> latch = new CompletableFuture<>();
        CompletableFuture<Boolean> heldAfterClose = new CompletableFuture<>();
        latch.complete(LeaderLatch.start(client.withLockTtl(TTL), "job", "me", leadership -> {
            latch.join().close();
            heldAfterClose.complete(leadership.isHeld());
            leadership.whenLost().join();
        }));
        assertThat(heldAfterClose.get())
                .as("onLost gets its chance before a successor")
                .isTrue();
        await(() -> client.leader("job").isEmpty());
    }

    @Test
    void closingTheLeadershipRevokesItsLeaseAfterOnLost(MetaStoreClient client) throws Exception {
        CompletableFuture<Leadership> term = new CompletableFuture<>();
        CompletableFuture<Boolean> guardedInOnLost = new CompletableFuture<>();
        try (LeaderLatch latch = LeaderLatch.start(client.withLockTtl(TTL), "job", "me", new LeaderLatch.Listener() {
            @Override
            public void onElected(Leadership leadership) {
                term.complete(leadership);
            }

            @Override
            public void onLost() {
                guardedInOnLost.complete(
                        client.commit(Txn.when(term.join().guard()).then(Op.put("last", "")))
                                .succeeded());
            }
        })) {
            term.get().close();

            assertThat(term.get().isHeld()).isFalse();
            assertThat(guardedInOnLost.get()).isTrue();
            await(() -> latch.leadership().isPresent());
            assertThat(latch.leadership().orElseThrow().fencingToken())
                    .isGreaterThan(term.get().fencingToken());
        }
    }

    @Test
    void closedWaitersHaveLeftTheQueue(URI endpoint, MetaStoreClient other) throws Exception {
        other.campaign("job", "leader");
        try (RemoteClient client = MetaStore.remote(List.of(endpoint))
                .credentials(TestCluster.ROOT_USER, TestCluster.ROOT_PASSWORD)
                .connect()) {
            LeaderLatch latch = LeaderLatch.start(client, "job", "latch");
            client.async().campaign("job", "plain");
            await(() -> other.scan("job/").count() == 3);
            latch.close();
            assertThat(other.scan("job/").count()).isEqualTo(2);
        }
        assertThat(other.scan("job/").count()).isOne();
    }

    @Test
    void cacheSurvivesAnyThrowableFromItsListener(MetaStoreClient client) throws Exception {
        client.put("listed", "");
        try (PrefixCache cache = PrefixCache.start(client, "", event -> {
            throw new LinkageError("expected by the test");
        })) {
            cache.whenReady().get();
            client.put("first", "");
            client.put("second", "");
            await(() -> cache.entries().size() == 3);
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

    @Test
    void updatedValueKeepsItsLeaseAndSurvivesItsLoss(TestCluster cluster, MetaStoreClient client) throws Exception {
        Registration registration = Registration.start(client, "me", "first", TTL);
        registration.whenReady().get();
        long lease = client.get("me").orElseThrow().leaseId();

        CompletableFuture<Void> superseded = registration.update("second");
        registration.update("third").get();
        superseded.get();
        assertThat(client.get("me").orElseThrow())
                .extracting(KeyValue::value, KeyValue::leaseId)
                .containsExactly("third", lease);
        assertRejected(Reason.INVALID_REQUEST, registration.update(new byte[1_800_000])::get);

        cluster.expireLease(lease);
        await(() -> client.get("me").isPresent());
        assertThat(client.get("me").map(KeyValue::value)).contains("third");

        registration.close();
        assertRejected(Reason.CLOSED, registration.update("late")::get);
        assertThat(client.get("me")).isEmpty();
    }

    @Test
    void lockAndWatchSurviveARotationThatTheSupplierLearnsLate(TestCluster cluster, URI endpoint) throws Exception {
        cluster.addUser("app", "old", "app/");
        AtomicReference<String> password = new AtomicReference<>("old");
        Semaphore logins = new Semaphore(0);
        try (RemoteClient client = MetaStore.remote(List.of(endpoint))
                .credentials(() -> {
                    Credentials credentials = new Credentials("app", password.get());
                    logins.release();
                    return credentials;
                })
                .connect()) {
            Lock lock = client.withLockTtl(TTL).lock("app/job");
            CompletableFuture<WatchEvent> event = new CompletableFuture<>();
            client.watch("app/k", event::complete);
            logins.drainPermits();

            cluster.changePassword("app", "new");
            CompletableFuture<Watch> added = client.async().watch("app/other", other -> {});
            logins.acquire();
            password.set("new");

            added.get();
            assertThat(client.commit(Txn.onlyIf(lock.guard()).then(Op.put("app/k", "")))
                            .succeeded())
                    .isTrue();
            event.get();
            assertThat(lock.isHeld()).isTrue();
        }
    }

    @Test
    void firstLoginOfASupplierFailsAtOnceAndShowsNoSecret(MetaStoreClient root) {
        Credentials wrong = new Credentials("root", "hunter2");
        assertThat(wrong.toString()).doesNotContain("hunter2");
        assertRejected(
                Reason.UNAUTHENTICATED, () -> root.withCredentials(() -> wrong).get("k"));

        MetaStoreClient broken = root.withCredentials(() -> {
            throw new IllegalStateException("cannot parse hunter2");
        });
        assertThat(getStackTrace(catchThrowable(() -> broken.get("k"))))
                .contains("supplier failed with java.lang.IllegalStateException")
                .doesNotContain("hunter2");
    }

    @Test
    void closeFailsTheCallsThatWaitForASupplier(URI endpoint) {
        CompletableFuture<Credentials> never = new CompletableFuture<>();
        RemoteClient client =
                MetaStore.remote(List.of(endpoint)).credentials(never::join).connect();
        CompletableFuture<?> read = client.async().get("k");
        client.close();
        assertRejected(Reason.CLOSED, read::get);
        never.cancel(false);
    }

    private static List<Recipe> startAll(MetaStoreClient client) {
        return List.of(
                LeaderLatch.start(client, "job", "me"),
                LeaderObserver.start(client, "job", leader -> {}),
                Registration.start(client, "me", "", TTL),
                PrefixCache.start(client, ""));
    }
}
