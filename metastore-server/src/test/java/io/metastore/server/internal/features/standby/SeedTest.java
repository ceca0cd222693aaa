package io.metastore.server.internal.features.standby;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.api.log.StandbyStep;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.api.rpc.DeleteRangeRequest;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.standby.PreviousState;
import io.metastore.server.internal.features.standby.following.Continuity;
import io.metastore.server.internal.features.standby.following.Lag;
import io.metastore.server.internal.features.standby.following.LeaseSync;
import io.metastore.server.internal.features.standby.following.LocalSpace;
import io.metastore.server.internal.features.standby.following.PreviousStates;
import io.metastore.server.internal.features.standby.following.RecordWriter;
import io.metastore.server.internal.features.standby.following.Seed;
import io.metastore.server.internal.features.standby.following.StepLog;
import io.metastore.server.internal.features.standby.source.Scope;
import io.metastore.server.internal.features.standby.source.StandbyException;
import io.metastore.storage.backup.Backup;
import io.metastore.storage.backup.EtcdSnapshotReader;
import io.metastore.storage.backup.Restore;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.lease.Lease;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.mvcc.Revision;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class SeedTest {
    @TempDir
    Path directory;

    private final KvEngine engine = new MemoryEngine();
    private StateMachine source = open(new MemoryEngine());
    private StateMachine standby = open(engine);

    @BeforeEach
    void begin() {
        apply(
                standby,
                new Command.Standby(StandbyStep.newBuilder().setBegin(true).build()));
    }

    @AfterEach
    void close() {
        source.close();
        standby.close();
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void interruptedAndRepeatedSeedsReproduceTheSource(long seed) throws Exception {
        Random random = new Random(seed);
        for (int round = 0; round < 12; round++) {
            for (int i = random.nextInt(round % 3 == 0 ? 60 : 4); i >= 0; i--) {
                apply(source, new Command.Txn(RandomLoad.txn(random, List.of(), 20_000)));
            }
            if (random.nextInt(4) > 0) {
                compactSource(Math.max(1, source.store().currentRevision() - random.nextInt(4)), random.nextBoolean());
            }
            long before = standby.store().currentRevision();
            boolean atomic = standby.standby().getSeeds() > 0 && source.store().compactedRevision() > before;
            boolean completed = seed(round == 0 || random.nextInt(3) == 0 ? 2 + random.nextInt(2) : Integer.MAX_VALUE);
            if (random.nextBoolean()) {
                crashStandby();
            }
            if (completed) {
                assertEqual();
            } else if (atomic) {
                assertThat(standby.store().currentRevision()).isEqualTo(before);
            }
        }
    }

    @Test
    void aSeedLargerThanABatchIsRolledBackByACrash() throws Exception {
        put("vanishes", 1);
        put("changes", 1);
        seed(Integer.MAX_VALUE);
        int hash = standby.hashKv(0).hash();
        apply(
                source,
                new Command.DeleteRange(DeleteRangeRequest.newBuilder()
                        .setKey(Client.bytes("vanishes"))
                        .build()));
        put("changes", 2);
        for (int i = 0; i < 40; i++) {
            put("large" + i, 100_000);
        }
        compactSource(10, true);

        assertThatThrownBy(() -> seed(command -> {
                    if (((Command.Standby) command).step().hasFinishSeed()) {
                        standby.apply(command, 1, 1);
                        return false;
                    }
                    return true;
                }))
                .isInstanceOf(StandbyException.class);
        assertThat(standby.hashKv(0).hash()).isEqualTo(hash);
        crashStandby();
        assertThat(standby.hashKv(0).hash()).isEqualTo(hash);

        seed(Integer.MAX_VALUE);
        assertEqual();
    }

    /** Each letter is a put of that key, and each capital a delete. */
    @ParameterizedTest
    @CsvSource({
        "aa, abbbbb, 6, a superseded version is live",
        "abc, aaaaaa, 6, more versions than revisions",
        "aaa, abbBa, 6, the version went back",
        "aAb, acCaa, 6, a deleted key continues",
        "ab, baab, 5, another create revision",
        "abc, abAd, 0, a delete instead of a put",
        "abcc, adDac, 5, a change is missing",
        "abc, dDce, 4, live keys are missing without a gap"
    })
    void refusesASnapshotOfAnotherHistory(String copied, String restored, long compacted, String evidence)
            throws Exception {
        write(copied);
        seed(Integer.MAX_VALUE);
        source.close();
        source = open(new MemoryEngine());
        write(restored);
        if (compacted > 0) {
            compactSource(compacted, true);
        }

        assertThatThrownBy(() -> seed(command -> true), evidence).hasMessageContaining("gone back in time");
        assertThat(standby.store().currentRevision()).isEqualTo(copied.length() + 1);
    }

    private void write(String letters) {
        letters.chars().forEach(letter -> {
            String key = Character.toString(Character.toLowerCase(letter));
            if (Character.isLowerCase(letter)) {
                put(key, 1);
            } else {
                apply(
                        source,
                        new Command.DeleteRange(DeleteRangeRequest.newBuilder()
                                .setKey(Client.bytes(key))
                                .build()));
            }
        });
    }

    @Test
    void keepsEachPreviousStateForADayAndTheNewestThreeLonger() throws Exception {
        PreviousStates previous = new PreviousStates(directory, "m");
        Runnable save = () -> {
            put("a", 1);
            previous.save(source, new LocalSpace(source, directory, null, 0, () -> 1), new Scope(() -> {}));
        };
        IntStream.range(0, 10).forEach(i -> save.run());
        assertThatThrownBy(save::run).hasMessageContaining("10 states within a day");

        for (PreviousState saved : previous.list()) {
            Files.setLastModifiedTime(Path.of(saved.getPath()), FileTime.fromMillis(1000));
        }
        save.run();
        assertThat(previous.list()).extracting(PreviousState::getRevision).containsExactly(10L, 11L, 13L);
    }

    @Test
    void anIncompleteStandbyCannotBeRestored() throws Exception {
        try (BoltFile file = snapshotOf(standby)) {
            assertThatThrownBy(() -> Restore.into(new MemoryEngine(), file, List.of(), 0, bytes -> {}))
                    .hasMessageContaining("not finished seeding");
        }
    }

    @Test
    void refusesMoreLeasesThanFitTheHeap() throws Exception {
        for (long id = 1; id <= 3; id++) {
            apply(
                    source,
                    new Command.LeaseGrant(
                            LeaseGrantRequest.newBuilder().setID(id).setTTL(5).build()));
        }
        LeaseSync leases = new LeaseSync(standby.leases(), null, new LocalSpace(standby, directory, null, 0, () -> 2));

        try (BoltFile file = snapshotOf(source)) {
            assertThatThrownBy(() -> leases.copy(new EtcdSnapshotReader(file), true))
                    .hasMessageContaining("memory for 2 leases");
        }
    }

    @Test
    void failedSeedsDoNotAccumulateLeases() throws Exception {
        copyOnlyLease(1, true);
        apply(source, new Command.Put(Client.putOf("a", "1").setLease(1).build()));
        seed(Integer.MAX_VALUE);

        copyOnlyLease(2, false);
        copyOnlyLease(3, false);
        assertThat(standby.leases().all()).extracting(Lease::id).containsExactlyInAnyOrder(1L, 3L);

        copyOnlyLease(4, true);
        assertThat(standby.leases().all()).extracting(Lease::id).containsExactly(4L);
    }

    private void copyOnlyLease(long id, boolean firstSeed) throws IOException {
        source.close();
        source = open(new MemoryEngine());
        apply(
                source,
                new Command.LeaseGrant(
                        LeaseGrantRequest.newBuilder().setID(id).setTTL(5).build()));
        StepLog log = attach(command -> true, new Scope(() -> {}));
        try (BoltFile file = snapshotOf(source)) {
            new LeaseSync(standby.leases(), log, new LocalSpace(standby, directory, null, 0, () -> 1))
                    .copy(new EtcdSnapshotReader(file), firstSeed);
        }
    }

    private void assertEqual() throws Exception {
        MvccStore ours = standby.store();
        MvccStore theirs = source.store();
        long revision = theirs.currentRevision();
        long compacted = theirs.compactedRevision();
        assertThat(ours.currentRevision()).isEqualTo(revision);
        assertThat(ours.hashKv(revision, compacted)).isEqualTo(source.hashKv(0).hash());
        assertThat(eventsOf(ours, compacted)).isEqualTo(eventsOf(theirs, compacted));
        for (long at : new long[] {Math.max(1, compacted), revision}) {
            RangeQuery all = RangeQuery.of(KeyRange.ALL, at);
            assertThat(ours.range(all).body().toByteArray())
                    .isEqualTo(theirs.range(all).body().toByteArray());
        }
        assertThat(ours.liveKeys()).isEqualTo(theirs.liveKeys());
        if (ours.compactedRevision() == compacted) {
            ours.compactor().erased(compacted).join();
            theirs.compactor().erased(compacted).join();
            assertThat(standby.dbSizeInUse()).as("no bridge record remains").isEqualTo(source.dbSizeInUse());
        }
    }

    private static List<String> eventsOf(MvccStore store, long from) throws Exception {
        List<String> events = new ArrayList<>();
        store.changesBetween(
                new Revision(Math.max(1, from), 0),
                new Revision(store.currentRevision() + 1, 0),
                Integer.MAX_VALUE,
                Long.MAX_VALUE,
                (change, _) -> events.add(change.revision() + " " + change.key() + " " + change.tombstone()));
        return events;
    }

    /** Returns false if the seed needs more steps. */
    private boolean seed(int maxSteps) throws Exception {
        AtomicInteger steps = new AtomicInteger();
        try {
            seed(command -> steps.incrementAndGet() <= maxSteps);
        } catch (StandbyException interrupted) {
            assertThat(interrupted).hasMessageContaining("leadership lost");
        }
        return steps.get() <= maxSteps;
    }

    private StepLog attach(Predicate<Command> commits, Scope scope) {
        StepLog log = new StepLog(
                standby,
                command -> {
                    if (!commits.test(command)) {
                        return CompletableFuture.failedFuture(new IOException("leadership lost"));
                    }
                    apply(standby, command);
                    return CompletableFuture.completedFuture(null);
                },
                new Lag(() -> 0),
                scope);
        log.commit(StandbyStep.newBuilder().setAttach(1));
        return log;
    }

    private void seed(Predicate<Command> commits) throws Exception {
        Scope scope = new Scope(() -> {});
        StepLog log = attach(commits, scope);
        try (BoltFile file = snapshotOf(source)) {
            Seed seed = new Seed(standby, new EtcdSnapshotReader(file), new RecordWriter(log, bytes -> {}), scope);
            if (!Seed.isIncomplete(standby)) {
                new Continuity(standby).require(new EtcdSnapshotReader(file), scope);
            }
            seed.copyRecords();
        }
    }

    private BoltFile snapshotOf(StateMachine state) throws IOException {
        Path file = directory.resolve("snapshot.db");
        try (Backup backup = state.backup("3.7.0")) {
            byte[] bytes = new byte[(int) backup.totalBytes()];
            backup.read(bytes);
            Files.write(file, bytes);
        }
        return BoltFile.open(file);
    }

    private void crashStandby() {
        standby.store().compactor().close();
        standby = open(engine);
    }

    private void compactSource(long revision, boolean physical) {
        apply(
                source,
                new Command.Compact(
                        CompactionRequest.newBuilder().setRevision(revision).build()));
        if (physical) {
            source.store().compactor().erased(revision).join();
        }
    }

    private void put(String key, int bytes) {
        apply(source, new Command.Put(Client.putOf(key, "v".repeat(bytes)).build()));
    }

    private static StateMachine open(KvEngine engine) {
        StateMachine state =
                StateMachine.open(engine, MvccConfig.forHeap(32 << 20).withCompaction(10, Duration.ofMillis(1)));
        state.store().compactor().start();
        return state;
    }

    private static void apply(StateMachine state, Command command) {
        state.apply(command, state.appliedIndex() + 1, 1);
        state.commit(state.appliedIndex() + 1, 1);
    }
}
