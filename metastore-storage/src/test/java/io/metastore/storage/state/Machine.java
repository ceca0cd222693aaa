package io.metastore.storage.state;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.DeleteRangeResponse;
import io.metastore.api.rpc.PutResponse;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.TxnResponse;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.Change;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.mvcc.RangeResult;
import io.metastore.storage.mvcc.ResponseBody;
import io.metastore.storage.watch.ChangeListener;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** An in-memory state machine that commits each command separately and builds responses as a server would. */
final class Machine implements AutoCloseable {
    static final long TERM = 2;
    /** The log index passed with each command. Only auth tokens depend on it. */
    static final long INDEX = 7;

    final KvEngine engine = new MemoryEngine();
    final StateMachine state;
    /** The events that the listener received, such as "PUT a@2.0". */
    final List<String> events = new ArrayList<>();

    private long index;

    Machine() {
        this(MvccConfig.DEFAULT);
    }

    Machine(MvccConfig config) {
        state = StateMachine.open(engine, config);
        state.addListener(new ChangeListener() {
            @Override
            public void published(long revision, List<Change> changes) {
                changes.forEach(change ->
                        events.add((change.tombstone() ? "DELETE " : "PUT ") + change.key() + "@" + change.revision()));
            }

            @Override
            public void compacted(long compactRevision) {
                events.add("COMPACT " + compactRevision);
            }

            @Override
            public void reset() {
                events.add("RESET");
            }
        });
    }

    Outcome apply(Command command) {
        Outcome outcome = state.apply(command, INDEX, TERM);
        state.commit(++index, TERM);
        return outcome;
    }

    Outcome.Applied applied(Command command) {
        return apply(command).orThrow();
    }

    EtcdError rejected(Command command) {
        return ((Outcome.Rejected) apply(command)).error();
    }

    PutResponse put(String text) {
        return (PutResponse) responseOf(applied(Commands.put(text)), PutResponse.newBuilder());
    }

    DeleteRangeResponse delete(String text) {
        return (DeleteRangeResponse) responseOf(applied(Commands.delete(text)), DeleteRangeResponse.newBuilder());
    }

    /** Runs a transaction, bypassing the log if it is read-only. */
    TxnResponse txn(String text) {
        TxnRequest request = Txns.txn(text);
        Outcome.Applied applied = TxnKind.isReadOnly(request)
                ? ReadOnlyTxn.evaluate(request, state.store())
                : applied(new Command.Txn(request));
        return (TxnResponse) responseOf(applied, TxnResponse.newBuilder());
    }

    RangeResponse get(String text) {
        RangeResult result = state.store().range(RangeQuery.fromRequest(Txns.get(text)));
        return (RangeResponse) responseOf(result.revision(), result.body(), RangeResponse.newBuilder());
    }

    long index() {
        return index;
    }

    @Override
    public void close() {
        state.close();
        engine.close();
    }

    static Message responseOf(Outcome.Applied applied, Message.Builder response) {
        return responseOf(applied.revision(), applied.body(), response);
    }

    /** Builds the complete response, with only the revision in its header. */
    private static Message responseOf(long revision, ResponseBody body, Message.Builder response) {
        assertDeclaredSize(body);
        response.setField(
                response.getDescriptorForType().findFieldByName("header"),
                ResponseHeader.newBuilder().setRevision(revision).build());
        try {
            return response.mergeFrom(body.toByteArray()).build();
        } catch (InvalidProtocolBufferException wrong) {
            throw new AssertionError(wrong);
        }
    }

    private static void assertDeclaredSize(ResponseBody body) {
        if (body.size() != body.toByteArray().length) {
            throw new AssertionError(
                    String.format(Locale.ROOT, "declared %d bytes, wrote %d", body.size(), body.toByteArray().length));
        }
    }
}
