package io.metastore.server.internal.services.grpc.admin;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.Status;
import io.grpc.inprocess.InProcessSocketAddress;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmResponse;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.DefragmentRequest;
import io.metastore.api.rpc.DefragmentResponse;
import io.metastore.api.rpc.DowngradeRequest;
import io.metastore.api.rpc.DowngradeResponse;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.HashKVResponse;
import io.metastore.api.rpc.HashRequest;
import io.metastore.api.rpc.HashResponse;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.MoveLeaderRequest;
import io.metastore.api.rpc.MoveLeaderResponse;
import io.metastore.api.rpc.SnapshotRequest;
import io.metastore.api.rpc.SnapshotResponse;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.api.rpc.StatusResponse;
import io.metastore.raft.Leadership;
import io.metastore.raft.RaftNode;
import io.metastore.server.config.Version;
import io.metastore.server.internal.replication.FenceStatus;
import io.metastore.server.internal.replication.Proposer;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.Requester;
import io.metastore.server.internal.replication.cluster.LeadershipTransfer;
import io.metastore.server.internal.replication.compaction.Defragmenter;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.auth.Credentials;
import io.metastore.server.internal.services.grpc.wire.GrpcErrors;
import io.metastore.server.internal.services.grpc.wire.ResponseBudget;
import io.metastore.server.internal.services.grpc.wire.ResponseHeaders;
import io.metastore.server.internal.services.grpc.wire.UnaryResponse;
import io.metastore.storage.internal.Refusal;
import io.metastore.storage.mvcc.KvHash;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.DiskSpaceException;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.Quota;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.net.SocketAddress;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** etcdserverpb.Maintenance: status, alarms, hashes, defragmentation and snapshot of this member. */
public final class MaintenanceService extends MaintenanceGrpc.MaintenanceImplBase {
    private static final Logger LOG = LoggerFactory.getLogger(MaintenanceService.class);

    private final StateMachine state;
    private final RaftNode raft;
    private final Proposer proposer;
    private final ReadGate gate;
    private final Executor readers;
    private final Executor admin;
    private final Executor hashes;
    private final Executor defrag;
    private final ResponseHeaders headers;
    private final Access access;
    private final Quota quota;
    private final SnapshotBarrier snapshotBarrier;
    private final LeadershipTransfer handover;
    private final Downgrades downgrades;
    private final BooleanSupplier learner;
    private final ResponseBudget budget;

    public MaintenanceService(
            Replica replica,
            ReadGate gate,
            Executor readers,
            Executor admin,
            Executor hashes,
            Executor defrag,
            ResponseHeaders headers,
            Access access,
            LeadershipTransfer handover,
            Downgrades downgrades,
            BooleanSupplier learner,
            ResponseBudget budget) {
        this.budget = budget;
        this.state = replica.state();
        this.raft = replica.raft();
        this.proposer = replica.proposer();
        this.gate = gate;
        this.readers = readers;
        this.admin = admin;
        this.hashes = hashes;
        this.defrag = defrag;
        this.headers = headers;
        this.access = access;
        this.quota = replica.quota();
        this.snapshotBarrier = new SnapshotBarrier(replica.raft(), replica.applier());
        this.handover = handover;
        this.downgrades = downgrades;
        this.learner = learner;
    }

    @Override
    public void status(StatusRequest request, StreamObserver<StatusResponse> client) {
        Leadership leadership = raft.leadership();
        StatusResponse.Builder response = StatusResponse.newBuilder()
                .setHeader(headers.at(state.store().currentRevision()))
                .setVersion(Version.ETCD)
                .setDbSize(state.dbSize())
                .setLeader(leadership.leaderMemberId())
                .setRaftIndex(raft.committedIndex())
                .setRaftTerm(leadership.term())
                .setRaftAppliedIndex(raft.appliedIndex())
                .setDbSizeInUse(state.dbSizeInUse())
                .setStorageVersion(storageVersion())
                .setDbSizeQuota(quota.reportedBytes())
                .setIsLearner(learner.getAsBoolean())
                .setDowngradeInfo(downgrades.info());
        if (leadership.leaderMemberId() == 0) {
            response.addErrors(EtcdError.NO_LEADER.status().getDescription());
        }
        for (AlarmMember alarm : state.alarms().active(AlarmType.NONE)) {
            response.addErrors(text(alarm));
        }
        client.onNext(response.build());
        client.onCompleted();
    }

    /**
     * Formats the message as Go does, omitting zero fields.
     */
    private static String text(AlarmMember alarm) {
        String type = "alarm:" + alarm.getAlarm();
        return alarm.getMemberID() == 0
                ? type
                : "memberID:%s %s".formatted(Long.toUnsignedString(alarm.getMemberID()), type);
    }

    @Override
    public void alarm(AlarmRequest request, StreamObserver<AlarmResponse> client) {
        switch (request.getAction()) {
            case GET ->
                gate.linearizable(
                        () -> UnaryResponse.send(
                                client,
                                responseAtHead()
                                        .addAllAlarms(state.alarms().active(request.getAlarm()))
                                        .build(),
                                null),
                        cause -> UnaryResponse.send(client, null, cause));
            case ACTIVATE, DEACTIVATE -> {
                if (refused(client)) {
                    return;
                }
                Command command = access.asked(Credentials.current(), new Command.Alarm(request));
                Requester requester = Requester.current();
                if (request.getAction() == AlarmRequest.AlarmAction.DEACTIVATE
                        && request.getAlarm() == AlarmType.CORRUPT) {
                    gate.linearizable(
                            () -> disarmUnlessSealed(request.getMemberID(), requester, command, client),
                            cause -> UnaryResponse.send(client, null, cause));
                } else {
                    changeAlarm(requester, command, client);
                }
            }
            case UNRECOGNIZED -> {
                if (refused(client)) {
                    return;
                }
                client.onNext(responseAtHead().build());
                client.onCompleted();
            }
        }
    }

    /** Responds as if a sealed fence were inactive, because an error would stop a disarm before it reaches the other alarms. */
    private void disarmUnlessSealed(
            long alarmId, Requester requester, Command command, StreamObserver<AlarmResponse> client) {
        List<Long> alarmIds = FenceStatus.alarmIds(state);
        if (alarmIds.contains(alarmId) && FenceStatus.isSealed(alarmId, alarmIds)) {
            LOG.warn(
                    "not disarming the fence of a promoted standby; only metastore standby unfence lifts it alarm={}",
                    Long.toHexString(alarmId));
            UnaryResponse.send(client, responseAtHead().build(), null);
        } else {
            changeAlarm(requester, command, client);
        }
    }

    private void changeAlarm(Requester requester, Command command, StreamObserver<AlarmResponse> client) {
        proposer.submitFor(requester, command).whenComplete((outcome, failure) -> {
            if (failure != null) {
                client.onError(GrpcErrors.statusOf(failure).asRuntimeException());
            } else {
                respond(outcome, client);
            }
        });
    }

    private boolean refused(StreamObserver<?> client) {
        try {
            access.requireAdmin(Credentials.current());
            return false;
        } catch (EtcdException refusal) {
            client.onError(refusal.error().status().asRuntimeException());
            return true;
        }
    }

    private AlarmResponse.Builder responseAtHead() {
        return AlarmResponse.newBuilder().setHeader(headers.at(state.store().currentRevision()));
    }

    private void respond(Outcome outcome, StreamObserver<AlarmResponse> client) {
        if (outcome instanceof Outcome.Rejected rejected) {
            client.onError(rejected.error().status().asRuntimeException());
            return;
        }
        try {
            AlarmResponse body =
                    AlarmResponse.parseFrom(((Outcome.Applied) outcome).body().toByteArray());
            client.onNext(responseAtHead().addAllAlarms(body.getAlarmsList()).build());
            client.onCompleted();
        } catch (InvalidProtocolBufferException malformed) {
            client.onError(Status.INTERNAL.withCause(malformed).asRuntimeException());
        }
    }

    @Override
    public void moveLeader(MoveLeaderRequest request, StreamObserver<MoveLeaderResponse> client) {
        ServerCallStreamObserver<MoveLeaderResponse> call = (ServerCallStreamObserver<MoveLeaderResponse>) client;
        handover.moveTo(request.getTargetID(), call::isCancelled)
                .thenApply(moved -> MoveLeaderResponse.getDefaultInstance())
                .whenComplete((response, failure) -> UnaryResponse.send(client, response, failure));
    }

    @Override
    public void defragment(DefragmentRequest request, StreamObserver<DefragmentResponse> client) {
        runOn(defrag, client, () -> {
            try {
                new Defragmenter(state, raft, proposer::submitNothing).defragment();
                client.onNext(DefragmentResponse.getDefaultInstance());
                client.onCompleted();
            } catch (DiskSpaceException full) {
                client.onError(Status.RESOURCE_EXHAUSTED
                        .withDescription(full.getMessage())
                        .asRuntimeException());
            } catch (IOException failure) {
                client.onError(
                        Status.UNAVAILABLE.withDescription(failure.getMessage()).asRuntimeException());
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                client.onError(EtcdError.STOPPED.status().asRuntimeException());
            }
        });
    }

    @Override
    public void hash(HashRequest request, StreamObserver<HashResponse> client) {
        hashUntilCancelled(client, () -> {
            client.onNext(HashResponse.newBuilder()
                    .setHeader(headers.at(state.store().currentRevision()))
                    .setHash(state.hash())
                    .build());
            client.onCompleted();
        });
    }

    @Override
    public void hashKV(HashKVRequest request, StreamObserver<HashKVResponse> client) {
        hashUntilCancelled(client, () -> {
            KvHash hash = state.hashKv(request.getRevision());
            client.onNext(HashKVResponse.newBuilder()
                    .setHeader(headers.at(state.store().currentRevision()))
                    .setHash(hash.hash())
                    .setCompactRevision(hash.compactRevision())
                    .setHashRevision(hash.hashRevision())
                    .build());
            client.onCompleted();
        });
    }

    @Override
    public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> client) {
        String version = storageVersion();
        ServerCallStreamObserver<SnapshotResponse> call = (ServerCallStreamObserver<SnapshotResponse>) client;
        SnapshotDigest digest = new SnapshotDigest(readers, state::appliedIndex);
        new SnapshotStream(() -> state.backup(version), version, admin, call, digest, isOverNetwork())
                .start(snapshotBarrier
                        .pass(call::isCancelled)
                        .thenCombine(reserveForCall(SnapshotStream.QUEUED_BYTES), (current, _) -> current));
    }

    /** Completes once the current call has this memory, which it keeps until it has closed. */
    private CompletableFuture<Void> reserveForCall(long bytes) {
        CompletableFuture<Void> turn = budget.reserve(bytes);
        Context.current()
                .addListener(
                        closed -> {
                            if (!turn.cancel(false)) {
                                budget.give(bytes);
                            }
                        },
                        Runnable::run);
        return turn;
    }

    /**
     * Whether the current call came over a connection. In-process clients receive the message
     * objects, not copies.
     */
    private static boolean isOverNetwork() {
        SocketAddress address = Credentials.current().connection().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        return address != null && !(address instanceof InProcessSocketAddress);
    }

    private String storageVersion() {
        return Version.storage(state.members().clusterVersion());
    }

    @Override
    public void downgrade(DowngradeRequest request, StreamObserver<DowngradeResponse> client) {
        downgrades
                .answer(Requester.current(), request)
                .whenComplete((response, failure) -> UnaryResponse.send(client, response, failure));
    }

    /** Interrupts the hash, or skips it if it is still queued, when the client cancels or its deadline passes. */
    private void hashUntilCancelled(StreamObserver<?> client, Runnable hash) {
        Executor cancellable = work -> {
            FutureTask<Void> task = new FutureTask<>(work, null) {
                @Override
                protected void setException(Throwable failure) {
                    super.setException(failure);
                    Thread thread = Thread.currentThread();
                    thread.getUncaughtExceptionHandler().uncaughtException(thread, failure);
                }
            };
            ((ServerCallStreamObserver<?>) client).setOnCancelHandler(() -> task.cancel(true));
            hashes.execute(task);
        };
        runOn(cancellable, client, hash);
    }

    private static void runOn(Executor pool, StreamObserver<?> client, Runnable work) {
        try {
            pool.execute(() -> {
                try {
                    work.run();
                } catch (RuntimeException failure) {
                    client.onError(GrpcErrors.statusOf(failure).asRuntimeException());
                }
            });
        } catch (RejectedExecutionException full) {
            client.onError(Refusal.MAINTENANCE_QUEUE.refuse().status().asRuntimeException());
        }
    }
}
