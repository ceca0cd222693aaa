import io.metastore.embedded.*;
import io.metastore.embedded.client.*;
import io.metastore.embedded.recipes.*;
import io.metastore.embedded.testing.*;
import java.net.*;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.function.BooleanSupplier;

/** A program written against metastore-embedded at commit c8131157. */
public class ReleasedClientApi {
    private static final Duration TTL = Duration.ofSeconds(20);

    public static void main(String[] args) throws Exception {
        try (TestCluster cluster = TestCluster.builder().tls(true).auth(true).start();
                RemoteClient client = MetaStore.remote(cluster.clientEndpoints())
                        .trustedCa(cluster.certificate())
                        .credentials(TestCluster.ROOT_USER, TestCluster.ROOT_PASSWORD)
                        .timeout(Duration.ofSeconds(30))
                        .connect()) {
            election(cluster, client.withLockTtl(TTL));
            discovery(cluster, client);
            maintenance(client);
        }
        membership();
        System.out.println("ok");
    }

    private static void election(TestCluster cluster, MetaStoreClient client) throws Exception {
        BlockingQueue<String> calls = new LinkedBlockingQueue<>();
        LeaderLatch.Listener listener = new LeaderLatch.Listener() {
            @Override
            public void onElected(Leadership leadership) {
                calls.add("elected");
            }

            @Override
            public void onLost() {
                calls.add("lost");
            }
        };
        try (LeaderObserver observer = LeaderObserver.start(client, "job", leader -> {});
                LeaderLatch a = LeaderLatch.start(client, "job", "a", listener)) {
            check("elected".equals(calls.poll(30, TimeUnit.SECONDS)), "onElected");
            Leadership first = a.leadership().orElseThrow();
            check(first.isHeld(), "isHeld");
            try (LeaderLatch b = LeaderLatch.start(client, "job", "b")) {
                await(() -> client.scan("job/").count() == 2, "second candidate");
                check(b.leadership().isEmpty(), "one leader");
                cluster.expireLease(first.leaseId());
                check("lost".equals(calls.poll(30, TimeUnit.SECONDS)) && !first.isHeld(), "onLost");
                await(
                        () -> observer.leader()
                                .filter(leader -> leader.value().equals("b"))
                                .isPresent(),
                        "observer");
                check(observer.leader().orElseThrow().fencingToken() > first.fencingToken(), "fencing token");
            }
            check("elected".equals(calls.poll(30, TimeUnit.SECONDS)), "second campaign");
        }
    }

    private static void discovery(TestCluster cluster, MetaStoreClient client) throws Exception {
        Queue<WatchEvent> events = new ConcurrentLinkedQueue<>();
        try (PrefixCache cache = PrefixCache.start(client, "instances/", events::add)) {
            cache.whenReady().get(30, TimeUnit.SECONDS);
            Registration registration = Registration.start(client, "instances/a", "address", TTL);
            registration.whenReady().get(30, TimeUnit.SECONDS);
            check(registration.isRegistered(), "isRegistered");
            await(() -> cache.get("instances/a").isPresent(), "cache");
            long lease = cache.entries().get(0).leaseId();
            cluster.expireLease(lease);
            await(
                    () -> cache.get("instances/a")
                            .filter(entry -> entry.leaseId() != lease)
                            .isPresent(),
                    "new lease");
            check(events.stream().anyMatch(WatchEvent::isDelete), "cache listener");
            registration.close();
            registration.whenClosed().get(30, TimeUnit.SECONDS);
            await(() -> cache.entries().isEmpty(), "deregistration");
        }
        Lease lease = client.grantLease(TTL);
        check(lease.isAlive(), "isAlive");
        lease.close();
        check(!lease.isAlive(), "closed lease");
    }

    private static void maintenance(MetaStoreClient client) throws Exception {
        Admin admin = client.admin();
        long revision = client.put("key", "value");
        MemberStatus status = admin.status();
        check(status.revision() >= revision && status.leaderId() == status.memberId() && !status.learner(), "status");
        admin.disarm(new Alarm(status.memberId(), Alarm.Kind.NO_SPACE));
        admin.reclaimSpace();
        check(admin.alarms().isEmpty() && client.get("key").isPresent(), "reclaimSpace");
        Path file = Files.createTempFile("released", ".db");
        try {
            admin.snapshot(file);
            check(Files.size(file) > 0, "snapshot");
        } finally {
            Files.delete(file);
        }
    }

    private static void membership() throws Exception {
        try (MetaStore a = MetaStore.inMemory()
                        .listen(freeUrl())
                        .cluster("a", Map.of("a", freeUrl()))
                        .retainAllHistory()
                        .start();
                RemoteClient client =
                        MetaStore.connect(a.clientEndpoints().get(0).toString())) {
            client.put("key", "value");
            URI peer = freeUrl();
            try (MetaStore b = MetaStore.inMemory()
                    .retainHistory(Duration.ofHours(1))
                    .join("b", peer, client)
                    .start()) {
                check(b.client().get("key").orElseThrow().value().equals("value"), "joined data");
                check(
                        client.admin().members().stream()
                                .anyMatch(m -> m.name().equals("b")
                                        && !m.learner()
                                        && m.peerUrls().contains(peer)),
                        "voter");
                b.leave();
            }
            ClusterMember learner = client.admin().addLearner(freeUrl());
            check(learner.learner(), "addLearner");
            client.admin().remove(learner.id());
            check(a.client().admin().members().size() == 1, "leave and remove");
            try {
                client.admin().promote(learner.id());
                check(false, "promotion of a removed member");
            } catch (RejectedException expected) {
                check(expected.reason() == MetaStoreException.Reason.INVALID_REQUEST, "reason");
            }
        }
    }

    private static URI freeUrl() throws Exception {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            return URI.create("http://127.0.0.1:" + socket.getLocalPort());
        }
    }

    private static void await(BooleanSupplier condition, String what) throws InterruptedException {
        for (int i = 0; !condition.getAsBoolean(); i++) {
            check(i < 600, what);
            Thread.sleep(50);
        }
    }

    private static void check(boolean holds, String what) {
        if (!holds) throw new AssertionError(what);
    }
}
