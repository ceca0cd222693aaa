package io.metastore.server.internal.services.grpc.kv;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.internal.base.data.SpaceAlarm;
import io.metastore.server.internal.base.memory.ValueCopies;
import io.metastore.server.internal.replication.ClientWrites;
import io.metastore.server.internal.replication.OutcomeListener;
import io.metastore.server.internal.replication.Proposer;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.kv.UnaryCalls.Answer;
import io.metastore.server.internal.services.grpc.wire.EncodedResponse;
import io.metastore.server.internal.services.grpc.wire.Request;
import io.metastore.server.internal.services.grpc.wire.ResponseHeaders;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.cluster.AlarmStore;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandAccess;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.StateMachine;
import io.metastore.storage.state.TxnChecks;
import io.metastore.storage.state.TxnKind;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * etcdserverpb.KV. Runs on the event loop of the call.
 * <p>Checks are made in etcd's order: quota, validation, then the Raft proposal or the read gate
 * (etcd: v3_server.go, v3rpc/key.go).
 */
public final class KvService {
    private final MvccStore store;
    private final ValueCopies copies;
    private final AlarmStore alarms;
    private final Proposer proposer;
    private final ClientWrites writes;
    private final ReadGate gate;
    private final ResponseHeaders headers;
    private final SpaceAlarm space;
    private final Access access;
    private final int maxTxnOps;
    private final UnaryCalls calls;
    private final ReadCalls reads;
    private final RangeStreamCalls streams;
    private final @Nullable RequestSampler traffic;

    public KvService(
            StateMachine state,
            Proposer proposer,
            ClientWrites writes,
            ReadGate gate,
            ResponseHeaders headers,
            SpaceAlarm space,
            ValueCopies copies,
            Access access,
            int maxTxnOps,
            UnaryCalls calls,
            ReadCalls reads,
            RangeStreamCalls streams,
            @Nullable RequestSampler traffic) {
        this.traffic = traffic;
        this.store = state.store();
        this.copies = copies;
        this.proposer = proposer;
        this.writes = writes;
        this.gate = gate;
        this.headers = headers;
        this.space = space;
        this.access = access;
        this.alarms = state.alarms();
        this.maxTxnOps = maxTxnOps;
        this.calls = calls;
        this.reads = reads;
        this.streams = streams;
    }

    public ServerServiceDefinition definition() {
        MethodDescriptor<Request<RangeRequest>, EncodedResponse> range =
                replying(KVGrpc.getRangeMethod(), RangeRequest.getDefaultInstance());
        MethodDescriptor<Request<PutRequest>, EncodedResponse> put =
                replying(KVGrpc.getPutMethod(), PutRequest.getDefaultInstance());
        MethodDescriptor<Request<DeleteRangeRequest>, EncodedResponse> delete =
                replying(KVGrpc.getDeleteRangeMethod(), DeleteRangeRequest.getDefaultInstance());
        MethodDescriptor<Request<TxnRequest>, EncodedResponse> txn =
                replying(KVGrpc.getTxnMethod(), TxnRequest.getDefaultInstance());
        MethodDescriptor<Request<CompactionRequest>, EncodedResponse> compact =
                replying(KVGrpc.getCompactMethod(), CompactionRequest.getDefaultInstance());
        MethodDescriptor<Request<RangeRequest>, EncodedResponse> stream = RangeStreamCalls.DESCRIPTOR;
        ServiceDescriptor service = ServiceDescriptor.newBuilder(KVGrpc.SERVICE_NAME)
                .setSchemaDescriptor(KVGrpc.getServiceDescriptor().getSchemaDescriptor())
                .addMethod(range)
                .addMethod(put)
                .addMethod(delete)
                .addMethod(txn)
                .addMethod(compact)
                .addMethod(stream)
                .build();
        return ServerServiceDefinition.builder(service)
                .addMethod(range, calls.handler(range, this::range))
                .addMethod(put, calls.handler(put, this::put))
                .addMethod(delete, calls.handler(delete, this::deleteRange))
                .addMethod(txn, calls.handler(txn, this::txn))
                .addMethod(compact, calls.handler(compact, this::compact))
                .addMethod(stream, streams.handler())
                .build();
    }

    private static <Q extends MessageLite> MethodDescriptor<Request<Q>, EncodedResponse> replying(
            MethodDescriptor<Q, ?> method, Q prototype) {
        return method.toBuilder(Request.marshaller(method.getType(), prototype), EncodedResponse.MARSHALLER)
                .build();
    }

    private void range(RangeRequest request, Answer answer) {
        if (traffic != null && traffic.isDue()) {
            traffic.range(request, callerOf(answer));
        }
        TxnChecks.check(request);
        reads.range(request, answer);
    }

    private void submit(Command command, Answer answer) {

        AuthState auth = access.state();
        if (auth.enabled()) {
            submitWithAuth(auth, command, answer);
        } else {
            propose(command, answer, null);
        }
    }

    /** @param again see {@link Replying#again} */
    private void propose(Command command, Answer answer, @Nullable Runnable again) {
        Replying replying = new Replying(answer, copies.charge(command), again);
        if (replying.copiedBytes == 0) {
            proposeNow(command, replying);
            return;
        }
        if (proposer.isTooLarge(command)) {
            throw EtcdError.REQUEST_TOO_LARGE.exception(); // a failed proposal would reject the waiting commands
        }
        copies.reserve(command).whenComplete((reserved, failure) -> {
            if (failure == null) {
                proposeNow(command, replying);
            } else {
                answer.fail(failure);
            }
        });
    }

    private void proposeNow(Command command, Replying replying) {
        replying.answer.timer().scheduled();
        writes.schedule(replying.answer.call(), replying.answer.deadline(), command, replying, listener -> {
            replying.answer.timer().proposed(System.nanoTime());
            proposer.submit(command, listener);
        });
    }

    /**
     * Every member checks permissions at apply time. Checking here as well keeps commands that are
     * certain to be denied out of the log. A denied command is checked again after the read gate,
     * because this member may not have applied the grant yet.
     *
     * <p>Members reject a command if any user or role has changed since its caller was identified. It then had no effect, so it
     * starts over with the new state. A stale JWT fails the check here.
     */
    private void submitWithAuth(AuthState auth, Command command, Answer answer) {
        Command.Asked asked = new Command.Asked(answer.caller(access, auth), command);
        Runnable again = () -> {
            AuthState now = access.state();
            if (now.revision() == auth.revision() || !now.enabled()) {
                throw EtcdError.AUTH_OLD_REVISION.exception();
            }
            submitWithAuth(now, command, answer);
        };
        if (refusal(auth, asked) == null || proposer.isTooLarge(asked)) {
            propose(asked, answer, again);
            return;
        }
        gate.linearizable(
                () -> {
                    try {
                        AuthState now = access.state();
                        Command withCaller = access.asked(answer.credentials(), command);
                        EtcdError refusal = withCaller instanceof Command.Asked known ? refusal(now, known) : null;
                        if (refusal == null || alarms.anyActive()) {
                            // Alarm errors take precedence over permission errors.
                            propose(withCaller, answer, again);
                        } else {
                            answer.fail(refusal.exception());
                        }
                    } catch (RuntimeException failure) {
                        answer.fail(failure);
                    }
                },
                answer::fail);
    }

    private static @Nullable EtcdError refusal(AuthState auth, Command.Asked asked) {
        return new CommandAccess(auth, asked.caller(), KvService::notRead).refusalOfAsked(asked.command());
    }

    /**
     * A lease's keys are checked only at apply time, because reading them could block the event
     * loop on disk I/O.
     */
    private static List<Key> notRead(long lease) {
        return List.of();
    }

    private void put(PutRequest request, Answer answer) {
        if (traffic != null && traffic.isDue()) {
            traffic.put(request, callerOf(answer));
        }
        Command command = new Command.Put(request);
        CompletableFuture<Void> delay = space.delay(command);
        if (delay == null) {
            admitPut(request, command, answer);
        } else {
            runAfter(delay, answer, () -> admitPut(request, command, answer));
        }
    }

    private void admitPut(PutRequest request, Command command, Answer answer) {
        if (!space.fits(command)) {
            refuseForSpace(answer);
            return;
        }
        TxnChecks.check(request);
        submit(command, answer);
    }

    /**
     * Responds only after the alarm is committed, so that the client sees it when it lists alarms.
     */
    private void refuseForSpace(Answer answer) {
        space.raise().whenComplete((committed, failure) -> answer.fail(EtcdError.NO_SPACE.exception()));
    }

    private static void runAfter(CompletableFuture<Void> delay, Answer answer, Runnable write) {
        delay.thenRun(() -> runOrFail(answer, write));
    }

    private static void runOrFail(Answer answer, Runnable write) {
        try {
            write.run();
        } catch (RuntimeException failure) {
            answer.fail(failure);
        }
    }

    private void deleteRange(DeleteRangeRequest request, Answer answer) {
        if (traffic != null && traffic.isDue()) {
            traffic.deleteRange(request, callerOf(answer));
        }
        TxnChecks.check(request);
        submit(new Command.DeleteRange(request), answer);
    }

    private void txn(TxnRequest request, Answer answer) {
        if (traffic != null && traffic.isDue()) {
            traffic.txn(request, callerOf(answer));
        }
        if (!TxnKind.isReadOnly(request)) {
            answer.chargeUntilAnswered();
        }
        Command command = new Command.Txn(request);
        CompletableFuture<Void> delay = space.delay(command);
        if (delay == null) {
            admitTxn(request, command, answer);
        } else {
            runAfter(delay, answer, () -> admitTxn(request, command, answer));
        }
    }

    private void admitTxn(TxnRequest request, Command command, Answer answer) {
        if (!space.fits(command)) {
            refuseForSpace(answer);
            return;
        }
        TxnChecks.check(request, maxTxnOps);
        if (!TxnKind.isReadOnly(request)) {
            submit(command, answer);
            return;
        }
        reads.txn(request, answer);
    }

    private void compact(CompactionRequest request, Answer answer) {
        Command command = new Command.Compact(request);
        AuthState auth = access.state();
        if (auth.enabled()) {
            var unused = answer.caller(access, auth);
            access.requireAdmin(answer.credentials());
            command = access.asked(answer.credentials(), command);
        }
        answer.timer().proposed(System.nanoTime());
        proposer.submit(command, new OutcomeListener() {
            @Override
            public void committed(long index, boolean asLeader) {
                answer.timer().committed(index, asLeader);
            }

            @Override
            public boolean isWaiting() {
                return answer.isWaiting();
            }

            @Override
            public void applied(Outcome outcome) {
                if (outcome instanceof Outcome.Applied applied && request.getPhysical()) {
                    CompletableFuture<Void> erased = store.compactor().erased(request.getRevision());
                    erased.whenComplete((done, failure) -> {
                        if (failure != null) {
                            answer.fail(failure);
                        } else {
                            answer.reply(reply(applied));
                        }
                    });
                    return;
                }
                new Replying(answer, 0, null).applied(outcome);
            }

            @Override
            public void failed(Throwable cause) {
                answer.fail(cause);
            }
        });
    }

    /**
     * Describes the caller of a sampled request.
     */
    private RequestSampler.Caller callerOf(Answer answer) {
        try {
            return new RequestSampler.Caller(
                    answer.origin(), access.callerOf(answer.credentials()).user());
        } catch (EtcdException badToken) {
            return new RequestSampler.Caller(answer.origin(), "");
        }
    }

    private EncodedResponse reply(Outcome.Applied applied) {
        return EncodedResponse.at(applied.revision(), headers, applied.body());
    }

    /**
     * Completes a call with the outcome of its command.
     */
    private final class Replying implements OutcomeListener {
        private final Answer answer;
        private final long copiedBytes;

        /** Repeats a command that an auth change has overtaken; null if it must fail. */
        private final @Nullable Runnable again;

        Replying(Answer answer, long copiedBytes, @Nullable Runnable again) {
            this.again = again;
            this.answer = answer;
            this.copiedBytes = copiedBytes;
        }

        @Override
        public void committed(long index, boolean asLeader) {
            answer.timer().committed(index, asLeader);
        }

        @Override
        public void applied(Outcome outcome) {
            copies.release(copiedBytes);
            if (outcome instanceof Outcome.Applied applied) {
                answer.reply(reply(applied));
            } else if (outcome instanceof Outcome.Rejected rejected) {
                if (rejected.error() == EtcdError.AUTH_OLD_REVISION && again != null && isWaiting()) {
                    runAfter(access.afterPendingChanges(), answer, again);
                } else {
                    answer.fail(new EtcdException(rejected.error()));
                }
            } else if (outcome instanceof Outcome.Unanswered unanswered) {
                answer.fail(unanswered.why());
            }
        }

        @Override
        public boolean isWaiting() {
            return answer.isWaiting();
        }

        @Override
        public void failed(Throwable cause) {
            if (isWaiting()) {
                copies.abort(copiedBytes);
            } else {
                copies.release(copiedBytes); // its caller's departure is no reason to fail the others
            }
            answer.fail(cause);
        }
    }
}
