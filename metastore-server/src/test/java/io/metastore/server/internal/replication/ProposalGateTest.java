package io.metastore.server.internal.replication;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.log.Capacity;
import io.metastore.api.log.MemberProfile;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.storage.auth.Caller;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.EntryCommands;
import io.metastore.storage.state.StateMachine;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class ProposalGateTest {
    private static final int NEXT = FeatureLevel.MINIMUM + 1;
    private static final Command BEGIN =
            new Command.Standby(StandbyStep.newBuilder().setBegin(true).build());
    private static final Member JOINER = new Member(2, "", List.of("http://b:2380"), List.of(), false);

    private final StateMachine state = StateMachine.open(new MemoryEngine(), MvccConfig.DEFAULT);
    private final ProposalGate gate = new ProposalGate(state);

    @BeforeEach
    void createCluster() {
        apply(new Command.FoundCluster(
                List.of(new Member(1, "a", List.of(), List.of("http://a:2379"), false), JOINER)));
    }

    @AfterEach
    void close() {
        state.close();
    }

    @Test
    void smallestMemberLimitsTheStepsOfAStandby() {
        apply(profile(1, FeatureLevel.MINIMUM));

        assertThat(gate.refusal(BEGIN, 2 << 20)).isNull();
        assertThat(gate.refusal(BEGIN, 3 << 20).getDescription()).contains("too large for the smallest member");
    }

    @Test
    void smallestMemberLimitsTheKeysOfPutsButNotOfDeletes() {
        apply(profile(1, FeatureLevel.MINIMUM));
        ByteString longest = ByteString.copyFrom(new byte[256 << 10]);
        ByteString tooLong = longest.concat(ByteString.copyFromUtf8("x"));
        PutRequest put = PutRequest.newBuilder().setKey(tooLong).build();
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        txn.addFailureBuilder().getRequestTxnBuilder().addSuccessBuilder().setRequestPut(put);

        for (Command command :
                List.of(new Command.Put(put), new Command.Asked(new Caller("root", 1), new Command.Txn(txn.build())))) {
            assertThat(gate.refusal(command, 1 << 20).getDescription()).contains("key is too long");
        }
        assertThat(gate.refusal(new Command.Put(put.toBuilder().setKey(longest).build()), 1 << 20))
                .isNull();
        assertThat(gate.refusal(
                        new Command.DeleteRange(
                                DeleteRangeRequest.newBuilder().setKey(tooLong).build()),
                        1 << 20))
                .isNull();
    }

    @Test
    void olderReleaseJoinsOnlyAtItsOwnLevel() {
        Command publish = new Command.PublishMember(JOINER.started("b", List.of()));
        EntryCommands older = new EntryCommands(2, 1, List.of(publish, profile(2, FeatureLevel.MINIMUM)));
        apply(profile(1, FeatureLevel.MINIMUM));
        assertThat(gate.refusal(older)).isNull();

        apply(profile(1, NEXT));
        assertThat(gate.refusal(older)).isNotNull();
        assertThat(gate.refusal(new EntryCommands(2, 1, List.of(publish, profile(2, NEXT)))))
                .isNull();
    }

    private Command profile(long member, int level) {
        MemberProfile profile = MemberProfile.newBuilder()
                .setMemberId(member)
                .setSupportedLevel(level)
                .setAcceptedLevel(level)
                .setCapacity(Capacity.newBuilder().setRequestBytes(2 << 20).setHeapBytes(512 << 20))
                .build();
        return new Command.MergeLevels(state.members().levels().with(profile, 1).toRecord());
    }

    private void apply(Command command) {
        state.apply(command, state.appliedIndex() + 1, 1);
        state.commit(state.appliedIndex() + 1, 1);
    }
}
