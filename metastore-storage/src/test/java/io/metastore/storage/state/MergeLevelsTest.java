package io.metastore.storage.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.log.LevelRecord;
import io.metastore.api.log.LogEntry;
import io.metastore.api.log.MemberProfile;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class MergeLevelsTest {

    private final MemoryEngine engine = new MemoryEngine();
    private final StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT);

    @AfterEach
    void close() {
        state.close();
    }

    @Test
    void profilesAreANoOpThatLeavesTheHashAlone() throws Exception {
        Command merge = new Command.MergeLevels(LevelRecord.newBuilder()
                .addProfiles(MemberProfile.newBuilder().setMemberId(1))
                .build());
        apply(new Command.FoundCluster(List.of(new Member(1, "a", List.of(), List.of(), false))));
        int hash = state.hash();

        apply(merge);

        assertThat(new MemberStore(engine).levels().profile(1)).isPresent();
        assertThat(LogEntry.parseFrom(CommandCodec.encode(1, 1, List.of(merge)))
                        .getCommands(0)
                        .hasNoOp())
                .isTrue();
        assertThat(state.hash()).isEqualTo(hash);
    }

    private void apply(Command command) {
        state.apply(command, state.appliedIndex() + 1, 1);
        state.commit(state.appliedIndex() + 1, 1);
    }
}
