package io.metastore.embedded.client;

import static io.metastore.embedded.Checks.assertRejected;
import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.embedded.Checks;
import io.metastore.embedded.MetaStore;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.recipes.LeaderLatch;
import io.metastore.embedded.recipes.Registration;
import io.metastore.embedded.testing.TestCluster;
import java.net.URI;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The application moves from the user blue to the user green, and an operator retires blue. */
@Tag("long")
class RotationTest {
    private static final Duration TTL = Duration.ofHours(1);
    private static final Credentials BLUE = new Credentials("blue", AuthAdmin.PASSWORD);
    private static final Credentials GREEN = new Credentials("green", AuthAdmin.PASSWORD);

    private final TestCluster cluster = TestCluster.start(1);
    private final URI endpoint = cluster.clientEndpoints().get(0);
    private final AuthAdmin admin = new AuthAdmin(endpoint).enable().logIn();
    private final MetaStoreClient root = cluster.client().withCredentials("root", AuthAdmin.PASSWORD);
    private final RemoteClient client = MetaStore.remote(cluster.clientEndpoints())
            .credentials(this::supply)
            .connect();
    private final BlockingQueue<WatchEvent> events = new LinkedBlockingQueue<>();
    private final AtomicInteger supplied = new AtomicInteger();
    /** The supplier throws while this is null. */
    private volatile Credentials credentials = BLUE;

    enum Retirement {
        DELETE_USER("user/delete", "{'name':'blue'}"),
        REVOKE_ROLE("user/revoke", "{'name':'blue','role':'app'}");

        private final String route;
        private final String json;

        Retirement(String route, String json) {
            this.route = route;
            this.json = json;
        }
    }

    RotationTest() throws Exception {
        admin.addAppUser("blue").addAppUser("green");
    }

    @AfterEach
    void close() {
        client.close();
        cluster.close();
    }

    private Credentials supply() {
        Credentials current = credentials;
        supplied.incrementAndGet();
        if (current == null) {
            throw new IllegalStateException("the vault is down");
        }
        return current;
    }

    private void retireBlue(Retirement retirement) throws Exception {
        admin.logIn().post(retirement.route, retirement.json);
    }

    private int watchers() {
        return Checks.watchers(cluster.leader());
    }

    @ParameterizedTest
    @EnumSource
    void keepsLocksLeadershipsRegistrationsAndWatches(Retirement retirement) throws Exception {
        MetaStoreClient app = client.withLockTtl(TTL);
        Lock held = app.lock("job");
        CompletableFuture<Lock> waiter = app.async().lock("job");
        Watch watch = app.watch("k", events::add);
        try (LeaderLatch latch = LeaderLatch.start(app, "election", "me");
                Registration registration = Registration.start(app, "instance", "first", TTL)) {
            await(() -> watchers() == 5);
            Leadership term = latch.leadership().orElseThrow();
            long lease = root.get("instance").orElseThrow().leaseId();

            credentials = GREEN;
            retireBlue(retirement);
            long missed = root.put("k", "");

            await(() -> !events.isEmpty() || watch.whenClosed().isDone());
            assertThat(events).extracting(WatchEvent::revision).containsExactly(missed);
            await(() -> watchers() == 5);
            assertThat(held.isHeld()).isTrue();
            assertThat(latch.leadership()).containsSame(term);
            registration.update("second").get();
            assertThat(root.get("instance").orElseThrow().leaseId()).isEqualTo(lease);
            held.close();
            assertThat(waiter.get().isHeld()).isTrue();
        }
    }

    @Test
    void waitsForASupplierThatLearnsOfTheDeletionLate() throws Exception {
        Lock lock = client.withLockTtl(TTL).lock("job");
        Watch watch = client.watch("k", events::add);
        await(() -> watchers() == 2);

        retireBlue(Retirement.DELETE_USER);
        long missed = root.put("k", "");
        await(() -> watch.whenClosed().isDone()
                || Checks.metric(endpoint, "grpc_server_handled_total", "InvalidArgument\",grpc_method=\"Authenticate")
                        > 0);
        credentials = GREEN;

        await(() -> !events.isEmpty() || watch.whenClosed().isDone());
        assertThat(events).extracting(WatchEvent::revision).containsExactly(missed);
        assertThat(lock.isHeld()).isTrue();
    }

    @Test
    void repeatsADeniedWriteOnceAsTheNewUser() throws Exception {
        client.get("k");
        credentials = GREEN;
        retireBlue(Retirement.REVOKE_ROLE);

        client.put("k", "v");

        assertThat(root.get("k").map(KeyValue::version)).contains(1L);
    }

    @Test
    void repeatsADeniedRenewalAsTheNewUser() throws Exception {
        Lease lease = client.grantLease(TTL);
        client.put("k", "", lease);
        credentials = GREEN;
        retireBlue(Retirement.REVOKE_ROLE);

        lease.keepAlive();

        await(() -> Checks.metric(endpoint, "etcd_debugging_lease_renewed_total", "") > 0);
    }

    @Test
    void denialOfTheCurrentUserIsFinalAndCostsNoLogin() throws Exception {
        Watch watch = client.watch("k", events::add);
        retireBlue(Retirement.REVOKE_ROLE);
        int logins = Checks.metric(endpoint, "grpc_server_started_total", "Authenticate");

        assertRejected(Reason.PERMISSION_DENIED, watch.whenClosed()::get);
        assertRejected(Reason.PERMISSION_DENIED, () -> client.watch("k", events::add));
        assertRejected(Reason.PERMISSION_DENIED, () -> client.put("k", ""));
        assertThat(Checks.metric(endpoint, "grpc_server_started_total", "Authenticate"))
                .isEqualTo(logins);
    }

    @Test
    void denialKeepsTheTokenWhileTheSupplierFails() {
        client.get("k");
        credentials = null;

        assertRejected(Reason.PERMISSION_DENIED, () -> client.put("z", ""));

        assertThat(supplied).hasValue(2);
        assertThat(client.get("k")).isEmpty();
    }

    @Test
    void denialIsFinalAlthoughTheSuppliedUserAlwaysChanges() {
        // Each login is as blue, and the check after it finds green.
        AtomicInteger turn = new AtomicInteger();
        MetaStoreClient changing = client.withCredentials(() -> turn.incrementAndGet() % 2 == 0 ? GREEN : BLUE);

        assertRejected(Reason.PERMISSION_DENIED, () -> changing.put("z", ""));
        assertRejected(Reason.PERMISSION_DENIED, () -> changing.watch("z", events::add));
    }
}
