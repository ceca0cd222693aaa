package io.metastore.server.process.faults;

import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.metastore.api.rpc.Compare;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrantResponse;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import io.metastore.api.rpc.LockGrpc;
import io.metastore.api.rpc.LockRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.UnlockRequest;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.history.LockKeys;
import io.metastore.server.process.history.TimedCall;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * The clients of one member that keep many calls in flight: one takes locks with short deadlines, one renews many leases
 * on one stream, one sends {@link FailedWaiters}, and one sends the {@linkplain TimedCall#REFERENCE reference writes}.
 */
final class SessionClients {

    /** The leases that the clients of all members renew. They outlast the run. */
    static final List<Long> LEASES =
            LongStream.rangeClosed(1_001, 1_200).boxed().toList();

    /** A client whose leases have this common TTL loses them if it cannot renew all of them in time. */
    private static final Duration RENEWAL_DEADLINE = Duration.ofSeconds(10);

    /** Longer than the server's request timeout. */
    private static final Duration REFERENCE_DEADLINE = Duration.ofSeconds(20);

    private static final Duration MIN_DEADLINE = Duration.ofSeconds(1);
    private static final int LATENCIES_PER_DEADLINE = 5;
    private static final int RECENT_LATENCIES = 5;
    private static final int CONCURRENT_LOCKS = 8;

    /** On a starved machine, only a longer deadline spans enough reference writes to show that a lock call hangs. */
    private static final int SHORT_DEADLINES_PER_LONG = 3;

    private final int member;
    private final Pace pace;
    private final Channel references;
    private final Channel locks;
    private final Channel renewals;
    private final FailedWaiters waiters;
    private final Loop referenceLoop;
    private final List<Loop> waitingLoops;
    private final Set<Long> lostLeases = ConcurrentHashMap.newKeySet();
    /** Guarded by its own monitor. */
    private final Deque<Long> latencies = new ArrayDeque<>(List.of(0L));

    private volatile boolean idle;
    private volatile long servedSinceNanos = Long.MIN_VALUE;
    /** Confined to the thread of the lock client. */
    private int nextLock;

    SessionClients(int member, ProcessMember process, ClusterLoad load) {
        this.member = member;
        this.pace = load.pace();
        CallRecorder recorder = load.recorder();
        // A connection whose writes stall must not also stall the measure for them.
        this.references = recorder.recording(TimedCall.REFERENCE, member, load.watchChannel(member));
        this.locks = recorder.recording("locks", member, load.channel(member));
        this.renewals = recorder.recording("renewals", member, load.channel(member));
        this.referenceLoop = new Loop("reference", Duration.ofMillis(100), this::sendReference);
        this.waiters = new FailedWaiters(member, process, load.channel(member));
        this.waitingLoops = List.of(
                new Loop(
                        "waiters", Duration.ofMillis(300), FailedWaiters.appliesTo(process) ? waiters::send : () -> {}),
                new Loop("locks", Duration.ofSeconds(1), this::lockAndUnlock),
                new Loop("renewals", Duration.ofSeconds(2), this::renewAll));
    }

    static void grantLeases(Channel channel) {
        Eventually.await(FaultContext.WORK_TIMEOUT, () -> "the sessions' leases", () -> {
            LeaseGrpc.LeaseFutureStub stub =
                    LeaseGrpc.newFutureStub(channel).withDeadlineAfter(FaultContext.WORK_TIMEOUT);
            // A grant can time out in an election, and its repetition fails if it took effect.
            return !Futures.getUnchecked(Futures.successfulAsList(LEASES.stream()
                            .map(id -> Futures.catchingAsync(
                                    stub.leaseGrant(LeaseGrantRequest.newBuilder()
                                            .setID(id)
                                            .setTTL(1_000_000)
                                            .build()),
                                    StatusRuntimeException.class,
                                    SessionClients::unlessExisting,
                                    MoreExecutors.directExecutor()))
                            .toList()))
                    .contains(null);
        });
    }

    private static ListenableFuture<LeaseGrantResponse> unlessExisting(StatusRuntimeException failure) {
        return failure.getStatus().getCode() == Status.Code.FAILED_PRECONDITION
                ? Futures.immediateFuture(LeaseGrantResponse.getDefaultInstance())
                : Futures.immediateFailedFuture(failure);
    }

    void start() {
        referenceLoop.thread.start();
        waitingLoops.forEach(loop -> loop.thread.start());
    }

    /** Makes the lock and renewal clients skip their current or next pause. */
    void wake() {
        waitingLoops.forEach(loop -> loop.woken = true);
    }

    /** Idle clients make calls only when woken. */
    void setIdle(boolean idle) {
        this.idle = idle;
    }

    /** Whether a reference write that began after this time has succeeded. */
    boolean servedSince(long nanos) {
        return servedSinceNanos >= nanos;
    }

    /** Whether the lock and renewal clients have each finished a pass that began after this time, with any result. */
    boolean finishedPassSince(long nanos) {
        return waitingLoops.stream().allMatch(loop -> loop.lastPassBeganNanos >= nanos);
    }

    /** Returns the leases for which a renewal returned no TTL. */
    Set<Long> lostLeases() {
        return lostLeases;
    }

    /** Returns the keys that failed waiters have left since the last call. */
    List<String> keysOfFailedWaiters() {
        return waiters.check();
    }

    void stop() {
        referenceLoop.stopped = true;
        waitingLoops.forEach(loop -> loop.stopped = true);
    }

    boolean hasExited() {
        return waitingLoops.stream().noneMatch(loop -> loop.thread.isAlive()) && !waiters.isAnyWaiting();
    }

    /** Deletes an absent key, which takes a Raft entry but no revision. Does not wait for the response. */
    private void sendReference() {
        long began = System.nanoTime();
        Futures.addCallback(
                KVGrpc.newFutureStub(references)
                        .withDeadlineAfter(REFERENCE_DEADLINE)
                        .deleteRange(delete(ByteString.copyFromUtf8("absent"))),
                new FutureCallback<Object>() {
                    @Override
                    public void onSuccess(Object response) {
                        synchronized (latencies) {
                            servedSinceNanos = Math.max(servedSinceNanos, began);
                            latencies.add(System.nanoTime() - began);
                            if (latencies.size() > RECENT_LATENCIES) {
                                latencies.remove();
                            }
                        }
                    }

                    @Override
                    public void onFailure(Throwable recorded) {}
                },
                MoreExecutors.directExecutor());
    }

    /** Returns a deadline that is short, but sufficient at the median latency of the recent reference writes. */
    private Duration shortDeadline() {
        synchronized (latencies) {
            long median = latencies.stream().sorted().toList().get(latencies.size() / 2);
            return Duration.ofNanos(Math.max(MIN_DEADLINE.toNanos(), LATENCIES_PER_DEADLINE * median));
        }
    }

    /** Takes new locks, a quarter of them through the lock service and the rest as etcd's Go client does. */
    private void lockAndUnlock() {
        List<ListenableFuture<?>> released = new ArrayList<>();
        for (int i = 0; i < CONCURRENT_LOCKS; i++) {
            ByteString name = LockKeys.PREFIX.concat(ByteString.copyFromUtf8(member + "-" + nextLock++));
            int deadlines = i < CONCURRENT_LOCKS / 2 ? 1 : SHORT_DEADLINES_PER_LONG;
            released.add(i % 4 == 0 ? useLockService(name, deadlines) : useTransaction(name, deadlines));
        }
        Futures.getUnchecked(Futures.successfulAsList(released));
    }

    private ListenableFuture<?> useLockService(ByteString name, int deadlines) {
        LockGrpc.LockFutureStub stub = LockGrpc.newFutureStub(locks);
        return Futures.transformAsync(
                stub.withDeadlineAfter(shortDeadline().multipliedBy(deadlines))
                        .lock(LockRequest.newBuilder()
                                .setName(name)
                                .setLease(LEASES.get(0))
                                .build()),
                locked -> stub.withDeadlineAfter(shortDeadline().multipliedBy(deadlines))
                        .unlock(UnlockRequest.newBuilder()
                                .setKey(locked.getKey())
                                .build()),
                MoreExecutors.directExecutor());
    }

    private ListenableFuture<?> useTransaction(ByteString name, int deadlines) {
        ByteString key = name.concat(ByteString.copyFromUtf8("/owner"));
        RequestOp.Builder owner = RequestOp.newBuilder()
                .setRequestRange(RangeRequest.newBuilder()
                        .setKey(name.concat(ByteString.copyFromUtf8("/")))
                        .setRangeEnd(name.concat(ByteString.copyFromUtf8("0")))
                        .setSortTarget(RangeRequest.SortTarget.CREATE)
                        .setSortOrder(RangeRequest.SortOrder.ASCEND)
                        .setLimit(1));
        TxnRequest enqueue = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key)
                        .setTarget(Compare.CompareTarget.CREATE)
                        .setCreateRevision(0))
                .addSuccess(RequestOp.newBuilder()
                        .setRequestPut(PutRequest.newBuilder().setKey(key).setLease(LEASES.get(0))))
                .addSuccess(owner)
                .addFailure(owner)
                .build();
        KVGrpc.KVFutureStub stub = KVGrpc.newFutureStub(locks);
        return Futures.transformAsync(
                stub.withDeadlineAfter(shortDeadline().multipliedBy(deadlines)).txn(enqueue),
                locked -> stub.withDeadlineAfter(shortDeadline().multipliedBy(deadlines))
                        .deleteRange(delete(key)),
                MoreExecutors.directExecutor());
    }

    private static DeleteRangeRequest delete(ByteString key) {
        return DeleteRangeRequest.newBuilder().setKey(key).build();
    }

    private void renewAll() {
        CompletableFuture<Boolean> closed = new CompletableFuture<>();
        StreamObserver<LeaseKeepAliveRequest> stream = LeaseGrpc.newStub(renewals)
                .withDeadlineAfter(RENEWAL_DEADLINE.toSeconds(), TimeUnit.SECONDS)
                .leaseKeepAlive(new StreamObserver<>() {
                    @Override
                    public void onNext(LeaseKeepAliveResponse response) {
                        if (response.getTTL() <= 0) {
                            lostLeases.add(response.getID());
                        }
                    }

                    @Override
                    public void onError(Throwable recorded) {
                        closed.complete(false);
                    }

                    @Override
                    public void onCompleted() {
                        closed.complete(true);
                    }
                });
        LEASES.forEach(
                id -> stream.onNext(LeaseKeepAliveRequest.newBuilder().setID(id).build()));
        stream.onCompleted();
        closed.join();
    }

    /** Repeats a pass on its own thread. */
    private final class Loop {
        final Thread thread;
        volatile long lastPassBeganNanos = Long.MIN_VALUE;
        volatile boolean woken;
        volatile boolean stopped;

        Loop(String name, Duration pause, Runnable pass) {
            thread = new Thread(() -> repeat(pause, pass), name + "-" + member);
        }

        private void repeat(Duration pause, Runnable pass) {
            while (!stopped) {
                boolean due = woken || !idle;
                woken = false;
                if (due && !pace.isSuspended()) {
                    long began = System.nanoTime();
                    pass.run();
                    lastPassBeganNanos = began;
                }
                Eventually.holds(pause, () -> woken || stopped);
            }
        }
    }
}
