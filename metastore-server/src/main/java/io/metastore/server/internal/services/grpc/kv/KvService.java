package io.metastore.server.internal.services.grpc.kv;

import com.google.protobuf.MessageLite;
import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.metastore.api.EtcdException;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.internal.services.grpc.auth.Access;
import io.metastore.server.internal.services.grpc.kv.UnaryCalls.Answer;
import io.metastore.server.internal.services.grpc.wire.EncodedResponse;
import io.metastore.server.internal.services.grpc.wire.Request;
import io.metastore.server.internal.services.grpc.wire.ResponseHeaders;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.TxnChecks;
import io.metastore.storage.state.TxnKind;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * etcdserverpb.KV. Runs on the event loop of the call. Each method checks its request, delegates to {@link ReadCalls} or
 * {@link WriteAdmission}, and responds (etcd: v3rpc/key.go).
 */
public final class KvService {
    private final MvccStore store;
    private final ResponseHeaders headers;
    private final Access access;
    private final int maxTxnOps;
    private final UnaryCalls calls;
    private final ReadCalls reads;
    private final RangeStreamCalls streams;
    private final WriteAdmission writes;
    private final @Nullable RequestSampler traffic;

    // Fields, so that no write allocates them.
    private final WriteAdmission.Responder responder = this::respond;
    private final Consumer<Command.Txn> txnCheck = this::check;

    public KvService(
            MvccStore store,
            ResponseHeaders headers,
            Access access,
            int maxTxnOps,
            UnaryCalls calls,
            ReadCalls reads,
            RangeStreamCalls streams,
            WriteAdmission writes,
            @Nullable RequestSampler traffic) {
        this.store = store;
        this.headers = headers;
        this.access = access;
        this.maxTxnOps = maxTxnOps;
        this.calls = calls;
        this.reads = reads;
        this.streams = streams;
        this.writes = writes;
        this.traffic = traffic;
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

    private void put(PutRequest request, Answer answer) {
        if (traffic != null && traffic.isDue()) {
            traffic.put(request, callerOf(answer));
        }
        writes.admit(new Command.Put(request), put -> TxnChecks.check(put.request()), answer, responder);
    }

    private void deleteRange(DeleteRangeRequest request, Answer answer) {
        if (traffic != null && traffic.isDue()) {
            traffic.deleteRange(request, callerOf(answer));
        }
        writes.admit(new Command.DeleteRange(request), delete -> TxnChecks.check(delete.request()), answer, responder);
    }

    private void txn(TxnRequest request, Answer answer) {
        if (traffic != null && traffic.isDue()) {
            traffic.txn(request, callerOf(answer));
        }
        Command.Txn txn = new Command.Txn(request);
        if (TxnKind.isReadOnly(request)) {
            check(txn);
            reads.txn(request, answer);
        } else {
            answer.chargeUntilAnswered();
            writes.admit(txn, txnCheck, answer, responder);
        }
    }

    private void check(Command.Txn txn) {
        TxnChecks.check(txn.request(), maxTxnOps);
    }

    /** A revision that this member has not reached can lie in a gap that it has not applied. */
    private void compact(CompactionRequest request, Answer answer) {
        if (request.getRevision() > store.currentRevision()) {
            writes.whenCurrent(answer, () -> proposeCompaction(request, answer));
        } else {
            proposeCompaction(request, answer);
        }
    }

    private void proposeCompaction(CompactionRequest request, Answer answer) {
        OptionalLong target =
                store.gaps().compactionFor(request.getRevision(), store.currentRevision(), store.compactedRevision());
        if (target.isEmpty()) {
            writes.admitCompaction(new Command.NoOp(), answer, responder);
            return;
        }
        writes.admitCompaction(
                new Command.Compact(
                        request.toBuilder().setRevision(target.getAsLong()).build()),
                answer,
                request.getPhysical() ? afterErasing(target.getAsLong()) : responder);
    }

    private WriteAdmission.Responder afterErasing(long revision) {
        return (applied, answer) -> store.compactor().erased(revision).whenComplete((done, failure) -> {
            if (failure == null) {
                respond(applied, answer);
            } else {
                answer.fail(failure);
            }
        });
    }

    private void respond(Outcome.Applied applied, Answer answer) {
        answer.replyApplied(EncodedResponse.at(applied.revision(), headers, applied.body()));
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
}
