package io.metastore.server.internal.net.peer;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.metastore.api.peer.MembersResponse;
import io.metastore.api.peer.PeerAnswer;
import io.metastore.api.peer.PeerCall;
import io.metastore.api.peer.PeerGrpc;
import io.metastore.raft.PeerTransport;
import io.metastore.server.config.Listener;
import io.metastore.server.config.LogConfig;
import io.metastore.server.internal.process.logging.LogSetup;
import io.metastore.server.internal.process.logging.TestLogging;
import io.metastore.server.internal.replication.ProposalService;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests peer RPCs between members on loopback, without Raft. */
@Timeout(60)
@Tag("long")
class PeerNetworkTest {

    private static final Duration BOUND = Duration.ofSeconds(20);
    private static final int MAX_MESSAGE_BYTES = 1 << 20;

    /** Members with even IDs get a loop per peer. */
    private static final int MANY_CORES = 16;

    private static final PeerDialer DIALER = TestDialers.plain();

    private final List<PeerNetwork> networks = new ArrayList<>();
    private final Set<Long> removed = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean removalReported = new AtomicBoolean();
    private final Set<Long> served = ConcurrentHashMap.newKeySet();
    private final Set<Long> withoutData = ConcurrentHashMap.newKeySet();
    private final Map<Long, Integer> requestCounts = new ConcurrentHashMap<>();
    private volatile LongConsumer beforeMembersResponse = id -> {};

    @AfterEach
    void close() {
        networks.forEach(PeerNetwork::close);
    }

    /** Starts a member that responds to "echo" with the request body. */
    private URI member(long clusterId, long id) throws Exception {
        int port = FreePorts.next();
        URI url = URI.create("http://127.0.0.1:" + port);
        PeerNetwork network = PeerNetwork.start(
                new PeerNetwork.Settings(
                        clusterId,
                        id,
                        List.of(url),
                        List.of(new Listener(
                                new InetSocketAddress("127.0.0.1", port), true, false, Listener.Traffic.GRPC)),
                        null,
                        DIALER,
                        TestDialers.sharedKey(),
                        MAX_MESSAGE_BYTES,
                        "test-" + id + "-",
                        Duration.ofSeconds(1),
                        reporter -> removalReported.set(true)),
                new ClusterView() {
                    @Override
                    public boolean wasRemoved(long member) {
                        return removed.contains(member);
                    }

                    @Override
                    public MembersResponse members() {
                        requestCounts.merge(id, 1, Integer::sum);
                        beforeMembersResponse.accept(id);
                        return MembersResponse.newBuilder()
                                .setClusterId(clusterId)
                                .addMembers(
                                        io.metastore.api.rpc.Member.newBuilder().setID(id))
                                .build();
                    }

                    @Override
                    public boolean hasServed(long member) {
                        return served.contains(member);
                    }

                    @Override
                    public boolean remembersServing(long peerId) {
                        return !withoutData.contains(id);
                    }
                },
                id % 2 == 0 ? MANY_CORES : 2);
        network.handle("echo", (from, body, reply) -> reply.answered(body));
        networks.add(network);
        return url;
    }

    private boolean reaches(PeerNetwork from, long to) throws Exception {
        return Eventually.holds(Duration.ofMillis(100), () -> from.connect(0).reachable(to))
                || from.connect(0).awaitReachable(to, 500);
    }

    /** gRPC rejects names such as {@code my_host}. 127.1 is such a name that needs no name server. */
    @Test
    void resolvesHostNamesThatGrpcRejects() throws Exception {
        URI url = URI.create("http://127.1:" + member(1, 7).getPort());

        assertThat(url.getHost()).isNull();
        assertThat(PeerDiscovery.askAny(DIALER, List.of(url)))
                .hasValueSatisfying(
                        members -> assertThat(members.getClusterId()).isEqualTo(1));
    }

    @Test
    void silentPeerDoesNotDelayTheQueryOfTheNext() throws Exception {
        URI silent = member(1, 11);
        URI next = member(2, 12);
        URI stopped = URI.create("http://127.0.0.1:" + FreePorts.next());
        CompletableFuture<Void> nextQueried = new CompletableFuture<Void>().orTimeout(40, TimeUnit.SECONDS);
        beforeMembersResponse = id -> {
            if (id == 12) {
                nextQueried.complete(null);
            }
            nextQueried.join();
        };

        Map<URI, MembersResponse> responses = PeerDiscovery.askAllRunning(DIALER, List.of(silent, stopped, next));

        assertThat(responses.keySet()).containsExactly(silent, next);
        assertThat(responses.values()).extracting(MembersResponse::getClusterId).containsExactly(1L, 2L);
    }

    @Test
    void membersOfOneClusterCanCallEachOther() throws Exception {
        URI first = member(1, 11);
        member(1, 12);
        PeerNetwork second = networks.get(1);
        second.suggest(11, List.of(first));
        Eventually.await(BOUND, () -> "a connection", () -> reaches(second, 11));

        byte[] response = second.call(11, "echo", new byte[] {1, 2, 3}, BOUND).get();

        assertThat(response).containsExactly(1, 2, 3);
        // The callee learns the caller's URL.
        Eventually.await(BOUND, () -> "the reverse connection", () -> reaches(networks.get(0), 12));
        assertThat(PeerDiscovery.askAny(DIALER, List.of(first)).orElseThrow().getClusterId())
                .isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"11, 1", "12, 2"})
    void peersGetTheirOwnLoopsOnlyWithManyCores(long self, int loops) throws Exception {
        member(1, self);
        Set<Thread> threads = ConcurrentHashMap.newKeySet();
        for (long peer : List.of(21L, 23L)) {
            networks.get(0).suggest(peer, List.of(member(1, peer)));
            CompletableFuture<Void> listening = new CompletableFuture<>();
            networks.get(networks.size() - 1)
                    .handle("later", (from, body, reply) -> listening.thenRun(() -> reply.answered(body)));
            Eventually.await(BOUND, () -> "a connection", () -> reaches(networks.get(0), peer));

            CountDownLatch responded = new CountDownLatch(1);
            var unused = networks.get(0).call(peer, "later", new byte[0], BOUND).thenRun(() -> {
                threads.add(Thread.currentThread());
                responded.countDown();
            });
            listening.complete(null);
            responded.await();
        }

        assertThat(threads).hasSize(loops);
    }

    @Test
    void startingMemberRejectsAForwardedEntryAsNotLeader() throws Exception {
        URI first = member(1, 11);
        ProposalService.refuseMeanwhile(networks.get(0));
        member(1, 12);
        PeerNetwork second = networks.get(1);
        second.suggest(11, List.of(first));
        Eventually.await(BOUND, () -> "a connection", () -> reaches(second, 11));

        assertThatThrownBy(() -> second.callWithEntries(11, "ProposeInTerm", new byte[1], BOUND)
                        .get())
                .cause()
                .isInstanceOfSatisfying(
                        PeerException.class,
                        failure -> assertThat(failure.kind()).isEqualTo(PeerException.Kind.NOT_LEADER));
    }

    @Test
    void memberKnowsWhichPeersCannotReachIt() throws Exception {
        URI first = member(1, 11);
        URI second = member(1, 12);
        // The plaintext URL that the second member announces is no fallback for a TLS URL.
        networks.get(0).setMembers(Map.of(12L, List.of(URI.create("https://127.0.0.1:" + FreePorts.next()))));
        networks.get(1).suggest(11, List.of(first));
        Eventually.await(
                BOUND, () -> "a connection one way", () -> networks.get(1).isOneWay(11));
        assertThat(networks.get(0).isOneWay(12)).isFalse();

        networks.get(0).setMembers(Map.of(12L, List.of(second)));

        Eventually.await(BOUND, () -> "the reverse connection", () -> reaches(networks.get(0), 12));
        assertThat(networks.get(1).isOneWay(11)).isFalse();
    }

    @ParameterizedTest
    @ValueSource(strings = {"RequestVote", "AppendEntries", "InstallSnapshot", "TimeoutNow"})
    void memberThatNoPeerHasDialedCannotChangeAVoteOrALog(String method) throws Exception {
        URI first = member(1, 11);
        URI second = member(1, 12);
        networks.get(0).handle(method, (from, body, reply) -> reply.answered(body));
        networks.get(0).setMembers(Map.of(12L, List.of(URI.create("https://127.0.0.1:" + FreePorts.next()))));
        networks.get(1).suggest(11, List.of(first));
        Eventually.await(BOUND, () -> "a connection", () -> reaches(networks.get(1), 11));

        assertThatThrownBy(() -> callAsRaft(networks.get(1), 11, method))
                .hasMessageContaining("no member has connected");

        networks.get(0).setMembers(Map.of(12L, List.of(second)));
        Eventually.await(BOUND, () -> "the reverse connection", () -> reaches(networks.get(0), 12));
        assertThat(callAsRaft(networks.get(1), 11, method)).containsExactly(7);
    }

    private static byte[] callAsRaft(PeerNetwork from, long to, String method) throws Exception {
        CompletableFuture<byte[]> response = new CompletableFuture<>();
        from.connect(0).callWithEntries(to, method, new byte[] {7}, BOUND.toMillis(), new PeerTransport.Reply() {
            @Override
            public void answered(byte[] body) {
                response.complete(body);
            }

            @Override
            public void failed(Exception cause) {
                response.completeExceptionally(cause);
            }
        });
        return response.get();
    }

    @Test
    void unresponsivePeerIsDialedOnOneConnectionAtATime() throws Exception {
        member(1, 11);
        try (ServerSocket silent = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            silent.setSoTimeout((int) BOUND.toMillis());
            networks.get(0).suggest(12, List.of(URI.create("http://127.0.0.1:" + silent.getLocalPort())));

            try (Socket first = silent.accept();
                    Socket second = silent.accept()) {
                first.setSoTimeout(1_000);
                assertThat(second.getPort()).isNotEqualTo(first.getPort());
                assertThat(first.getInputStream().readAllBytes())
                        .as("bytes sent before the first connection closed")
                        .isNotEmpty();
            }
        }
    }

    /** Lease renewals pile up like this while the leader waits for its followers, and Raft shares their connection. */
    @Test
    void manyPendingCallsDoNotCloseTheConnection() throws Exception {
        URI first = member(1, 11);
        member(1, 12);
        networks.get(0).handle("wait", (from, body, reply) -> {});
        PeerNetwork second = networks.get(1);
        second.suggest(11, List.of(first));
        Eventually.await(BOUND, () -> "a connection", () -> reaches(second, 11));

        for (int i = 0; i < 50_000; i++) {
            var unused = second.call(11, "wait", new byte[8], BOUND);
        }

        assertThat(second.call(11, "echo", new byte[] {1}, BOUND).get()).containsExactly(1);
    }

    /** Otherwise an unresponsive peer would exhaust this member's memory. */
    @Test
    void bytesInFlightToAPeerAreLimited() throws Exception {
        URI first = member(1, 11);
        member(1, 12);
        networks.get(0).handle("wait", (from, body, reply) -> {});
        PeerNetwork second = networks.get(1);
        second.suggest(11, List.of(first));
        Eventually.await(BOUND, () -> "a connection", () -> reaches(second, 11));

        for (int i = 0; i < 129; i++) {
            var unused = second.call(11, "wait", new byte[MAX_MESSAGE_BYTES / 2], BOUND);
        }

        assertThatThrownBy(() -> second.call(11, "wait", new byte[1], BOUND).get())
                .cause()
                .isInstanceOfSatisfying(
                        PeerException.class,
                        failure -> assertThat(failure.kind()).isEqualTo(PeerException.Kind.NOT_SENT));
        assertThat(second.callWithEntries(11, "echo", new byte[] {1}, BOUND).get())
                .as("entries have a separate limit")
                .containsExactly(1);
    }

    @Test
    void timedOutCallsCountTowardsTheLimitUntilSent() throws Exception {
        URI first = member(1, 11);
        member(1, 12);
        CompletableFuture<Void> reads = new CompletableFuture<>();
        networks.get(0).handle("stall", (from, body, reply) -> reads.join());
        PeerNetwork second = networks.get(1);
        second.suggest(11, List.of(first));
        Eventually.await(BOUND, () -> "a connection", () -> reaches(second, 11));
        byte[] body = new byte[MAX_MESSAGE_BYTES / 2];
        List<CompletableFuture<byte[]>> calls = new ArrayList<>();

        try {
            for (int half = 0; half < 2; half++) { // each half alone is within the limit
                for (int i = 0; i < 100; i++) {
                    calls.add(second.call(11, "stall", body, Duration.ofMillis(100)));
                }
                Eventually.await(
                        BOUND, () -> "all calls time out", () -> calls.stream().allMatch(CompletableFuture::isDone));
            }
        } finally {
            reads.complete(null);
        }

        assertThatThrownBy(calls.get(calls.size() - 1)::get)
                .cause()
                .isInstanceOfSatisfying(
                        PeerException.class,
                        failure -> assertThat(failure.kind()).isEqualTo(PeerException.Kind.NOT_SENT));
        assertThat(Eventually.answer(
                        BOUND,
                        () -> second.call(11, "echo", new byte[] {1}, BOUND).get()))
                .containsExactly(1);
    }

    /** Otherwise heartbeats would keep a leader in place whose entries do not arrive. */
    @Test
    void closingTheEntryConnectionClosesTheOtherToo() throws Exception {
        URI first = member(1, 11);
        member(1, 12);
        networks.get(0).handle("wait", (from, body, reply) -> {});
        networks.get(0).handle("fail", (from, body, reply) -> {
            throw new IllegalStateException("ends the connection");
        });
        PeerNetwork second = networks.get(1);
        second.suggest(11, List.of(first));
        Eventually.await(BOUND, () -> "a connection", () -> reaches(second, 11));
        CompletableFuture<byte[]> waiting = second.call(11, "wait", new byte[1], BOUND.multipliedBy(2));

        var unused = second.callWithEntries(11, "fail", new byte[1], BOUND);

        assertThatThrownBy(() -> waiting.get(BOUND.toSeconds(), TimeUnit.SECONDS))
                .cause()
                .isInstanceOfSatisfying(
                        PeerException.class,
                        failure -> assertThat(failure.kind())
                                .as("the peer may have executed the call")
                                .isEqualTo(PeerException.Kind.UNKNOWN));
        Eventually.await(BOUND, () -> "both connections are restored", () -> reaches(second, 11));
    }

    @Test
    void rejectsMessagesForAnotherClusterOrMember() throws Exception {
        URI first = member(1, 11);
        member(2, 12);
        member(1, 13);
        networks.get(1).suggest(11, List.of(first));
        networks.get(2).suggest(99, List.of(first));

        for (int i = 0; i < 3; i++) {
            assertThat(reaches(networks.get(1), 11)).isFalse();
            assertThat(reaches(networks.get(2), 99)).isFalse();
        }
        assertThatThrownBy(() ->
                        networks.get(1).call(11, "echo", new byte[1], BOUND).get())
                .cause()
                .isInstanceOfSatisfying(
                        PeerException.class,
                        failure -> assertThat(failure.kind()).isEqualTo(PeerException.Kind.NOT_SENT));
    }

    @Test
    void rejectsMessagesCorruptedInTransit() throws Exception {
        ManagedChannel channel = DIALER.channelTo(member(1, 11)).build();
        try {
            PeerCall call = PeerCall.newBuilder()
                    .setMethod("echo")
                    .setBody(ByteString.copyFromUtf8("sent"))
                    .setBodyCrc32C(GrpcInbound.crc32c("sent".getBytes(UTF_8)))
                    .build();

            assertThat(responseTo(channel, call).getBody().toStringUtf8()).isEqualTo("sent");
            assertThatThrownBy(() -> responseTo(
                            channel,
                            call.toBuilder()
                                    .setBody(ByteString.copyFromUtf8("send"))
                                    .build()))
                    .hasMessageContaining("DATA_LOSS: checksum mismatch");
        } finally {
            channel.shutdownNow();
        }
    }

    private static PeerAnswer responseTo(ManagedChannel channel, PeerCall call) throws Exception {
        CompletableFuture<PeerAnswer> response = new CompletableFuture<>();
        URI url = URI.create("http://127.0.0.1:1");
        PeerGrpc.newStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(TestDialers.sharedKey()
                        .sign(new PeerHeaders(1, 12, 11, List.of(url), false, null, 0, url, 0, null), false, false)
                        .toMetadata()))
                .connect(new StreamObserver<>() {
                    @Override
                    public void onNext(PeerAnswer got) {
                        response.complete(got);
                    }

                    @Override
                    public void onError(Throwable failure) {
                        response.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {
                        response.cancel(false);
                    }
                })
                .onNext(call);
        return response.get(BOUND.toSeconds(), TimeUnit.SECONDS);
    }

    @Test
    void removedMemberIsNotifiedOnceItIsNoLongerNeeded() throws Exception {
        URI first = member(1, 11);
        member(1, 12);
        removed.add(12L);
        networks.get(1).suggest(11, List.of(first));
        assertThat(reaches(networks.get(1), 11)).isFalse();

        networks.get(0).keep(12);
        Eventually.await(
                BOUND, () -> "the peer accepts the removed member's calls", () -> reaches(networks.get(1), 11));
        assertThat(removalReported).isFalse();
        assertThat(networks.get(1).isRemoved()).isFalse();

        networks.get(0).forget(12);
        Eventually.await(BOUND, () -> "the member is notified of its removal", removalReported::get);
        assertThat(networks.get(1).isRemoved()).isTrue();
        assertThat(networks.get(1).connectedFor(11)).isNull();
    }

    /** The member could vote twice in one term, and its peers rely on the data that it lost. */
    @Test
    void memberThatLostItsDataRejectsPeersThatRememberIt() throws Exception {
        URI first = member(1, 11);
        member(1, 12);
        PeerNetwork second = networks.get(1);
        withoutData.add(11L);
        second.suggest(11, List.of(first));
        Eventually.await(BOUND, () -> "a new member accepts calls", () -> reaches(second, 11));

        served.add(11L);
        second.connect(0).disconnect(11);

        for (int i = 0; i < 3; i++) {
            assertThat(reaches(second, 11)).isFalse();
        }
        withoutData.clear();
        Eventually.await(BOUND, () -> "a member that has its data accepts calls", () -> reaches(second, 11));
    }

    /** A new member may first query a peer that has not yet applied its addition. */
    @Test
    void discoverySkipsAndRetriesALaggingPeer() throws Exception {
        URI first = member(1, 11);
        URI second = member(1, 12);
        List<URI> both = List.of(first, second);

        assertThat(PeerDiscovery.askUntil(DIALER, both, response -> names(response, 12), BOUND, failure -> {}))
                .hasValueSatisfying(response -> assertThat(names(response, 12)).isTrue());
        assertThat(requestCounts).containsExactlyInAnyOrderEntriesOf(Map.of(11L, 1, 12L, 1));

        assertThat(PeerDiscovery.askUntil(DIALER, both, response -> requestCounts.get(11L) == 3, BOUND, failure -> {}))
                .isPresent();
        assertThat(requestCounts.get(11L)).isEqualTo(3);
    }

    /** The last response is needed to explain why the join failed. */
    @Test
    void discoveryUsesTheLastResponseIfNoPeerIsUpToDate() throws Exception {
        List<URI> urls = List.of(member(1, 11), member(1, 12));

        assertThat(PeerDiscovery.askUntil(DIALER, urls, response -> false, Duration.ofSeconds(2), failure -> {}))
                .hasValueSatisfying(response -> assertThat(names(response, 12)).isTrue());
        assertThat(requestCounts.get(12L)).isGreaterThan(1);
    }

    private static boolean names(MembersResponse response, long id) {
        return response.getMembersList().stream().anyMatch(member -> member.getID() == id);
    }

    @Test
    void unreachablePeerIsNotWaitedFor() {
        assertThat(PeerDiscovery.askAny(DIALER, List.of(URI.create("http://127.0.0.1:" + FreePorts.next()))))
                .isEqualTo(Optional.empty());
    }

    @Test
    void refusalsAreLoggedWithTheTextsThatBitnamiMatches(@TempDir Path directory) throws Exception {
        Path log = directory.resolve("log");
        LogSetup.apply(new LogConfig("info", LogConfig.Format.JSON, List.of(log.toString()), Optional.empty()));
        try {
            List<URI> first = List.of(member(1, 11));
            member(2, 12);
            member(1, 13);
            member(1, 14);
            member(1, 15);
            served.add(98L);
            networks.get(0).forget(14);
            networks.get(1).suggest(11, first);
            networks.get(2).suggest(98, first);
            networks.get(3).suggest(11, first);
            for (String text : List.of("\"error\":\"cluster ID mismatch\"", "member ID mismatch", Handshake.REMOVED)) {
                Eventually.await(BOUND, () -> text, () -> Files.readString(log).contains(text));
            }
            assertThat(Files.readAllLines(log))
                    .filteredOn(line -> line.contains("peer/PeerListener"))
                    .hasSize(3)
                    .allSatisfy(line -> assertThat(line)
                            .containsOnlyOnce("\"caller\"")
                            .doesNotContain(Handshake.REMOVED, "ignored streaming request", "\"error\""));

            networks.get(4).suggest(99, first);

            Eventually.await(
                    BOUND,
                    () -> "the mismatch",
                    () -> Files.readString(log).contains("ignored streaming request; ID mismatch"));
        } finally {
            TestLogging.restore();
        }
    }
}
