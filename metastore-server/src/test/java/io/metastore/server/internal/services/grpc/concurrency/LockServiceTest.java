package io.metastore.server.internal.services.grpc.concurrency;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.LockRequest;
import io.metastore.api.rpc.LockResponse;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.UnlockRequest;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.services.grpc.EmbeddedMember;
import io.metastore.server.process.Eventually;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(30)
class LockServiceTest {
    private static final Duration BOUND = Duration.ofSeconds(10);

    private static EmbeddedMember member;
    private static LockGrpc.LockBlockingStub lock;
    private static KVGrpc.KVBlockingStub kv;
    private static LeaseGrpc.LeaseBlockingStub leases;

    /** The store's revision at the start of the test. */
    private long base;

    @BeforeAll
    static void start(@TempDir Path directory) throws Exception {
        member = EmbeddedMember.start(directory, StorageEngine.MEMORY);
        lock = LockGrpc.newBlockingStub(member.channel());
        kv = KVGrpc.newBlockingStub(member.channel());
        leases = LeaseGrpc.newBlockingStub(member.channel());
        for (long lease = 0xa1; lease <= 0xa3; lease++) {
            grant(lease);
        }
    }

    @BeforeEach
    void clearKeys() {
        base = member.deleteAllKeys();
    }

    @AfterAll
    static void stop() {
        member.close();
    }

    @Test
    void freeLockIsHeldByAKeyNamedAfterTheLease() {
        LockResponse held = lock.lock(request("l", 0xa1));

        assertThat(held.getKey()).isEqualTo(copyFromUtf8("l/a1"));
        assertThat(held.getHeader().getRevision()).isEqualTo(base + 1);
        assertThat(held.getHeader().getMemberId()).isNotZero();
        RangeResponse key = range("l/a1");
        assertThat(key.getKvs(0).getLease()).isEqualTo(0xa1);
        assertThat(key.getKvs(0).getValue()).isEqualTo(ByteString.EMPTY);
        assertThat(key.getHeader()).isEqualTo(held.getHeader());
    }

    @Test
    void lockWithoutALeaseGetsAOneMinuteLease() {
        ByteString key = lock.lock(request("l", 0)).getKey();

        long lease = Long.parseLong(key.toStringUtf8().substring("l/".length()), 16);
        var time = leases.leaseTimeToLive(
                LeaseTimeToLiveRequest.newBuilder().setID(lease).build());
        assertThat(time.getGrantedTTL()).isEqualTo(60);
    }

    @Test
    void holderLocksAgainAtOnceAndRewritesItsKeyOnce() {
        LockResponse first = lock.lock(request("l", 0xa1));
        LockResponse second = lock.lock(request("l", 0xa1));

        assertThat(second.getKey()).isEqualTo(first.getKey());
        assertThat(lock.lock(request("l", 0xa1))).isEqualTo(second);
        assertThat(range("l/a1").getKvs(0))
                .extracting(KeyValue::getCreateRevision, KeyValue::getVersion, KeyValue::getLease)
                .containsExactly(base + 1, 2L, 0xa1L);
        unlock(first.getKey());
        assertThat(range("l/a1").getKvsCount()).isZero();
    }

    @ParameterizedTest(name = "repeated: {0}, head of the queue: {1}")
    @CsvSource({"false, false, 0", "false, true, 0", "true, false, 0", "true, true, 1"})
    void lateCleanupSparesOnlyAKeyThatARepeatedCallMayHold(boolean repeated, boolean head, int keysLeft)
            throws Exception {
        var nested = lock.lock(request("l/nested", 0xa3));
        ByteString holder = lock.lock(request("l", 0xa1)).getKey();
        var unused = waiting("l", 0xa2);
        if (repeated) {
            unused = LockGrpc.newFutureStub(member.channel()).lock(request("l", 0xa2));
            Eventually.await(
                    BOUND,
                    () -> "the retry queues",
                    () -> range("l/a2").getKvs(0).getVersion() == 2);
        }
        if (head) {
            unlock(holder);
        }

        new QueueKey(copyFromUtf8("l"), copyFromUtf8("l/a2"), nested.getHeader().getRevision() + 2)
                .withdraw(LocalClient.ofCaller(member.channel(), ForkJoinPool.commonPool()))
                .get();

        assertThat(range("l/a2").getKvsCount()).isEqualTo(keysLeft);
    }

    @Test
    void cleanupAfterAnOutageLeavesARetryInItsPlace() throws Exception {
        ByteString holder = lock.lock(request("l", 0xa1)).getKey();
        var _ = waiting("l", 0xa2);
        var retry = LockGrpc.newFutureStub(member.channel()).lock(request("l", 0xa2));
        Eventually.await(
                BOUND, () -> "the retry queues", () -> range("l/a2").getKvs(0).getVersion() == 2);

        new QueueKey(copyFromUtf8("l"), copyFromUtf8("l/a2"), base + 2)
                .withdrawUnlessShared(LocalClient.ofCaller(member.channel(), ForkJoinPool.commonPool()))
                .get();

        unlock(holder);
        assertThat(retry.get(10, TimeUnit.SECONDS).getKey()).isEqualTo(copyFromUtf8("l/a2"));
    }

    @Test
    void waiterDoesNotOvertakeOthersWithALaterKeyOfItsName() throws Exception {
        ByteString holder = lock.lock(request("l", 0xa1)).getKey();
        ListenableFuture<LockResponse> deletedWaiter = waiting("l", 0xa2);
        ListenableFuture<LockResponse> next = waiting("l", 0xa3);
        unlock(copyFromUtf8("l/a2"));
        ListenableFuture<LockResponse> retry = waiting("l", 0xa2);

        unlock(holder);

        assertThat(next.get(10, TimeUnit.SECONDS).getKey()).isEqualTo(copyFromUtf8("l/a3"));
        assertThatThrownBy(() -> deletedWaiter.get(10, TimeUnit.SECONDS))
                .hasMessageContaining(EtcdError.MUTEX_SESSION_EXPIRED.text());
        assertThat(retry.isDone()).isFalse();
    }

    @Test
    void waitersAcquireTheLockInKeyCreationOrder() throws Exception {
        ByteString holder = lock.lock(request("l", 0xa3)).getKey();
        ListenableFuture<LockResponse> second = waiting("l", 0xa2);
        ListenableFuture<LockResponse> third = waiting("l", 0xa1);

        unlock(holder);
        LockResponse won = second.get(10, TimeUnit.SECONDS);
        assertThat(won.getKey()).isEqualTo(copyFromUtf8("l/a2"));
        // The waiter saw that it had no predecessor at the revision of the delete.
        assertThat(won.getHeader().getRevision()).isEqualTo(base + 4);
        assertThat(third.isDone()).isFalse();

        unlock(won.getKey());
        assertThat(third.get(10, TimeUnit.SECONDS).getKey()).isEqualTo(copyFromUtf8("l/a1"));
    }

    @Test
    void nextWaiterGetsTheLockWhenTheHoldersLeaseEnds() throws Exception {
        grant(0xa4);
        lock.lock(request("l", 0xa4));
        ListenableFuture<LockResponse> next = waiting("l", 0xa2);

        leases.leaseRevoke(LeaseRevokeRequest.newBuilder().setID(0xa4).build());

        assertThat(next.get(10, TimeUnit.SECONDS).getKey()).isEqualTo(copyFromUtf8("l/a2"));
    }

    @Test
    void canceledWaiterLeavesTheQueue() throws Exception {
        ByteString holder = lock.lock(request("l", 0xa1)).getKey();
        ListenableFuture<LockResponse> gone = waiting("l", 0xa2);
        ListenableFuture<LockResponse> next = waiting("l", 0xa3);

        gone.cancel(true);

        Eventually.await(
                BOUND, () -> "the waiter's key is deleted", () -> range("l/a2").getKvsCount() == 0);
        assertThat(next.isDone()).isFalse();
        unlock(holder);
        next.get(10, TimeUnit.SECONDS);
    }

    @Test
    void timedOutWaiterLeavesTheQueue() {
        lock.lock(request("l", 0xa1));

        assertThatThrownBy(
                        () -> lock.withDeadlineAfter(300, TimeUnit.MILLISECONDS).lock(request("l", 0xa2)))
                .isInstanceOfSatisfying(
                        StatusRuntimeException.class,
                        late -> assertThat(late.getStatus().getCode()).isEqualTo(Status.Code.DEADLINE_EXCEEDED));
        Eventually.await(
                BOUND, () -> "the waiter's key is deleted", () -> range("l/a2").getKvsCount() == 0);
    }

    @Test
    void waiterWhoseKeyIsDeletedGetsAnError() throws Exception {
        ByteString holder = lock.lock(request("l", 0xa1)).getKey();
        ListenableFuture<LockResponse> deletedWaiter = waiting("l", 0xa2);
        unlock(copyFromUtf8("l/a2"));

        unlock(holder);

        assertThatThrownBy(() -> deletedWaiter.get(10, TimeUnit.SECONDS))
                .isInstanceOf(ExecutionException.class)
                .hasMessageContaining("UNKNOWN: " + EtcdError.MUTEX_SESSION_EXPIRED.text());
    }

    @Test
    void kvAndLeaseErrorsAreReturnedWithCodeUnknown() {
        assertThatThrownBy(() -> lock.lock(request("l", 77)))
                .hasMessage("UNKNOWN: " + EtcdError.LEASE_NOT_FOUND.text());
        assertThatThrownBy(() -> unlock(ByteString.EMPTY)).hasMessage("UNKNOWN: " + EtcdError.EMPTY_KEY.text());
    }

    @Test
    void unlockOfAMissingKeyIsFine() {
        assertThat(lock.unlock(UnlockRequest.newBuilder()
                                .setKey(copyFromUtf8("none"))
                                .build())
                        .getHeader()
                        .getRevision())
                .isEqualTo(base);
    }

    private static void grant(long lease) {
        leases.leaseGrant(
                LeaseGrantRequest.newBuilder().setID(lease).setTTL(600).build());
    }

    /** Starts a lock request that is queued after another one. */
    private ListenableFuture<LockResponse> waiting(String name, long lease) {
        ListenableFuture<LockResponse> waiting =
                LockGrpc.newFutureStub(member.channel()).lock(request(name, lease));
        String key = "%s/%x".formatted(name, lease);
        Eventually.await(BOUND, () -> key + " queues", () -> range(key).getKvsCount() == 1);
        assertThat(waiting.isDone()).isFalse();
        return waiting;
    }

    private void unlock(ByteString key) {
        var unused = lock.unlock(UnlockRequest.newBuilder().setKey(key).build());
    }

    private RangeResponse range(String key) {
        return kv.range(RangeRequest.newBuilder().setKey(copyFromUtf8(key)).build());
    }

    private static LockRequest request(String name, long lease) {
        return LockRequest.newBuilder()
                .setName(copyFromUtf8(name))
                .setLease(lease)
                .build();
    }
}
