package io.metastore.embedded;

import static io.metastore.embedded.Checks.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.client.ClusterMember;
import io.metastore.embedded.client.ConnectionState;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.recipes.LeaderLatch;
import io.metastore.embedded.recipes.Registration;
import io.metastore.embedded.testing.Ports;
import io.metastore.embedded.testing.TestCluster;
import io.metastore.server.internal.base.files.FileTrees;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The same builder call on every instance, through the events of a service's life. */
@Tag("long")
@Execution(ExecutionMode.CONCURRENT)
class EmbeddedClusterTest {
    private static final String SECRET = "s3".repeat(16);

    private final Map<String, URI> peers = Map.of("a", Ports.freeUrl(), "b", Ports.freeUrl(), "c", Ports.freeUrl());
    private final Map<String, MetaStore> running = new HashMap<>();

    @TempDir
    Path directory;

    @AfterEach
    void stopAll() {
        running.values().forEach(MetaStore::close);
        running.clear();
    }

    private MetaStore.Builder member(String name) {
        return MetaStore.inMemory(directory.resolve(name)).peerSecret(SECRET).cluster(name, peers);
    }

    private MetaStoreClient ready(String name) throws Exception {
        return running.get(name).whenReady().get().client();
    }

    private void loseDisk(String name) throws Exception {
        running.remove(name).close();
        try (Stream<Path> files = Files.walk(directory.resolve(name))) {
            files.sorted(Comparator.reverseOrder())
                    .forEach(file -> file.toFile().delete());
        }
    }

    private String valueOn(String name) throws Exception {
        return ready(name).get("k").orElseThrow().value();
    }

    private Path backupOf(String value) throws Exception {
        Path file = directory.resolve("backup.db");
        try (MetaStore store = MetaStore.inMemory().start()) {
            store.client().put("k", value);
            store.client().admin().snapshot(file);
        }
        return file;
    }

    @Test
    void growsAndReplacesALostDisk() throws Exception {
        running.put(
                "a",
                MetaStore.inMemory(directory.resolve("a"))
                        .peerSecret(SECRET)
                        .cluster("a", Map.of("a", peers.get("a")))
                        .start());
        ready("a").put("k", "v");
        running.put("b", member("b").start());
        running.put("c", member("c").start());

        loseDisk("a");
        running.put("a", member("a").start());

        assertThat(valueOn("a")).isEqualTo("v");
        assertThat(ready("a").admin().members()).hasSize(3).noneMatch(ClusterMember::learner);
    }

    @Test
    @Timeout(value = 4, unit = TimeUnit.MINUTES)
    void backupTakesEffectOnce() throws Exception {
        Path backup = backupOf("old");
        // The members that do not restore must not found an empty cluster meanwhile.
        running.put("c", member("c").restoreFrom(backup).startAsync());
        running.put(
                "b",
                MetaStore.onDisk(directory.resolve("b"))
                        .peerSecret(SECRET)
                        .cluster("b", peers)
                        .restoreFrom(backup)
                        .startAsync());
        running.put("a", member("a").restoreFrom(backup).startAsync());
        assertThat(ready("a").admin().members())
                .filteredOn(member -> !member.learner())
                .hasSizeGreaterThan(1);
        assertThat(directory.resolve("a/member/only-copy")).doesNotExist();
        for (String name : peers.keySet()) {
            assertThat(valueOn(name)).isEqualTo("old");
        }
        assertThat(ready("a").put("k", "new")).as("the revision").isGreaterThan(1_000_000);

        stopAll();
        peers.keySet()
                .forEach(name ->
                        running.put(name, member(name).restoreFrom(backup).startAsync()));
        for (String name : peers.keySet()) {
            assertThat(valueOn(name)).isEqualTo("new");
        }

        loseDisk("a");
        running.put("a", member("a").restoreFrom(backup).startAsync());
        assertThat(valueOn("a")).isEqualTo("new");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void soleMemberRestoresAfterAFailedAndAKilledAttempt(boolean onDisk) throws Exception {
        Path data = directory.resolve("a");
        MetaStore.Builder builder = onDisk ? MetaStore.onDisk(data) : MetaStore.inMemory(data);
        Path backup = backupOf("old");
        byte[] damaged = Files.readAllBytes(backup);
        damaged[damaged.length / 2] ^= 1;
        assertFails(builder.restoreFrom(directory.resolve("missing")), StartupException.Reason.RESTORE_FAILED);
        assertFails(
                builder.restoreFrom(Files.write(directory.resolve("damaged"), damaged)),
                StartupException.Reason.RESTORE_FAILED);
        Files.createDirectories(data.resolve("restoring/member"));

        try (MetaStore store = builder.restoreFrom(backup).start()) {
            assertThat(store.client().compareAndSwap("k", "old", "new")).isTrue();
        }
        Files.delete(backup);
        try (MetaStore store = builder.start()) {
            assertThat(store.client().get("k").orElseThrow().value()).isEqualTo("new");
        }
    }

    @Test
    void restoredMemberWaitsForASecondVoterOnlyUntilItHasServed() throws Exception {
        Path backup = backupOf("old");
        MetaStore.inMemory(directory.resolve("a"))
                .peerSecret(SECRET)
                .cluster("a", Map.of("a", peers.get("a")))
                .restoreFrom(backup)
                .start()
                .close();

        running.put("a", member("a").restoreFrom(backup).startAsync());

        assertThat(valueOn("a")).isEqualTo("old");
    }

    @Test
    void membersWaitUntilAllOfThemStartFromTheBackup() throws Exception {
        Path backup = backupOf("old");
        running.put("a", member("a").restoreFrom(backup).startAsync());
        running.put("b", member("b").startAsync());
        running.put("c", member("c").startAsync());
        // Founding would take two seconds.
        assertThatThrownBy(() -> running.get("b").whenReady().get(8, TimeUnit.SECONDS))
                .isInstanceOf(TimeoutException.class);
        assertThat(running.get("a").whenReady()).isNotDone();

        for (String name : List.of("b", "c")) {
            running.get(name).close();
            running.put(name, member(name).restoreFrom(backup).startAsync());
        }

        assertThat(valueOn("c")).isEqualTo("old");
    }

    @Test
    void backupReplacesNoStateThatLacksOnlyItsRaftFiles() throws Exception {
        Path data = directory.resolve("a");
        Path backup = backupOf("old");
        try (MetaStore store = MetaStore.onDisk(data).start()) {
            store.client().put("k", "new");
            assertFails(MetaStore.onDisk(data).restoreFrom(backup), StartupException.Reason.DIRECTORY_IN_USE);
        }
        Files.move(data.resolve("member/raft"), directory.resolve("raft"));

        assertThatThrownBy(
                        () -> MetaStore.onDisk(data).restoreFrom(backup).start().close())
                .isInstanceOf(StartupException.class);

        FileTrees.delete(data.resolve("member/raft"));
        Files.move(directory.resolve("raft"), data.resolve("member/raft"));
        running.put("a", MetaStore.onDisk(data).restoreFrom(backup).start());
        assertThat(valueOn("a")).isEqualTo("new");
    }

    @Test
    void restoreIsRefusedIfItWouldSplitTheClusterOrFillTheHeap() throws Exception {
        Path backup = directory.resolve("large.db");
        try (MetaStore store = MetaStore.inMemory().start()) {
            for (int i = 0; i < 16; i++) {
                store.client().put("k" + i, new byte[1 << 20]);
            }
            store.client().admin().snapshot(backup);
        }
        assertThatThrownBy(member("a").flags("--membership-checks=false").restoreFrom(backup)::start)
                .hasMessageContaining("only with --initial-cluster-state=auto");
        assertFails(
                MetaStore.inMemory().flags("--memory-budget=32MiB").restoreFrom(backup),
                StartupException.Reason.RESTORE_FAILED);
    }

    @Test
    void failedStartHasAReason() throws Exception {
        URI port = Ports.freeUrl();
        Map<String, URI> two = Map.of("a", peers.get("a"), "b", peers.get("b"));
        MetaStore.Builder b = MetaStore.inMemory(directory.resolve("b"))
                .peerSecret(SECRET)
                .cluster("b", two)
                .flags("--initial-cluster-state=new");
        running.put(
                "a",
                MetaStore.inMemory(directory.resolve("a"))
                        .listen(port)
                        .peerSecret(SECRET)
                        .cluster("a", two)
                        .startAsync());
        running.put("b", b.startAsync());
        ready("a").put("k", "v");
        ready("b");

        assertFails(MetaStore.inMemory(directory.resolve("a")), StartupException.Reason.DIRECTORY_IN_USE);
        assertFails(MetaStore.inMemory().listen(port), StartupException.Reason.ADDRESS_UNAVAILABLE);
        assertFails(
                MetaStore.inMemory().peerSecret(SECRET).cluster("x", Map.of("x", port)),
                StartupException.Reason.ADDRESS_UNAVAILABLE);
        running.get("b").leave();
        assertFails(b, StartupException.Reason.REMOVED);

        MetaStore waiting = MetaStore.inMemory()
                .peerSecret(SECRET)
                .cluster("x", Map.of("x", Ports.freeUrl(), "y", Ports.freeUrl()))
                .startAsync();
        assertThat(waiting.client().connectionState()).isEqualTo(ConnectionState.CONNECTING);
        waiting.close();
        assertThatThrownBy(() -> waiting.whenReady().get())
                .cause()
                .isInstanceOfSatisfying(
                        StartupException.class,
                        failure -> assertThat(failure.reason()).isEqualTo(StartupException.Reason.CANCELLED));
    }

    @Test
    @Timeout(value = 4, unit = TimeUnit.MINUTES)
    void peerSecretIsTurnedOnByARollingRestartAndOffByAFullStop() throws Exception {
        startWithoutSecret();
        ready("a").put("k", "v");
        for (String name : peers.keySet()) {
            assertThat(refusingPlaintext()).isZero();
            restart(name, member(name));
        }
        await(() -> refusingPlaintext() == 3);

        loseDisk("c");
        running.put("c", member("c").startAsync());
        assertThat(valueOn("c")).isEqualTo("v");
        assertThat(refusingPlaintext()).isEqualTo(3);

        stopAll();
        startWithoutSecret();
        for (String name : peers.keySet()) {
            assertThat(valueOn(name)).isEqualTo("v");
        }
        assertThat(refusingPlaintext()).isZero();
    }

    private void startWithoutSecret() {
        for (String name : peers.keySet()) {
            MetaStore.Builder plaintext = MetaStore.inMemory(directory.resolve(name))
                    .cluster(name, peers)
                    .flags("--initial-cluster-state=new");
            running.put(name, plaintext.startAsync());
        }
    }

    @Test
    void clusterAndJoinNeedASecretOnLoopbackToo() {
        try (MetaStore other = MetaStore.inMemory().start()) {
            for (MetaStore.Builder builder : List.of(
                    MetaStore.inMemory().cluster("a", peers),
                    MetaStore.inMemory().join("a", peers.get("a"), other.client()))) {
                assertThatThrownBy(builder::startAsync)
                        .isInstanceOf(IllegalArgumentException.class)
                        .hasMessageContaining("Add .peerSecret(secret)");
            }
            assertThat(other.client().admin().members()).hasSize(1);
        }
    }

    @Test
    void clusterOfTheTestKitMakesItsOwnSecret() {
        try (TestCluster cluster = TestCluster.builder()
                .members(2)
                .flags("--initial-cluster-state=auto")
                .start()) {
            assertThat(cluster.client().admin().members()).hasSize(2);
        }
    }

    private void restart(String name, MetaStore.Builder changed) throws Exception {
        for (String each : peers.keySet()) {
            ready(each);
        }
        running.get(name).close();
        running.put(name, changed.startAsync());
        assertThat(valueOn(name)).isEqualTo("v");
    }

    private long refusingPlaintext() {
        return peers.keySet().stream()
                .filter(name -> Files.exists(directory.resolve(name + "/member/secret-required")))
                .count();
    }

    @Test
    void memberThatCannotReplaceItselfReportsItsLostData() throws Exception {
        peers.keySet()
                .forEach(name -> running.put(
                        name, member(name).flags("--initial-cluster-state=new").startAsync()));
        ready("c").put("k", "v");
        assertThat(valueOn("a")).isEqualTo(valueOn("b"));
        loseDisk("c");

        MetaStore empty = member("c").flags("--initial-cluster-state=new").startAsync();

        assertThatThrownBy(() -> empty.whenTerminated().get())
                .cause()
                .isInstanceOfSatisfying(
                        StartupException.class,
                        failure -> assertThat(failure.reason()).isEqualTo(StartupException.Reason.DATA_LOST));
    }

    /** If each release waited for a timeout of its own, this would outlast the test's. */
    @Test
    void lastInstanceStopsWithManyLocksAndRecipes() throws Exception {
        peers.keySet().forEach(name -> running.put(name, member(name).startAsync()));
        MetaStoreClient client = ready("c").withLockTtl(Duration.ofHours(1));
        List<AutoCloseable> held = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            held.add(client.lock("lock" + i));
            held.add(LeaderLatch.start(client, "latch", "me"));
            held.add(Registration.start(client, "me" + i, "", Duration.ofHours(1)));
        }
        await(() -> client.count(Query.prefix("me")) == 50 && client.count(Query.prefix("latch/")) == 50);
        assertThat(client.connectionState()).isEqualTo(ConnectionState.CONNECTED);
        running.remove("a").close();
        running.remove("b").close();

        for (AutoCloseable resource : held) {
            resource.close();
        }

        await(() -> client.connectionState() == ConnectionState.DEGRADED);
        running.remove("c").close();
        assertThat(client.connectionState()).isEqualTo(ConnectionState.CLOSED);
    }

    private static void assertFails(MetaStore.Builder builder, StartupException.Reason reason) {
        assertThatThrownBy(() -> builder.start().close())
                .isInstanceOfSatisfying(
                        StartupException.class,
                        failure -> assertThat(failure.reason())
                                .as(failure.getMessage())
                                .isEqualTo(reason));
    }
}
