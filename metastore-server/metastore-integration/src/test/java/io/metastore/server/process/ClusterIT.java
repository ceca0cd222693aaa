package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a cluster of three member processes. Each test leaves all three running. */
@Timeout(240)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ClusterIT {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    /** Allows for split votes, each of which costs one or two election timeouts. */
    private static final Duration OUTAGE_TIMEOUT = Duration.ofSeconds(15);

    /** Allows for a few hundred sequential puts, each fsynced twice, on a busy build machine. */
    private static final Duration SNAPSHOTS_TIMEOUT = Duration.ofSeconds(120);

    private static final int SNAPSHOT_COUNT = 100;

    private ProcessCluster cluster;

    @BeforeAll
    void start(@TempDir Path directory) {
        Program program = Binaries.metastore().withEnvironment("METASTORE_HEAP", "160m");
        cluster = new ProcessCluster(
                        program.withFlags("--snapshot-count=" + SNAPSHOT_COUNT, "--snapshot-transfer-megabytes=4"),
                        directory,
                        3)
                .start();
    }

    /** Restarts stopped members so that one failing test does not fail all later ones. */
    @AfterEach
    void startStoppedMembers() {
        cluster.members().stream().filter(member -> !member.isAlive()).forEach(ProcessMember::start);
        cluster.members().stream().map(Channels::of).forEach(ManagedChannel::resetConnectBackoff);
    }

    @AfterAll
    void stop() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Test
    void everyMemberAcceptsWritesAndSeesItsPeersWrites() {
        Path etcdctl = Binaries.etcdctl();
        for (ProcessMember writer : cluster.members()) {
            String key = "of-" + writer.endpoint();
            assertThat(run(etcdctl, writer, "put", key, "v")).isEqualTo("OK");
            for (ProcessMember reader : cluster.members()) {
                assertThat(run(etcdctl, reader, "get", "--print-value-only", key))
                        .isEqualTo("v");
            }
        }
        assertThat(run(etcdctl, cluster.member(0), "member", "list").lines()).hasSize(3);
    }

    @Test
    void anAcknowledgedWriteSurvivesTheLossOfTheLeader() throws Exception {
        ProcessMember leader = awaitLeader();
        List<ProcessMember> followers = new ArrayList<>(cluster.members());
        followers.remove(leader);
        Set<String> acknowledged = ConcurrentHashMap.newKeySet();
        AtomicBoolean stopped = new AtomicBoolean();
        List<Thread> writers = new ArrayList<>();
        for (ProcessMember member : cluster.members()) {
            Thread writer = new Thread(() -> write(member, acknowledged, stopped));
            writer.start();
            writers.add(writer);
        }
        Eventually.await(TIMEOUT, () -> "writes", () -> acknowledged.size() > 200);

        leader.kill();

        for (ProcessMember member : followers) {
            Eventually.answer(OUTAGE_TIMEOUT, () -> put(member, "after-" + member.endpoint(), 1));
        }
        stopped.set(true);
        for (Thread writer : writers) {
            writer.join();
        }
        leader.start();
        for (ProcessMember member : cluster.members()) {
            assertThat(keys(member)).as("at %s", member.endpoint()).containsAll(acknowledged);
        }
        awaitEqualHashes();
    }

    @Test
    void memberThatNeedsTruncatedEntriesGetsASnapshot() throws Exception {
        ProcessMember leader = awaitLeader();
        ProcessMember lagging = otherThan(leader);
        lagging.kill();
        writeUntilLogIsTruncated(leader, "k");
        int logged = lagging.log().length();

        lagging.start();

        awaitEqualHashes();
        assertThat(lagging.log().substring(logged)).contains("snapshot loaded");
    }

    /** After a kill, the state on disk is older than the member's earlier responses and the current permissions. */
    @Test
    @Order(Integer.MAX_VALUE) // makes snapshots large, and the test below detects its steps by size
    void restartedMemberServesNothingUntilCaughtUp() throws Exception {
        ProcessMember leader = awaitLeader();
        ProcessMember lagging = otherThan(leader);
        lagging.kill();
        writeLargeBacklog(leader);
        long committed = header(leader).getRevision();

        lagging.start();

        Channels.of(lagging).resetConnectBackoff();
        RangeRequest serializableRead = Requests.get("k", true);
        assertThat(kv(lagging).range(serializableRead).getHeader().getRevision())
                .isEqualTo(committed);
    }

    @Test
    void memberSurvivesKillAtEachStepOfReceivingSnapshot() throws Exception {
        ProcessMember leader = awaitLeader();
        ProcessMember lagging = otherThan(leader);
        lagging.kill();
        writeLargeBacklog(leader);
        Path snapshots = lagging.dataDir().resolve("member/raft/snapshot");
        Path fetched = snapshots.resolveSibling("download");
        Eventually.Condition downloaded =
                () -> !Files.exists(snapshots.resolve("temp")) && bytesIn(snapshots) >= 8 << 20;

        // On a busy machine, the download may complete before the test sees an intermediate step.
        killWhen(lagging, "the snapshot download has started", () -> downloaded.met() || bytesIn(fetched) > 0);
        killWhen(lagging, "half of the snapshot is downloaded", () -> downloaded.met() || bytesIn(fetched) > 4 << 20);
        killWhen(lagging, "the snapshot is downloaded", downloaded);
        lagging.start().kill();
        lagging.start();

        awaitEqualHashes();
    }

    /** Writes enough that a stopped member needs a snapshot whose transfer takes at least two seconds. */
    private static void writeLargeBacklog(ProcessMember leader) {
        byte[] value = new byte[1 << 20];
        for (int i = 0; i < 8; i++) {
            new Random(i).nextBytes(value);
            kv(leader).put(Requests.put("large", value));
        }
        writeUntilLogIsTruncated(leader, "k");
    }

    /**
     * Puts the key until the leader has truncated all its current log entries. Each snapshot truncates the log up to
     * the previous one, and the first may already be in progress. A fixed number of puts is not enough: a leader that
     * has just sent a snapshot, as in the previous test, takes none for ten seconds.
     */
    private static void writeUntilLogIsTruncated(ProcessMember leader, String key) {
        int taken = leader.snapshotsTaken();
        long deadline = System.nanoTime() + SNAPSHOTS_TIMEOUT.toNanos();
        while (leader.snapshotsTaken() < taken + 3) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("fewer than three snapshots within %s; log tail:%n%s"
                        .formatted(SNAPSHOTS_TIMEOUT, leader.logTail()));
            }
            for (int i = 0; i < 2 * SNAPSHOT_COUNT; i++) {
                put(leader, key, 20);
            }
        }
    }

    private static void killWhen(ProcessMember member, String step, Eventually.Condition reached) {
        member.launch();
        Eventually.await(TIMEOUT, () -> step, reached);
        member.kill();
    }

    private static long bytesIn(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile)
                    .mapToLong(file -> file.toFile().length())
                    .sum();
        }
    }

    private ProcessMember otherThan(ProcessMember one) {
        return cluster.member(cluster.member(0) == one ? 1 : 0);
    }

    /** The member catches up from a snapshot that includes revisions before the watch's start revision. */
    @Test
    void futureRevisionWatchOnLaggingMemberGetsNoEarlierEvents() throws Exception {
        ProcessMember leader = awaitLeader();
        ProcessMember lagging = otherThan(leader);
        long start = header(leader).getRevision() + SNAPSHOT_COUNT;
        RecordedWatch watch = RecordedWatch.start(
                Channels.of(lagging),
                WatchCreateRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("watched"))
                        .setStartRevision(start)
                        .build());
        Eventually.await(
                TIMEOUT, () -> "the watch is created", () -> !watch.responses().isEmpty());
        int logged = lagging.log().length();
        lagging.pause();
        try {
            writeUntilLogIsTruncated(leader, "watched");
        } finally {
            lagging.resume();
        }
        long last = header(leader).getRevision();

        watch.awaitRevision(last, TIMEOUT);

        watch.close();
        assertThat(lagging.log().substring(logged)).contains("snapshot loaded");
        assertThat(watch.responses().stream()
                        .flatMap(response -> response.getEventsList().stream())
                        .map(event -> event.getKv().getModRevision()))
                .containsExactlyElementsOf(
                        LongStream.rangeClosed(start, last).boxed().toList());
        assertThat(watch.responses().stream()
                        .skip(1) // the create response
                        .map(response -> response.getHeader().getRevision()))
                .allMatch(revision -> revision >= start);
    }

    /** All members must reject the transaction, although only one responds. Otherwise their states would diverge. */
    @Test
    void txnReadingCompactedRevisionIsRejected() throws Exception {
        ProcessMember leader = awaitLeader();
        put(leader, "old", 5);
        put(leader, "old", 5);
        long compacted = header(leader).getRevision();
        kv(leader).compact(Requests.compact(compacted, false));
        ByteString key = ByteString.copyFromUtf8("beside");
        RangeRequest compactedRead =
                RangeRequest.newBuilder().setKey(key).setRevision(compacted - 1).build();
        TxnRequest txn = TxnRequest.newBuilder()
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(key)))
                .addSuccess(RequestOp.newBuilder().setRequestRange(compactedRead))
                .build();

        for (ProcessMember member : cluster.members()) {
            assertThatThrownBy(() -> kv(member).txn(txn)).hasMessageContaining(EtcdError.COMPACTED.text());
        }

        for (ProcessMember member : cluster.members()) {
            assertThat(kv(member)
                            .range(RangeRequest.newBuilder().setKey(key).build())
                            .getCount())
                    .as("at %s", member.endpoint())
                    .isZero();
        }
        awaitEqualHashes();
    }

    private static KVGrpc.KVBlockingStub kv(ProcessMember member) {
        return KVGrpc.newBlockingStub(Channels.of(member)).withWaitForReady().withDeadlineAfter(TIMEOUT);
    }

    /** The resumed member still considers itself leader, and receives the read before any peer message. */
    @Test
    void resumedLeaderServesNoStaleRead() throws Exception {
        ProcessMember paused = awaitLeader();
        ProcessMember other = otherThan(paused);
        RangeRequest request = Requests.get("while it was paused");
        ListenableFuture<RangeResponse> pendingRead;
        paused.pause();
        try {
            Eventually.answer(OUTAGE_TIMEOUT, () -> put(other, "while it was paused", 2));
            pendingRead = KVGrpc.newFutureStub(Channels.of(paused))
                    .withDeadlineAfter(TIMEOUT)
                    .range(request);
            // Gives the request time to arrive.
            assertThat(Eventually.holds(Duration.ofMillis(200), pendingRead::isDone))
                    .isFalse();
        } finally {
            paused.resume();
        }

        assertThat(pendingRead.get().getCount()).isEqualTo(1);
    }

    @Test
    void etcdctlTransfersLeadership() throws Exception {
        ProcessMember leader = awaitLeader();
        ProcessMember next = otherThan(leader);
        String from = Long.toHexString(header(leader).getMemberId());
        String to = Long.toHexString(header(next).getMemberId());

        assertThat(run(Binaries.etcdctl(), leader, "move-leader", to))
                .isEqualTo("Leadership transferred from %s to %s".formatted(from, to));

        assertThat(awaitLeader()).isEqualTo(next);
    }

    private static ResponseHeader header(ProcessMember member) {
        return TestClient.of(Channels.of(member)).within(5).status().getHeader();
    }

    private static void write(ProcessMember member, Set<String> acknowledged, AtomicBoolean stopped) {
        for (int i = 0; !stopped.get(); i++) {
            String key = "w/%s/%d".formatted(member.endpoint(), i);
            try {
                put(member, key, 2);
                acknowledged.add(key);
            } catch (StatusRuntimeException lost) {
                // The write was not acknowledged.
            }
        }
    }

    private static boolean put(ProcessMember member, String key, int seconds) {
        ManagedChannel channel = Channels.of(member);
        // Wait for the connection, or a client of the killed member spins and takes a core from the election.
        KVGrpc.newBlockingStub(channel)
                .withWaitForReady()
                .withDeadlineAfter(seconds, TimeUnit.SECONDS)
                .put(Requests.put(key, "v"));
        return true;
    }

    private static Set<String> keys(ProcessMember member) {
        Set<String> keys = ConcurrentHashMap.newKeySet();
        KVGrpc.newBlockingStub(Channels.of(member))
                .withDeadlineAfter(20, TimeUnit.SECONDS)
                .withWaitForReady()
                .range(RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("w/"))
                        .setRangeEnd(ByteString.copyFromUtf8("w0"))
                        .setKeysOnly(true)
                        .build())
                .getKvsList()
                .forEach(kv -> keys.add(kv.getKey().toStringUtf8()));
        return keys;
    }

    private ProcessMember awaitLeader() throws Exception {
        return Eventually.answer(
                TIMEOUT,
                () -> cluster.members().stream()
                        .filter(member ->
                                TestClient.of(Channels.of(member)).within(5).leads())
                        .findFirst()
                        .orElseThrow());
    }

    private void awaitEqualHashes() {
        Eventually.await(
                TIMEOUT,
                () -> "equal hashes",
                () -> cluster.members().stream()
                                .map(member -> TestClient.of(Channels.of(member))
                                        .within(5)
                                        .hash())
                                .map(hash -> hash.getHash() + "@" + hash.getHashRevision())
                                .distinct()
                                .count()
                        == 1);
    }

    private static String run(Path etcdctl, ProcessMember member, String... arguments) {
        List<String> command = new ArrayList<>(List.of(etcdctl.toString(), "--endpoints=" + member.endpoint()));
        command.addAll(List.of(arguments));
        try {
            Process process = new ProcessBuilder(command)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            String out = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            assertThat(process.waitFor()).as("%s", command).isZero();
            return out.strip();
        } catch (Exception e) {
            throw new AssertionError(String.join(" ", command), e);
        }
    }

    /** One connection to each member for all tests. */
    private static final class Channels {
        private static final ConcurrentHashMap<ProcessMember, ManagedChannel> OPEN = new ConcurrentHashMap<>();

        static ManagedChannel of(ProcessMember member) {
            return OPEN.computeIfAbsent(member, ProcessMember::channel);
        }
    }
}
