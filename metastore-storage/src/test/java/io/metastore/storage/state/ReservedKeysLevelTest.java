package io.metastore.storage.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.api.Reserved;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The rules that level 6 adds to applying a command. A stored log of level 5 must apply as it did when it was written. */
class ReservedKeysLevelTest {
    private static final long LEASE = Reserved.newLeaseId(new Random());
    private static final Command GRANT = new Command.LeaseGrant(
            LeaseGrantRequest.newBuilder().setID(LEASE).setTTL(60).build());
    private static final Outcome NO_SPACE = new Outcome.Rejected(EtcdError.NO_SPACE);

    private final MemoryEngine engine = new MemoryEngine();
    private final StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT);

    @AfterEach
    void close() {
        state.close();
        engine.close();
    }

    @Test
    void fullStoreAcceptsOnlySmallRecordsOnAReservedLease() {
        apply(new Command.Alarm(AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setAlarm(AlarmType.NOSPACE)
                .build()));

        assertThat(apply(GRANT)).isInstanceOf(Outcome.Applied.class);
        assertThat(apply(txn(put("claim", 64, LEASE), put("state", 64, 0)))).isInstanceOf(Outcome.Applied.class);
        assertThat(apply(txn(put("claim", 65, LEASE)))).isEqualTo(NO_SPACE);
        assertThat(apply(txn(put("data", 1, 0), put("claim", 1, LEASE)))).isEqualTo(NO_SPACE);

        holdAtLevel5();
        assertThat(apply(txn(put("claim", 1, LEASE)))).isEqualTo(NO_SPACE);
    }

    @Test
    void writeThatReadsASkippedRevisionDoesNotStopTheMember() {
        apply(new Command.SkipRevisions(0, 900));
        Command txn = txn(
                put("k", 1, 0),
                RequestOp.newBuilder()
                        .setRequestRange(RangeRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("k"))
                                .setRevision(500))
                        .build());

        assertThat(apply(txn)).isEqualTo(new Outcome.Rejected(EtcdError.COMPACTED));
        assertThat(state.store().currentRevision()).isEqualTo(900);

        holdAtLevel5();
        assertThat(apply(txn)).isInstanceOf(Outcome.Unanswered.class);
        assertThat(state.store().currentRevision()).isEqualTo(901);
    }

    private void holdAtLevel5() {
        holdAt(FeatureLevel.REVISION_GAPS);
    }

    private void holdAt(int level) {
        apply(new Command.MergeLevels(
                state.members().levels().withHold(level, 0).toRecord()));
    }

    private static RequestOp put(String key, int valueBytes, long lease) {
        return RequestOp.newBuilder()
                .setRequestPut(PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(ByteString.copyFrom(new byte[valueBytes]))
                        .setLease(lease))
                .build();
    }

    private static Command txn(RequestOp... operations) {
        return new Command.Txn(
                TxnRequest.newBuilder().addAllSuccess(List.of(operations)).build());
    }

    private Outcome apply(Command command) {
        Outcome outcome = state.apply(command, state.appliedIndex() + 1, 1);
        state.commit(state.appliedIndex() + 1, 1);
        return outcome;
    }
}
