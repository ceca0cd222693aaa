package io.metastore.storage.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.metastore.api.EtcdError;
import io.metastore.api.log.FinishSeed;
import io.metastore.api.log.HashComparison;
import io.metastore.api.log.PlannedPromotion;
import io.metastore.api.log.SourceLeases;
import io.metastore.api.log.SourceRecord;
import io.metastore.api.log.SourceRecords;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.storage.auth.AuthChange;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.Cursor;
import io.metastore.storage.internal.StandbyRows;
import io.metastore.storage.lease.Lease;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class StandbyStepsTest {
    private static final long SOURCE = 77;

    private final Machine machine = new Machine();
    private final StateMachine state = machine.state;
    private long sequence;

    @BeforeEach
    void seed() {
        apply(next().setBegin(true));
        apply(next().setAttach(SOURCE));
        apply(next().setRecords(records(put("a", 2, 0, 2, 1, 0))));
        apply(next().setFinishSeed(FinishSeed.newBuilder().setCompactRevision(-1)));
        machine.events.clear();
    }

    @AfterEach
    void close() {
        machine.close();
    }

    @Test
    void rejectsLocalWritesUntilPromoted() {
        for (Command write : List.of(
                Commands.put("a=1"),
                Commands.delete("a"),
                Commands.compact(2),
                Commands.grant(1, 5),
                Commands.revoke(1),
                new Command.RevokeExpired(List.of(1L), Machine.TERM),
                new Command.ChangeAuth(new AuthChange.Enable()))) {
            assertThat(machine.rejected(write)).isEqualTo(EtcdError.STANDBY);
        }
        apply(next().setPromotion(PlannedPromotion.newBuilder().setRevision(2)));

        assertThat(machine.put("a=1").getHeader().getRevision()).isEqualTo(3);
        assertIgnored(next().setRecords(records(put("b", 4, 0, 4, 1, 0))));
        assertIgnored(next().setBegin(true));
        assertIgnored(next().setAttach(SOURCE));
    }

    @Test
    void ignoresStepsAfterALostOneAndFromOtherSessions() {
        StandbyStep.Builder step = next().setRecords(records(put("b", 3, 0, 3, 1, 0)));

        assertIgnored(step.clone().setSequence(sequence + 1));
        assertIgnored(step.clone().setSession(2));
        assertIgnored(step.clone().setAttach(SOURCE + 1));
        assertIgnored(step.clone().setPromotion(PlannedPromotion.newBuilder().setRevision(3)));
        apply(step);
        assertIgnored(step);
    }

    @Test
    void publishesASpooledRevisionAtOnceAndDiscardsAnAbandonedOne() {
        apply(next().setSpool(records(put("abandoned", 3, 0, 3, 1, 0))));
        apply(next().setAttach(SOURCE));
        apply(next().setSpool(records(put("b", 3, 0, 3, 1, 0))));
        assertThat(machine.events).isEmpty();

        state.apply(
                new Command.Standby(
                        next().setSpool(records(put("a", 3, 1, 2, 2, 0))).build()),
                Machine.INDEX,
                Machine.TERM);
        apply(next().setApplySpool(true));

        assertThat(machine.events).containsExactly("PUT b@3.0", "PUT a@3.1");
        try (Cursor parts = machine.engine.cursor(Bucket.META, StandbyRows.start(), StandbyRows.stateKey())) {
            assertThat(parts.next()).isFalse();
        }
    }

    @Test
    void stopsAtARecordThatDoesNotFollowFromTheLocalVersion() {
        apply(next().setRecords(records(put("a", 3, 0, 2, 3, 0), put("b", 4, 0, 4, 1, 0))));

        assertThat(machine.events).isEmpty();
        assertThat(state.standby().getMismatchRevision()).isEqualTo(3);
        assertThat(state.alarms().active(AlarmType.CORRUPT)).hasSize(1);
        assertIgnored(next().setPromotion(PlannedPromotion.newBuilder().setRevision(2)));
        assertIgnored(next().setForcePromotion(Long.MAX_VALUE));

        apply(next().setForcePromotion(100));
        assertThat(state.store().compactedRevision()).isEqualTo(102);
        assertThat(machine.put("a=1").getHeader().getRevision()).isEqualTo(103);
    }

    @Test
    void keepsALeaseUntilItsKeysAreAccountedFor() {
        apply(next().setRecords(records(put("b", 3, 0, 3, 1, 9))));
        apply(next().setLeases(SourceLeases.newBuilder()
                .addPresent(LeaseGrantRequest.newBuilder().setID(9).setTTL(5))));
        apply(next().setLeases(
                        SourceLeases.newBuilder().addAbsent(9).setListedAfter(3).setListedBefore(4)));
        apply(next().setLeases(
                        SourceLeases.newBuilder().addAbsent(9).setListedAfter(2).setListedBefore(3)));
        assertThat(state.leases().all()).containsExactly(new Lease(9, 5, 0));
        assertThat(state.leases().scanKeys(9)).hasSize(1);

        apply(next().setLeases(
                        SourceLeases.newBuilder().addAbsent(9).setListedAfter(3).setListedBefore(3)));

        assertThat(state.leases().all()).isEmpty();
        assertThat(machine.get("b").getCount()).isEqualTo(1);
    }

    @Test
    void detachesTheKeysOfALargeLeaseInChunks() {
        SourceRecords.Builder keys = SourceRecords.newBuilder();
        for (int i = 0; i < 1000; i++) {
            keys.addRecords(put(i + "k".repeat(1000), 3, i, 3, 1, 9));
        }
        apply(next().setRecords(keys));
        machine.events.clear();

        state.apply(
                new Command.Standby(
                        next().setLeases(SourceLeases.newBuilder().addAbsent(9).setListedAfter(3))
                                .build()),
                Machine.INDEX,
                Machine.TERM);
        assertThat(state.store().writer().batch().operations()).isLessThan(100);
        assertThat(state.leases().scanKeys(9)).hasSize(1000);
        apply(next());

        assertThat(state.leases().all()).isEmpty();
        assertThat(state.leases().scanKeys(9)).isEmpty();
        assertThat(state.store().liveKeys()).isEqualTo(1001);
        assertThat(machine.events).isEmpty();
    }

    @Test
    void refusesToDecodeAStepOfALaterRelease() {
        UnknownFieldSet unknown = UnknownFieldSet.newBuilder()
                .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
                .build();
        byte[] entry = CommandCodec.encode(
                1,
                1,
                List.of(new Command.Standby(next().setUnknownFields(unknown).build())));

        assertThatThrownBy(() -> CommandCodec.decode(ByteBuffer.wrap(entry)))
                .isInstanceOf(UnreadableEntryException.class);
    }

    @Test
    void aMismatchAfterThePromotionIsReportedButStopsNoWrites() {
        apply(next().setPromotion(PlannedPromotion.newBuilder().setRevision(2).setFenced(true)));
        apply(StandbyStep.newBuilder().setComparison(HashComparison.newBuilder().setRevision(2)));

        assertThat(state.standby().getMismatchRevision()).isEqualTo(2);
        assertThat(machine.put("a=1").getHeader().getRevision()).isEqualTo(3);
    }

    private StandbyStep.Builder next() {
        return StandbyStep.newBuilder().setSession(1).setSequence(++sequence);
    }

    private void apply(StandbyStep.Builder step) {
        machine.applied(new Command.Standby(step.build()));
    }

    private void assertIgnored(StandbyStep.Builder step) {
        assertThat(machine.apply(new Command.Standby(step.build()))).isInstanceOf(Outcome.Rejected.class);
    }

    private static SourceRecords records(SourceRecord... records) {
        return SourceRecords.newBuilder().addAllRecords(List.of(records)).build();
    }

    private static SourceRecord put(String key, long revision, long sub, long created, long version, long lease) {
        return SourceRecord.newBuilder()
                .setRevision(revision)
                .setSub(sub)
                .setKv(KeyValue.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setCreateRevision(created)
                        .setModRevision(revision)
                        .setVersion(version)
                        .setLease(lease))
                .build();
    }
}
