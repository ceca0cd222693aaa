package io.metastore.raft;

import static io.metastore.raft.LocalGroup.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotResponse;
import com.alipay.sofa.jraft.storage.snapshot.Snapshot;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.metastore.raft.Wiretap.Call;
import io.metastore.raft.internal.rpc.PeerMethods;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.snapshot.SnapshotFiles;
import io.metastore.raft.internal.snapshot.SnapshotManifest;
import io.metastore.raft.internal.storage.Directories;
import java.io.IOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Injects faults while a follower receives a snapshot because its peers have compacted the entries it needs. */
@Timeout(90)
@Tag("long")
class SnapshotInstallTest {

    private static final long LATE = 3;

    @TempDir
    Path dir;

    private LocalGroup group;
    private volatile Consumer<Call> tap = Call::passOn;

    @BeforeEach
    void start() throws Exception {
        group = new LocalGroup(dir, 3);
        group.transport = new Wiretap(group.network, call -> tap.accept(call));
        group.start(1);
        group.start(2);
        takeSnapshots();
        takeSnapshots(); // each snapshot compacts the log up to the previous one
    }

    private void takeSnapshots() throws Exception {
        group.addMany(100);
        group.awaitAgreement(); // otherwise a lagging member would not compact its log
        for (RaftNode node : group.running().values()) {
            node.snapshotNow().get(10, TimeUnit.SECONDS);
        }
    }

    @AfterEach
    void close() {
        group.close();
        assertThat(group.fatal).isEmpty();
    }

    private void awaitSnapshotAtLateMember() throws Exception {
        group.awaitAgreement();
        assertThat(group.machine(LATE).loads.get()).isPositive();
    }

    private static GetFileRequest part(Call call) {
        try {
            return GetFileRequest.parseFrom(call.body());
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    private static boolean isPartOfState(Call call) {
        return call.method().equals(PeerMethods.GET_FILE)
                && part(call).getFilename().startsWith("state/");
    }

    private static boolean isInstall(Call call) {
        return call.method().equals(PeerMethods.INSTALL_SNAPSHOT);
    }

    /** Starts the late member and holds back its first request for a state chunk. */
    private Call startAndKeepAPart() throws Exception {
        CompletableFuture<Call> kept = new CompletableFuture<>();
        tap = call -> {
            if (!isPartOfState(call) || !kept.complete(call)) {
                call.passOn();
            }
        };
        group.start(LATE);
        return kept.get(20, TimeUnit.SECONDS);
    }

    /** The leader loses the connection of its InstallSnapshot request, closes the snapshot and sends it again. */
    @Test
    void stopsRequestingASnapshotThatTheLeaderHasClosed() throws Exception {
        CompletableFuture<Call> install = new CompletableFuture<>();
        CompletableFuture<Call> kept = new CompletableFuture<>();
        CompletableFuture<Void> closed = new CompletableFuture<>();
        AtomicInteger failedRequests = new AtomicInteger();
        tap = call -> {
            if (isInstall(call)) {
                if (install.complete(call)) {
                    call.passOn(new IgnoredReply());
                    return;
                }
                if (closed.complete(null)) {
                    failedRequests.incrementAndGet();
                    kept.join().passOn();
                }
            } else if (isPartOfState(call)) {
                if (kept.complete(call)) {
                    install.join().reply().failed(new ConnectException("cut by the test"));
                    return;
                }
                if (part(call).getReaderId() == part(kept.join()).getReaderId()) {
                    failedRequests.incrementAndGet();
                }
            }
            call.passOn();
        };

        group.start(LATE);

        awaitSnapshotAtLateMember();
        assertThat(closed).isDone();
        assertThat(failedRequests).hasValue(1);
    }

    /** A heartbeat overtakes a probe while the leader compacts its log. Unpatched jraft then sends only heartbeats. */
    @Test
    void receivesAnotherSnapshotWhenAProbeRejectionAbortsTheFirst() throws Exception {
        leaveLateMemberBehindUnknownToTheLeader();
        CompletableFuture<Call> probe = new CompletableFuture<>();
        CompletableFuture<Call> heartbeat = new CompletableFuture<>();
        CompletableFuture<Call> install = new CompletableFuture<>();
        tap = call -> {
            boolean isKept = isInstall(call) && install.complete(call);
            if (call.to() == LATE && call.method().equals("AppendEntries")) {
                isKept = (append(call).hasData() ? probe : heartbeat).complete(call);
            }
            if (!isKept) {
                call.passOn();
            }
        };
        group.start(LATE);
        RaftNode leader = group.node(heartbeat.get(20, TimeUnit.SECONDS).from());
        heartbeat.join().passOn(new IgnoredReply()); // so that all members know the leader
        for (int i = 0; i < 2; i++) {
            group.addMany(100);
            leader.snapshotNow().get(10, TimeUnit.SECONDS);
        }

        heartbeat.join().passOn();
        Call first = install.get(20, TimeUnit.SECONDS);
        probe.join().passOn();
        first.reply().failed(new ConnectException("cut by the test"));

        awaitSnapshotAtLateMember();
    }

    /**
     * Makes the late member lag, and restarts the leader so that it forgets the member's progress. The member's log
     * must not be empty, because jraft can always probe again from the start of a log.
     */
    private void leaveLateMemberBehindUnknownToTheLeader() throws Exception {
        group.start(LATE);
        group.awaitAgreement();
        group.stop(LATE);
        takeSnapshots();
        takeSnapshots();
        long former = group.awaitLeader();
        group.stop(former);
        group.start(former);
        group.awaitAgreement();
    }

    private static AppendEntriesRequest append(Call call) {
        try {
            return AppendEntriesRequest.parseFrom(call.body());
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void anOutdatedSnapshotIsReplacedBeforeItIsSent() throws Exception {
        group.snapshotEveryBytes = 16 << 10;
        for (long id = 1; id < LATE; id++) {
            group.stop(id);
            group.start(id);
        }
        group.addMany(100);
        group.awaitAgreement();
        long applied = group.machine(1).appliedIndex();
        CompletableFuture<Call> install = new CompletableFuture<>();
        tap = call -> {
            if (isInstall(call)) {
                install.complete(call);
            }
            call.passOn();
        };

        group.start(LATE);

        awaitSnapshotAtLateMember();
        assertThat(InstallSnapshotRequest.parseFrom(install.join().body())
                        .getMeta()
                        .getLastIncludedIndex())
                .isGreaterThanOrEqualTo(applied);
    }

    @Test
    void retriesLostChunkRequests() throws Exception {
        Set<GetFileRequest> lost = ConcurrentHashMap.newKeySet();
        tap = call -> {
            if (call.method().equals(PeerMethods.GET_FILE) && lost.add(part(call))) {
                call.reply().failed(new ConnectException("cut by the test"));
            } else {
                call.passOn();
            }
        };

        group.start(LATE);

        awaitSnapshotAtLateMember();
        assertThat(lost).hasSizeGreaterThan(1);
    }

    /** An endless file would fill the heap or the disk, or block the follower forever. */
    @ParameterizedTest
    @CsvSource({"manifest, 1048576", "state/parts/counter, 1", "state/parts/counter, 0"})
    void abortsTheDownloadOfAnEndlessFile(String file, int partBytes) throws Exception {
        GetFileResponse more = GetFileResponse.newBuilder()
                .setEof(false)
                .setData(ByteString.copyFrom(new byte[partBytes]))
                .build();
        AtomicInteger installs = new AtomicInteger();
        AtomicInteger parts = new AtomicInteger();
        tap = call -> {
            if (isInstall(call)) {
                installs.incrementAndGet();
            }
            if (installs.get() == 1
                    && call.method().equals(PeerMethods.GET_FILE)
                    && part(call).getFilename().equals(file)
                    && parts.incrementAndGet() < 50) {
                call.reply().answered(PeerMethods.of(part(call)).bytesOf(more));
            } else {
                call.passOn();
            }
        };

        group.start(LATE);

        awaitSnapshotAtLateMember();
        assertThat(parts).hasValueBetween(1, 17);
    }

    @Test
    void getsTheSnapshotOfTheNextLeaderWhenTheFirstStops() throws Exception {
        Call part = startAndKeepAPart();

        group.stop(part.to());
        part.reply().failed(new ConnectException("the leader has stopped"));

        awaitSnapshotAtLateMember();
    }

    @Test
    void installsTheSnapshotAfterARestartDuringTheTransfer() throws Exception {
        Call part = startAndKeepAPart();

        group.stop(LATE);
        part.passOn();
        assertThat(group.machine(LATE).loads).hasValue(0);
        group.start(LATE);

        awaitSnapshotAtLateMember();
    }

    /** Interrupts the first install at its first RPC, the next at its second, and so on until one completes. */
    @Test
    void installSurvivesAnInterruptionAtEveryRpc() throws Exception {
        int calls = 0;
        while (interruptInstallAt(calls)) {
            assertThat(group.machine(LATE).loads)
                    .as("loaded, stopped after %d calls", calls)
                    .hasValue(0);
            calls++;
        }

        awaitSnapshotAtLateMember();
        assertThat(calls).as("calls of an installation").isGreaterThan(3);
    }

    /**
     * Stops the late member while the given RPC of its install is in flight. Returns false if there were fewer RPCs.
     */
    private boolean interruptInstallAt(int number) throws Exception {
        AtomicInteger before = new AtomicInteger(number);
        CompletableFuture<Call> kept = new CompletableFuture<>();
        tap = call -> {
            boolean counts = isInstall(call) || call.method().equals(PeerMethods.GET_FILE);
            if (counts && before.getAndDecrement() == 0) {
                kept.complete(call);
            } else {
                call.passOn();
            }
        };
        group.start(LATE);
        eventually(
                "an intercepted RPC or a loaded snapshot",
                () -> kept.isDone() || group.machine(LATE).loads.get() > 0);
        if (!kept.isDone()) {
            return false;
        }
        group.stop(LATE);
        kept.join().passOn();
        return true;
    }

    /** After the crash, the member has the whole snapshot, but its log has none of the entries that it covers. */
    @Test
    void loadsADownloadedSnapshotAtStartAfterACrash() throws Exception {
        AtomicBoolean ends = new AtomicBoolean(true);
        group.run(LATE, new CounterMachine() {
            @Override
            public void load(Path state, long index, long term) throws IOException {
                if (ends.get()) {
                    throw new IOException("ended by the test");
                }
                super.load(state, index, term);
            }
        });
        group.start(LATE);
        eventually("a fatal error", () -> !group.fatal.isEmpty());
        group.stop(LATE);
        group.fatal.clear();
        ends.set(false);

        group.start(LATE);

        assertThat(group.machine(LATE).loads.get())
                .as("loaded before any contact with peers")
                .isPositive();
        awaitSnapshotAtLateMember();
    }

    @Test
    void leaderReplacesACorruptSnapshot() throws Exception {
        for (long id : group.running().keySet()) {
            corruptFile(id, "state/parts/counter");
        }

        group.start(LATE);

        awaitSnapshotAtLateMember();
    }

    @Test
    void leaderReplacesASnapshotWithACorruptManifest() throws Exception {
        for (long id : group.running().keySet()) {
            corruptFile(id, SnapshotManifest.FILE_NAME);
        }

        group.start(LATE);

        awaitSnapshotAtLateMember();
    }

    @Test
    void leaderSendsASnapshotDespiteACorruptJraftMetadataFile() throws Exception {
        for (long id : group.running().keySet()) {
            corruptFile(id, Snapshot.JRAFT_SNAPSHOT_META_FILE);
        }

        group.start(LATE);

        awaitSnapshotAtLateMember();
    }

    /** A state machine that hard-links one of its files into every snapshot. */
    private static final class WithTable extends CounterMachine {
        private final Path table;

        WithTable(Path table) throws IOException {
            this.table = Files.writeString(table, "unchanging");
        }

        @Override
        public SnapshotWork save(Path to) throws IOException {
            Files.createLink(to.resolve("table"), table);
            return super.save(to);
        }
    }

    @Test
    void leaderWithCorruptStateTransfersLeadership() throws Exception {
        group.close();
        group = new LocalGroup(dir.resolve("with-tables"), 3);
        group.transport = new Wiretap(group.network, call -> tap.accept(call));
        for (long id : new long[] {1, 2}) {
            group.run(id, new WithTable(dir.resolve("table" + id)));
            group.start(id);
        }
        takeSnapshots();
        takeSnapshots();
        long leader = group.awaitLeader();
        Files.writeString(dir.resolve("table" + leader), "unchanginG");
        AtomicInteger installs = new AtomicInteger();
        tap = call -> {
            if (isInstall(call)) {
                installs.incrementAndGet();
            }
            call.passOn();
        };

        group.start(LATE);

        eventually("a snapshot", () -> group.machine(LATE).loads.get() > 0);
        assertThat(installs).as("sent").hasValueLessThan(20);
        awaitSnapshotAtLateMember();
    }

    private void corruptFile(long id, String file) throws IOException {
        Path snapshot =
                SnapshotFiles.newest(Directories.snapshot(group.dirOf(id))).orElseThrow();
        byte[] bytes = Files.readAllBytes(snapshot.resolve(file));
        bytes[0] ^= 1;
        Files.write(snapshot.resolve(file), bytes);
    }

    /** A leader sends such a snapshot if it missed the follower's responses and has compacted its log since. */
    @Test
    void acknowledgesASnapshotBelowItsAppliedIndexWithoutLoadingIt() throws Exception {
        CompletableFuture<Call> first = new CompletableFuture<>();
        tap = call -> {
            if (isInstall(call)) {
                first.complete(call);
            }
            call.passOn();
        };
        group.start(LATE);
        awaitSnapshotAtLateMember();
        long loads = group.machine(LATE).loads.get();
        group.addMany(10);
        group.awaitAgreement();
        long applied = group.node(LATE).appliedIndex();

        assertThat(acceptsResentInstall(first.join(), applied - 1)).isTrue();
        assertThat(acceptsResentInstall(first.join(), applied + 1000))
                .as("a newer snapshot needs a download, which fails")
                .isFalse();

        assertThat(group.machine(LATE).loads).hasValue(loads);
    }

    /** Resends the request as the current leader, with another last included index. Returns whether it succeeds. */
    private boolean acceptsResentInstall(Call install, long lastIndex) throws Exception {
        Leadership now = group.node(LATE).leadership();
        InstallSnapshotRequest.Builder request = InstallSnapshotRequest.parseFrom(install.body()).toBuilder()
                .setTerm(now.term())
                .setServerId(PeerIds.of(now.leaderMemberId()).toString());
        request.getMetaBuilder().setLastIncludedIndex(lastIndex);
        CompletableFuture<byte[]> response = new CompletableFuture<>();
        PeerTransport.Reply reply = new PeerTransport.Reply() {
            @Override
            public void answered(byte[] body) {
                response.complete(body);
            }

            @Override
            public void failed(Exception why) {
                response.completeExceptionally(why);
            }
        };
        try (PeerTransport.Client leader = group.network.connect(now.leaderMemberId())) {
            leader.call(LATE, install.method(), request.build().toByteArray(), 20_000, reply);
            return InstallSnapshotResponse.parser()
                    .parsePartialFrom(response.get())
                    .getSuccess();
        }
    }

    /** Otherwise a learner could be promoted during the transfer, which makes jraft restart replication to it. */
    @Test
    void followerIsNotCaughtUpWhileReceivingASnapshot() throws Exception {
        Call part = startAndKeepAPart();
        RaftNode leader = group.node(part.to());
        AtomicInteger heartbeats = new AtomicInteger();
        tap = call -> {
            if (call.method().equals("AppendEntries") && call.to() == LATE) {
                heartbeats.incrementAndGet();
            }
            call.passOn();
        };

        // The leader sends each heartbeat after the response to the previous one.
        eventually("heartbeats", () -> heartbeats.get() > 2);
        assertThat(leader.lastLogIndexOf(LATE)).isEmpty();

        part.passOn();
        awaitSnapshotAtLateMember();
        eventually(
                "the member to catch up",
                () -> group.running().values().stream()
                        .anyMatch(node -> node.lastLogIndexOf(LATE).isPresent()));
    }

    private static final class IgnoredReply implements PeerTransport.Reply {

        @Override
        public void answered(byte[] body) {}

        @Override
        public void failed(Exception why) {}
    }
}
