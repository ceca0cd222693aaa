package io.metastore.storage.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.metastore.api.EtcdError;
import io.metastore.api.log.LevelRecord;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.LeaseCheckpointRequest;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.RevisionGaps;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SkipRevisionsTest {
    private final MemoryEngine engine = new MemoryEngine();
    private StateMachine state = StateMachine.open(engine, MvccConfig.DEFAULT);

    @BeforeEach
    void writeUpToRevision3() {
        put();
        put();
    }

    @AfterEach
    void close() {
        state.close();
    }

    @Test
    void onlyTheFirstCommandForASnapshotCounts() {
        apply(new Command.SkipRevisions(3, 900));
        apply(new Command.SkipRevisions(3, 950));
        state.close();
        state = StateMachine.open(engine, MvccConfig.DEFAULT);

        assertThat(state.store().currentRevision()).isEqualTo(900);
        put();
        assertThat(state.store().currentRevision()).isEqualTo(901);
    }

    @ParameterizedTest
    @CsvSource({"6, false", "6, true", "5, false", "5, true"})
    void skipGivesLeasesTheirFullTtlAtEveryLevel(int level, boolean forced) {
        LevelRecord.Builder profiles = LevelRecord.newBuilder();
        List<Member> members = new ArrayList<>();
        for (long id = 1; id <= 3; id++) {
            members.add(new Member(id, "m" + id, List.of("http://m" + id), List.of("http://c" + id), false));
            profiles.addProfilesBuilder().setMemberId(id).setAcceptedLevel(level);
        }
        apply(new Command.FoundCluster(members));
        apply(new Command.MergeLevels(profiles.build()));
        apply(new Command.LeaseGrant(
                LeaseGrantRequest.newBuilder().setID(5).setTTL(60).build()));
        LeaseCheckpointRequest.Builder checkpoint = LeaseCheckpointRequest.newBuilder();
        checkpoint.addCheckpointsBuilder().setID(5).setRemainingTTL(9);
        apply(new Command.LeaseCheckpoint(checkpoint.build()));
        if (forced) {
            apply(new Command.KeepOnlyMember(1));
        }

        apply(new Command.SkipRevisions(0, 900));

        assertThat(state.leases().all()).containsExactly(new Lease(5, 60, 0));
    }

    @Test
    void revisionGrowsAlthoughTheClockIsBehind() {
        apply(Command.SkipRevisions.at(Instant.EPOCH, 0));

        assertThat(state.store().currentRevision()).isEqualTo(1_000_000_003);
    }

    @Test
    void compactionsInsideAGapSucceedAndEndAtItsEnd() {
        apply(new Command.SkipRevisions(0, 900));

        assertThat(compact(500)).isNotInstanceOf(Outcome.Rejected.class);
        assertThat(compact(600)).isNotInstanceOf(Outcome.Rejected.class);
        assertThat(compact(900)).isEqualTo(new Outcome.Rejected(EtcdError.COMPACTED));
        assertThat(state.store().compactedRevision()).isEqualTo(900);
    }

    @Test
    void storedHoldAtLevel4CompactsEveryGap() {
        apply(new Command.SkipRevisions(0, 900));
        hold(FeatureLevel.REVISION_GAPS);
        assertThat(state.store().compactedRevision()).isEqualTo(-1);

        hold(FeatureLevel.HISTORY_IDENTITY);
        assertThat(state.store().compactedRevision()).isEqualTo(900);

        apply(new Command.SkipRevisions(0, 2000));
        assertThat(state.store().compactedRevision()).isEqualTo(2000);
    }

    @Test
    void arithmeticCountsOnlyExistingRevisions() {
        RevisionGaps gaps = RevisionGaps.of(3, 900, 900, 2000);
        long[] existing = {1, 2, 3, 900, 2000, 2001};

        for (int to = 0; to < existing.length; to++) {
            for (int from = 0; from <= to; from++) {
                assertThat(gaps.distance(existing[from], existing[to])).isEqualTo(to - from);
                assertThat(gaps.minus(existing[to], to - from)).isEqualTo(existing[from]);
                assertThat(gaps.middle(existing[from], existing[to])).isEqualTo(existing[(from + to + 1) / 2]);
            }
        }
        assertThat(LongStream.rangeClosed(1, 2001)
                        .filter(revision -> !gaps.contains(revision))
                        .toArray())
                .isEqualTo(existing);
    }

    private void put() {
        apply(new Command.Put(
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("a")).build()));
    }

    private Outcome compact(long revision) {
        return apply(new Command.Compact(
                CompactionRequest.newBuilder().setRevision(revision).build()));
    }

    private void hold(int level) {
        apply(new Command.MergeLevels(
                state.members().levels().withHold(level, 0).toRecord()));
    }

    private Outcome apply(Command command) {
        Command logged = CommandCodec.decode(ByteBuffer.wrap(CommandCodec.encode(1, 0, List.of(command))))
                .commands()
                .get(0);
        Outcome outcome = state.apply(logged, state.appliedIndex() + 1, 1);
        state.commit(state.appliedIndex() + 1, 1);
        return outcome;
    }
}
