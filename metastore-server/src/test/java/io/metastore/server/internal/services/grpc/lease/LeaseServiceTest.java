package io.metastore.server.internal.services.grpc.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.metastore.api.EtcdError;
import io.metastore.api.log.Capacity;
import io.metastore.api.log.MemberProfile;
import io.metastore.api.rpc.AuthRoleAddRequest;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.LeaseGrantResponse;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.LeaseStatus;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.LeaseTimeToLiveResponse;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.UserAddOptions;
import io.metastore.server.internal.base.auth.NoTokens;
import io.metastore.server.internal.base.memory.ClusterLimits;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.metastore.server.internal.replication.lease.Leader;
import io.metastore.server.internal.replication.lease.LeaseKeeper;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.auth.AccessCheck;
import io.metastore.server.internal.services.grpc.wire.ReservedReads;
import io.metastore.server.internal.services.grpc.wire.ResponseBudget;
import io.metastore.server.internal.services.grpc.wire.ResponseHeaders;
import io.metastore.server.process.Requests;
import io.metastore.storage.auth.AuthChange;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.lease.ExpiryQueue;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(30)
class LeaseServiceTest {
    /** No renewal counts as stalled. */
    private final ScheduledExecutorService timer = new ScheduledThreadPoolExecutor(0) {
        @Override
        public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
            return null;
        }
    };

    private static final long TERM = 2;
    private static final Duration ELECTION = Duration.ofSeconds(1);

    private final AtomicLong time = new AtomicLong();
    private final StateMachine state = StateMachine.open(new MemoryEngine(), MvccConfig.DEFAULT);
    private final ClusterLimits limits =
            new ClusterLimits(state, Capacity.newBuilder().setHeapBytes(1 << 20).build());
    private final ExpiryQueue queue = new ExpiryQueue(time::get);
    private final Deque<Long> randomIds = new ArrayDeque<>();
    private final LeaseKeeper keeper = new LeaseKeeper(
            queue,
            state.leases(),
            new SoleLeader(),
            this::submit,
            Runnable::run,
            time::get,
            new LeaseKeeper.Settings(ELECTION, false));
    private boolean full;
    private Executor readers = Runnable::run;
    private Executor urgentReaders = Runnable::run;
    private @Nullable String user = "alice";
    private Server server;
    private ManagedChannel channel;
    private LeaseGrpc.LeaseBlockingStub client;

    private static final class SoleLeader implements Leader {
        @Override
        public long term() {
            return readyTerm().orElseThrow();
        }

        @Override
        public boolean isElected() {
            return false;
        }

        @Override
        public CompletableFuture<Boolean> hasPendingChange(long lease) {
            return CompletableFuture.completedFuture(false);
        }

        @Override
        public OptionalLong readyTerm() {
            return OptionalLong.of(TERM);
        }

        @Override
        public CompletableFuture<Void> confirm() {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public CompletableFuture<Void> confirmLead() {
            return CompletableFuture.completedFuture(null);
        }
    }

    @BeforeEach
    void serve() throws IOException {
        state.leases().addListener(queue);
        Access access = new Access(
                state.auth(), new NoTokens(), connection -> user, () -> CompletableFuture.completedFuture(null));
        LeaseService service = new LeaseService(new LeaseService.Parts(
                (requester, command) -> submit(command),
                command -> {
                    if (full && command.spaceCost() > 0) {
                        throw EtcdError.NO_SPACE.exception();
                    }
                },
                keeper,
                queue::idsByRemaining,
                queue::size,
                Integer.MAX_VALUE,
                state.leases(),
                limits,
                10_000,
                task -> readers.execute(task),
                () -> task -> urgentReaders.execute(task),
                () -> state.store().currentRevision(),
                new ResponseHeaders(11, 22, () -> TERM),
                access,
                LeaseService.minTtlSeconds(Duration.ofMillis(100), ELECTION),
                () -> randomIds.remove(),
                new RenewalWindows(100),
                new ReservedReads(new ResponseBudget(new MemoryAccount(1 << 20), MemoryUse.RESPONSES), timer),
                timer));
        server = InProcessServerBuilder.forName("lease-service-test")
                .directExecutor()
                .addService(ServerInterceptors.intercept(service, new AccessCheck(access, false)))
                .build()
                .start();
        channel = InProcessChannelBuilder.forName("lease-service-test")
                .directExecutor()
                .build();
        client = LeaseGrpc.newBlockingStub(channel);
        keeper.timeToLive(1).join(); // makes the keeper start its lease timers now
    }

    @AfterEach
    void close() throws InterruptedException {
        channel.shutdownNow();
        server.shutdownNow().awaitTermination(5, TimeUnit.SECONDS);
        keeper.close();
        state.close();
    }

    private synchronized CompletableFuture<Outcome> submit(Command command) {
        Outcome outcome = state.apply(command, 1, TERM);
        state.commit(state.appliedIndex() + 1, TERM);
        return CompletableFuture.completedFuture(outcome);
    }

    private void put(String key, long lease) {
        submit(new Command.Put(Requests.put(key, "", lease)));
    }

    /** Enables auth. Later calls run as {@link #user}: root, or alice, who has no role. */
    private void enableAuth() {
        for (String name : List.of("root", "alice")) {
            change(new AuthChange.AddUser(AuthUserAddRequest.newBuilder()
                    .setName(name)
                    .setOptions(UserAddOptions.newBuilder().setNoPassword(true))
                    .build()));
        }
        change(new AuthChange.GrantRole(Requests.grantRole("root", "root")));
        change(new AuthChange.Enable());
    }

    private void change(AuthChange change) {
        submit(new Command.ChangeAuth(change));
    }

    private static ResponseHeader header(long revision) {
        return ResponseHeader.newBuilder()
                .setClusterId(11)
                .setMemberId(22)
                .setRaftTerm(TERM)
                .setRevision(revision)
                .build();
    }

    private LeaseGrantResponse grant(long id, long ttl) {
        return client.leaseGrant(Requests.grant(id, ttl));
    }

    @ParameterizedTest
    @CsvSource({"60, 60", "2, 2", "1, 2", "0, 2", "-50, 2", "9000000000, 9000000000"})
    void aShortTtlIsRaised(long requested, long granted) {
        assertThat(grant(7, requested))
                .isEqualTo(LeaseGrantResponse.newBuilder()
                        .setHeader(header(1))
                        .setID(7)
                        .setTTL(granted)
                        .build());
    }

    @ParameterizedTest
    @CsvSource({"100, 1000, 2", "10, 100, 1", "100, 500, 1", "100, 1400, 3", "100, 1399, 2", "1000, 5000, 7"})
    void minimumTtlIsOneAndAHalfElectionTimeouts(long heartbeatMillis, long electionMillis, long seconds) {
        assertThat(LeaseService.minTtlSeconds(Duration.ofMillis(heartbeatMillis), Duration.ofMillis(electionMillis)))
                .isEqualTo(seconds);
    }

    @Test
    void generatedIdIsPositiveAndUnused() {
        grant(5, 60);
        randomIds.addAll(List.of(5L, Long.MIN_VALUE | 5, 0L, -3L));

        assertThat(grant(0, 60).getID()).isOne();
        assertThat(grant(0, 60).getID()).isEqualTo(-3L & Long.MAX_VALUE);
    }

    @Test
    void errorsMatchEtcd() {
        grant(5, 60);

        assertRefused(EtcdError.LEASE_EXIST, () -> grant(5, 60));
        assertRefused(EtcdError.LEASE_TTL_TOO_LARGE, () -> grant(6, 9_000_000_001L));
        assertRefused(
                EtcdError.LEASE_NOT_FOUND,
                () -> client.leaseRevoke(
                        LeaseRevokeRequest.newBuilder().setID(6).build()));
        full = true;
        assertRefused(EtcdError.NO_SPACE, () -> grant(6, 60));
        client.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(5).build());
    }

    @Test
    void grantChecksSpaceBeforeAuth() {
        enableAuth();
        long appliedBefore = state.appliedIndex();
        user = null;
        full = true;
        assertRefused(EtcdError.NO_SPACE, () -> grant(5, 60));

        full = false;
        assertRefused(EtcdError.USER_EMPTY, () -> grant(5, 60));

        assertThat(state.appliedIndex()).isEqualTo(appliedBefore);
    }

    private static void assertRefused(EtcdError error, org.assertj.core.api.ThrowableAssert.ThrowingCallable call) {
        assertThatThrownBy(call).isInstanceOfSatisfying(StatusRuntimeException.class, refusal -> {
            assertThat(refusal.getStatus().getCode()).isEqualTo(error.code());
            assertThat(refusal.getStatus().getDescription()).isEqualTo(error.text());
        });
    }

    private void peerReports(long heapBytes) {
        submit(new Command.FoundCluster(List.of(
                new Member(7, "peer", List.of("http://peer:2380"), List.of("http://peer:2380"), false),
                new Member(22, "self", List.of(), List.of(), false))));
        MemberProfile peer = MemberProfile.newBuilder()
                .setMemberId(7)
                .setAcceptedLevel(FeatureLevel.MINIMUM)
                .setCapacity(Capacity.newBuilder().setHeapBytes(heapBytes))
                .build();
        submit(new Command.MergeLevels(state.members().levels().with(peer, 1).toRecord()));
    }

    @Test
    void memberWithTheLeastMemoryLimitsTheNumberOfLeases() {
        peerReports(7000);
        grant(1, 60);
        grant(2, 60);

        assertThatThrownBy(() -> grant(3, 60))
                .hasMessageContaining("RESOURCE_EXHAUSTED")
                .hasMessageContaining("has memory for 2 (--memory-budget)");
    }

    @Test
    void keysOfALeaseAreSubjectToTheResponseLimit() {
        grant(5, 60);
        for (int i = 0; i < 200; i++) {
            put("k" + i, 5);
        }

        assertThatThrownBy(() -> client.leaseTimeToLive(Requests.timeToLive(5, true)))
                .hasMessageContaining("RESOURCE_EXHAUSTED");
    }

    @Test
    void aRevokeHasTheRevisionOfItsDeletions() {
        grant(5, 60);
        put("a", 5);

        assertThat(client.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(5).build())
                        .getHeader())
                .isEqualTo(header(3));
    }

    @Test
    void timeToLiveReturnsRemainingTtlAndKeys() {
        grant(5, 60);
        put("b", 5);
        put("a", 5);
        time.addAndGet(Duration.ofMillis(1500).toNanos());

        LeaseTimeToLiveResponse withoutKeys = LeaseTimeToLiveResponse.newBuilder()
                .setHeader(header(3))
                .setID(5)
                .setTTL(58)
                .setGrantedTTL(60)
                .build();
        assertThat(client.leaseTimeToLive(
                        LeaseTimeToLiveRequest.newBuilder().setID(5).build()))
                .isEqualTo(withoutKeys);
        assertThat(client.leaseTimeToLive(Requests.timeToLive(5, true)))
                .isEqualTo(withoutKeys.toBuilder()
                        .addKeys(com.google.protobuf.ByteString.copyFromUtf8("a"))
                        .addKeys(com.google.protobuf.ByteString.copyFromUtf8("b"))
                        .build());
        assertThat(client.leaseTimeToLive(Requests.timeToLive(77, true)))
                .isEqualTo(LeaseTimeToLiveResponse.newBuilder()
                        .setHeader(header(3))
                        .setID(77)
                        .setTTL(-1)
                        .build());
    }

    @Test
    void leaseKeysAreAuthorizedAgainAfterAConcurrentAuthChange() throws Exception {
        grant(5, 60);
        enableAuth();
        Deque<Runnable> waiting = new ArrayDeque<>();
        readers = task -> waiting.add(task);
        var reply = LeaseGrpc.newFutureStub(channel).leaseTimeToLive(Requests.timeToLive(5, true));
        waiting.remove().run(); // checks alice's permission

        AuthChange role = new AuthChange.AddRole(
                AuthRoleAddRequest.newBuilder().setName("r").build());
        submit(new Command.Asked(Caller.MEMBER, new Command.ChangeAuth(role)));
        waiting.remove().run(); // reads the keys

        assertThat(reply).isNotDone();
        waiting.remove().run(); // checks her permission in the new state
        waiting.remove().run();
        assertThat(reply.get().getID()).isEqualTo(5);
    }

    @Test
    void leasesAreSortedByRemainingTtl() {
        grant(1, 100);
        grant(2, 50);

        assertThat(client.leaseLeases(LeaseLeasesRequest.getDefaultInstance()).getLeasesList())
                .containsExactly(
                        LeaseStatus.newBuilder().setID(2).build(),
                        LeaseStatus.newBuilder().setID(1).build());
    }

    // Keep-alive

    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();

    private StreamObserver<LeaseKeepAliveRequest> keepAlive() {
        return LeaseGrpc.newStub(channel).leaseKeepAlive(new StreamObserver<>() {
            @Override
            public void onNext(LeaseKeepAliveResponse response) {
                received.add(response);
            }

            @Override
            public void onError(Throwable failure) {
                received.add(Status.fromThrowable(failure));
            }

            @Override
            public void onCompleted() {
                received.add("completed");
            }
        });
    }

    private static LeaseKeepAliveRequest keepAlive(long id) {
        return LeaseKeepAliveRequest.newBuilder().setID(id).build();
    }

    private static LeaseKeepAliveResponse kept(long revision, long id, long ttl) {
        return LeaseKeepAliveResponse.newBuilder()
                .setHeader(header(revision))
                .setID(id)
                .setTTL(ttl)
                .build();
    }

    @Test
    void responsesFollowRequestOrder() {
        grant(5, 60);
        StreamObserver<LeaseKeepAliveRequest> stream = keepAlive();
        stream.onNext(keepAlive(5));
        stream.onNext(keepAlive(77));
        stream.onNext(keepAlive(0));
        stream.onNext(keepAlive(5));
        stream.onCompleted();

        assertThat(received)
                .containsExactly(kept(1, 5, 60), kept(1, 77, 0), kept(1, 0, 0), kept(1, 5, 60), "completed");
    }

    @Test
    void lateRenewalWaitsForRevocationAndDelaysLaterResponses() {
        grant(5, 60);
        grant(6, 600);
        put("a", 5);
        time.addAndGet(Duration.ofSeconds(60).toNanos());
        StreamObserver<LeaseKeepAliveRequest> stream = keepAlive();
        stream.onNext(keepAlive(5));
        stream.onNext(keepAlive(6));
        stream.onCompleted();
        assertThat(received).isEmpty();

        submit(new Command.RevokeExpired(queue.takeExpired(10), TERM));

        assertThat(received).containsExactly(kept(2, 5, 0), kept(2, 6, 600), "completed");
    }

    @Test
    void aFailureEndsTheStream() {
        grant(5, 60);
        time.addAndGet(Duration.ofSeconds(60).toNanos());
        StreamObserver<LeaseKeepAliveRequest> stream = keepAlive();
        stream.onNext(keepAlive(5));

        queue.demote();

        assertClosedWith(EtcdError.LEADER_CHANGED);
    }

    private void assertClosedWith(EtcdError error) {
        assertThat(received).hasSize(1);
        Status status = (Status) received.remove();
        assertThat(status.getCode()).isEqualTo(error.code());
        assertThat(status.getDescription()).isEqualTo(error.text());
    }

    @Test
    void fullReadQueueRejectsWithTooManyRequests() {
        grant(5, 60);
        LeaseTimeToLiveRequest withKeys = Requests.timeToLive(5, true);
        readers = task -> {
            throw new RejectedExecutionException("full");
        };
        urgentReaders = readers;
        assertRefused(EtcdError.TOO_MANY_REQUESTS, () -> client.leaseTimeToLive(withKeys));
        assertRefused(EtcdError.TOO_MANY_REQUESTS, () -> client.leaseLeases(LeaseLeasesRequest.getDefaultInstance()));

        enableAuth();

        assertRefused(EtcdError.TOO_MANY_REQUESTS, () -> client.leaseTimeToLive(withKeys));
        assertRefused(EtcdError.TOO_MANY_REQUESTS, () -> client.leaseLeases(LeaseLeasesRequest.getDefaultInstance()));
        keepAlive().onNext(keepAlive(5));
        assertClosedWith(EtcdError.TOO_MANY_REQUESTS);
    }

    @Test
    void renewalsDoNotWaitForOtherReads() {
        grant(5, 60);
        enableAuth();
        readers = task -> {}; // simulates a pool that is busy with large ranges

        keepAlive().onNext(keepAlive(5));

        assertThat(received).containsExactly(kept(1, 5, 60));
    }

    @Test
    void renewalsOfAnAdministratorReadNothing() {
        grant(5, 60);
        put("a", 5);
        enableAuth();
        user = "root";
        urgentReaders = task -> {}; // simulates a pool that is busy with the keys of other leases

        keepAlive().onNext(keepAlive(5));

        assertThat(received).containsExactly(kept(2, 5, 60));
    }

    @Test
    void clientThatCancelsWhileWaitingIsForgotten() {
        grant(5, 60);
        time.addAndGet(Duration.ofSeconds(60).toNanos());
        StreamObserver<LeaseKeepAliveRequest> stream = keepAlive();
        stream.onNext(keepAlive(5));
        stream.onError(Status.CANCELLED.asRuntimeException());

        submit(new Command.RevokeExpired(queue.takeExpired(10), TERM));

        assertThat(received).hasSize(1); // the client's own cancellation
    }
}
