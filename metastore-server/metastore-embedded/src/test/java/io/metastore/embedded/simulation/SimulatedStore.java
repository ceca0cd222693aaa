package io.metastore.embedded.simulation;

import com.google.protobuf.ByteString;
import io.metastore.api.EtcdException;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrantResponse;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.LeaseRevokeResponse;
import io.metastore.api.rpc.LeaseTimeToLiveRequest;
import io.metastore.api.rpc.LeaseTimeToLiveResponse;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.StateMachine;
import io.metastore.storage.state.TxnChecks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;

/** The server's state machine without Raft, and what an operator can do to it. Thread-safe. */
final class SimulatedStore implements AutoCloseable {
    /** Low, so that small transactions reach it. */
    static final int MAX_OPS = 8;

    private final MemoryEngine engine = new MemoryEngine();
    private final StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT);
    private long restores;

    synchronized Object handle(Object request) {
        try {
            if (request instanceof TxnRequest txn) {
                return commit(txn);
            }
            if (request instanceof RangeRequest range) {
                return read(range);
            }
            if (request instanceof LeaseGrantRequest grant) {
                apply(new Command.LeaseGrant(grant));
                return LeaseGrantResponse.newBuilder()
                        .setID(grant.getID())
                        .setTTL(grant.getTTL())
                        .build();
            }
            if (request instanceof LeaseTimeToLiveRequest) {
                return LeaseTimeToLiveResponse.newBuilder().setGrantedTTL(600).build();
            }
            apply(new Command.LeaseRevoke((LeaseRevokeRequest) request));
            return LeaseRevokeResponse.getDefaultInstance();
        } catch (EtcdException rejected) {
            throw rejected.error().status().asRuntimeException();
        }
    }

    private TxnResponse commit(TxnRequest txn) {
        TxnChecks.check(txn, MAX_OPS);
        Outcome.Applied applied = apply(new Command.Txn(txn));
        try {
            ByteString.Output body = ByteString.newOutput();
            applied.body().writeTo(body);
            return TxnResponse.parseFrom(body.toByteString()).toBuilder()
                    .setHeader(ResponseHeader.newBuilder().setRevision(applied.revision()))
                    .build();
        } catch (IOException impossible) {
            throw new UncheckedIOException(impossible);
        }
    }

    private RangeResponse read(RangeRequest range) {
        return commit(TxnRequest.newBuilder()
                        .addSuccess(RequestOp.newBuilder().setRequestRange(range))
                        .build())
                .getResponses(0)
                .getResponseRange();
    }

    private Outcome.Applied apply(Command command) {
        long index = state.appliedIndex() + 1;
        Outcome outcome = state.apply(command, index, 1);
        state.commit(index, 1);
        return outcome.orThrow();
    }

    synchronized List<KeyValue> all() {
        ByteString zero = ByteString.copyFrom(new byte[1]);
        return read(RangeRequest.newBuilder().setKey(zero).setRangeEnd(zero).build())
                .getKvsList();
    }

    synchronized void delete(KeyValue entry) {
        apply(new Command.DeleteRange(
                DeleteRangeRequest.newBuilder().setKey(entry.getKey()).build()));
    }

    synchronized void expire(long lease) {
        apply(new Command.LeaseRevoke(
                LeaseRevokeRequest.newBuilder().setID(lease).build()));
    }

    synchronized void compact() {
        long revision = state.store().currentRevision();
        if (revision > state.store().compactedRevision()) {
            apply(new Command.Compact(
                    CompactionRequest.newBuilder().setRevision(revision).build()));
        }
    }

    synchronized void save(Path backup) {
        state.saveTo(backup);
    }

    /** Skips revisions, as the restore command does. */
    synchronized void restore(Path backup) {
        state.loadFrom(backup);
        apply(new Command.SkipRevisions(state.store().currentRevision(), ++restores * 1_000_000));
    }

    @Override
    public synchronized void close() {
        state.close();
        engine.close();
    }
}
