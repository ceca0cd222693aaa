package io.metastore.storage.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.log.LevelRecord;
import io.metastore.api.log.LogEntry;
import io.metastore.api.log.MemberProfile;
import io.metastore.api.log.StandbyStep;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.internal.FormatRecord;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.RevisionBump;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The properties of the log and the state on which older releases depend. */
class OlderReleasesTest {
    private static final byte[] PLAIN_FORMAT = {0, 0, 0, 2};

    private final MemoryEngine engine = new MemoryEngine();
    private final StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT);

    @AfterEach
    void close() {
        state.close();
    }

    @Test
    void profilesAreANoOpThatChangesNeitherHashNorFormat() throws Exception {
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
        assertThat(engine.get(Bucket.META, FormatRecord.key())).isEqualTo(PLAIN_FORMAT);
        assertThat(state.members().dataLevel()).isEqualTo(FeatureLevel.INITIAL);
    }

    @Test
    void initialLevelIsLockedOutUntilTheClusterReturnsToIt() {
        apply(new Command.MergeLevels(state.members().levels().withHold(2, 1).toRecord()));
        assertThat(engine.get(Bucket.META, FormatRecord.key())).containsExactly(0, 1, 0, 2);

        apply(new Command.MergeLevels(state.members().levels().withHold(1, 1).toRecord()));
        assertThat(engine.get(Bucket.META, FormatRecord.key())).isEqualTo(PLAIN_FORMAT);
    }

    @Test
    void firstStandbyStepLocksOutTheInitialLevel() {
        apply(new Command.Standby(StandbyStep.newBuilder().setBegin(true).build()));

        assertLockedOut();
    }

    @Test
    void revisionBumpOfAnEarlierReleaseLocksOutTheInitialLevelOnceLoaded(@TempDir Path directory) {
        EngineBatch batch = engine.newBatch();
        RevisionBump.write(batch, 1);
        batch.put(Bucket.META, FormatRecord.key(), PLAIN_FORMAT);
        engine.write(batch);

        state.saveTo(directory.resolve("copy"));
        state.loadFrom(directory.resolve("copy"));

        assertLockedOut();
    }

    /** Level 1 refuses any version above 2, and level 2 masks bit 16. */
    private void assertLockedOut() {
        assertThat(engine.get(Bucket.META, FormatRecord.key())).containsExactly(0, 1, 0, 2);
        assertThat(state.members().dataLevel()).isEqualTo(FeatureLevel.STANDBY);
    }

    private void apply(Command command) {
        state.apply(command, state.appliedIndex() + 1, 1);
        state.commit(state.appliedIndex() + 1, 1);
    }
}
