package io.metastore.storage.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.metastore.api.log.MemberProfile;
import io.metastore.api.rpc.LeaseCheckpointRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.storage.auth.AuthChanges;
import io.metastore.storage.backup.Backup;
import io.metastore.storage.backup.SnapshotStatus;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.bolt.BoltSizeException;
import io.metastore.storage.bolt.BoltVisitor;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.engine.Bucket;
import io.metastore.storage.engine.EngineBatch;
import io.metastore.storage.engine.EngineConfig;
import io.metastore.storage.engine.EngineSnapshot;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.engine.RocksEngine;
import io.metastore.storage.mvcc.HistoryWalk;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.state.RandomCommands.Entry;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A backup in etcd's snapshot format restores to the same state in a new cluster. */
@Timeout(60)
class BackupRestoreTest {
    private static final String VERSION = "3.7.0";
    private static final List<Member> MEMBERS = List.of(new Member(5, "m", List.of("http://p"), List.of(), false));

    @TempDir
    private Path directory;

    static LongStream seeds() {
        return LongStream.rangeClosed(1, 20);
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void restoredStateServesTheSameReads(long seed) throws Exception {
        List<Entry> log = new RandomCommands(seed * 31).entries(400);
        try (Machine original = new Machine()) {
            if (seed % 2 == 0) {
                original.state.store().compactor().start();
            }
            log.subList(0, 300).forEach(entry -> entry.commands().forEach(original::apply));
            // The backup excludes commands applied while it is streamed.
            long before = original.state.store().currentRevision();
            Path file = write(original, () -> {
                original.apply(Commands.put("afterwards=1"));
                original.apply(Commands.delete("afterwards"));
            });
            clearCheckpoints(original);
            try (KvEngine engine = new MemoryEngine();
                    StateMachine restored = restore(engine, file, 0)) {
                assertThat(restored.store().currentRevision()).isEqualTo(before);
                assertSameHistory(original.state, restored);
                assertThat(StateDigest.of(restored).leases())
                        .isEqualTo(StateDigest.of(original.state).leases());
                assertThat(StateDigest.of(restored).alarms())
                        .isEqualTo(StateDigest.of(original.state).alarms());
                assertThat(restored.members().members()).isEqualTo(MEMBERS);
                assertThat(restored.appliedIndex()).isEqualTo(1);
            }
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void restoredStateAppliesLaterCommandsIdentically(long seed) throws Exception {
        List<Entry> log = new RandomCommands(seed * 37).entries(400);
        try (Machine original = new Machine()) {
            log.subList(0, 200).forEach(entry -> entry.commands().forEach(original::apply));
            Path file = write(original, () -> {});
            clearCheckpoints(original);
            try (KvEngine engine = new MemoryEngine();
                    StateMachine restored = restore(engine, file, 0)) {
                original.state.store().compactor().start();
                restored.store().compactor().start();
                long index = restored.appliedIndex();
                for (Entry entry : log.subList(200, 400)) {
                    for (var command : entry.commands()) {
                        original.apply(command);
                        restored.apply(command, Machine.INDEX, Machine.TERM);
                        restored.commit(++index, Machine.TERM);
                    }
                }
                assertThat(restored.store().currentRevision())
                        .isEqualTo(original.state.store().currentRevision());
                assertSameHistory(original.state, restored);
                assertThat(StateDigest.of(restored).leases())
                        .isEqualTo(StateDigest.of(original.state).leases());
                assertThat(StateDigest.hashesOf(restored).get(1))
                        .isEqualTo(StateDigest.hashesOf(original.state).get(1));
                assertThat(restored.dbSizeInUse()).isPositive();
            }
        }
    }

    /** The history fills several table files, and a key's previous version is in the same batch, in an earlier one or absent. */
    @Test
    void bulkLoadIntoRocksDbKeepsEveryVersion() throws IOException {
        Random random = new Random(7);
        try (Machine original = new Machine()) {
            for (int i = 0; i < 200; i++) {
                String key = "k" + random.nextInt(40);
                original.apply(
                        random.nextInt(5) == 0
                                ? Commands.delete(key)
                                : Commands.put(
                                        key + "=" + "v".repeat(random.nextBoolean() ? 10 : random.nextInt(500_000))));
            }
            Path file = write(original, () -> {});
            Path state = directory.resolve("state");
            EngineConfig small = EngineConfig.ofNativeBytes(8 << 20);
            try (KvEngine engine = RocksEngine.open(state, small)) {
                restore(engine, file, 0).close();
            }

            assertThat(state).isDirectoryNotContaining("glob:**.tmp");
            try (KvEngine engine = RocksEngine.open(state, small);
                    StateMachine restored = StateMachine.open(engine, MvccConfig.DEFAULT)) {
                assertSameHistory(original.state, restored);
                assertThat(StateDigest.hashesOf(restored).get(1))
                        .isEqualTo(StateDigest.hashesOf(original.state).get(1));
                assertThat(restored.dbSizeInUse()).isEqualTo(original.state.dbSizeInUse());
            }
        }
    }

    @Test
    void importedProfilesEqualThoseOfThePreviousRelease() throws IOException {
        List<Member> served = List.of(new Member(1, "a", List.of("http://a:2380"), List.of("http://a:2379"), false));
        try (Machine original = new Machine();
                KvEngine engine = new MemoryEngine();
                BoltFile file = BoltFile.open(write(original, () -> {}))) {
            StateMachine.restore(engine, file, served, 0, 1, 1, bytes -> {});

            assertThat(new MemberStore(engine).levels().profile(1))
                    .contains(MemberProfile.newBuilder()
                            .setMemberId(1)
                            .setSupportedLevel(4)
                            .setAcceptedLevel(2)
                            .setDirectoryLevel(2)
                            .build());
        }
    }

    /** A restored lease has its full TTL. */
    private static void clearCheckpoints(Machine machine) {
        LeaseCheckpointRequest.Builder request = LeaseCheckpointRequest.newBuilder();
        machine.state
                .leases()
                .all()
                .forEach(lease -> request.addCheckpointsBuilder().setID(lease.id()));
        machine.apply(new Command.LeaseCheckpoint(request.build()));
    }

    private static void assertSameHistory(StateMachine original, StateMachine restored) {
        long compacted = restored.store().compactedRevision();
        assertThat(compacted).isEqualTo(original.store().compactedRevision());
        for (long revision = Math.max(1, compacted);
                revision <= restored.store().currentRevision();
                revision++) {
            assertThat(all(restored, revision)).as("revision %d", revision).isEqualTo(all(original, revision));
            assertThat(restored.store().count(KeyRange.ALL, revision))
                    .isEqualTo(original.store().count(KeyRange.ALL, revision));
        }
    }

    private static ByteString all(StateMachine state, long revision) {
        ByteString zero = ByteString.copyFrom(new byte[1]);
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(zero)
                .setRangeEnd(zero)
                .setRevision(revision)
                .build();
        return ByteString.copyFrom(
                state.store().range(RangeQuery.fromRequest(request)).body().toByteArray());
    }

    /** The tracked size determines the backup's layout. Compaction runs concurrently with the checks. */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void trackedDatabaseSizeIsExact(long seed) throws Exception {
        try (Machine original = new Machine()) {
            original.state.store().compactor().start();
            for (Entry entry : new RandomCommands(seed * 41).entries(400)) {
                entry.commands().forEach(original::apply);
                assertAccountIsExact(original.engine);
            }
            Path file = write(original, () -> {});
            try (KvEngine engine = new MemoryEngine();
                    StateMachine restored = restore(engine, file, 0)) {
                assertAccountIsExact(engine);
                assertThat(restored.dbSizeInUse()).isPositive();
            }
        }
    }

    private static void assertAccountIsExact(KvEngine engine) {
        try (EngineSnapshot now = engine.snapshot();
                HistoryWalk walk = new HistoryWalk(now)) {
            long bytes = 0;
            while (walk.next()) {
                bytes += 16 + walk.revisionKey().length + walk.keyValueLength();
            }
            assertThat(HistoryWalk.recordBytes(now)).isEqualTo(bytes);
        }
    }

    private static void putAccount(KvEngine engine, long... numbers) {
        ByteBuffer account = ByteBuffer.allocate(numbers.length * Long.BYTES);
        account.asLongBuffer().put(numbers);
        EngineBatch batch = engine.newBatch();
        batch.put(Bucket.META, "mvcc.size".getBytes(StandardCharsets.US_ASCII), account.array());
        engine.write(batch);
    }

    /** Early releases undercounted each tombstone by one byte, which can add up to more than a backup's spare space. */
    @Test
    void trackedSizeFromEarlyReleaseIsRecomputed() throws Exception {
        try (Machine original = new Machine()) {
            for (int i = 0; i < 20; i++) {
                original.put("k" + i + "=v");
                original.delete("k" + i);
            }
            long exact;
            try (EngineSnapshot now = original.engine.snapshot()) {
                exact = HistoryWalk.recordBytes(now);
            }
            putAccount(original.engine, exact - 20, exact - 20);

            StateMachine.open(original.engine, MvccConfig.DEFAULT).close();

            assertAccountIsExact(original.engine);
        }
    }

    @Test
    void wrongTrackedSizeFailsOnlyTheFirstBackup() throws Exception {
        try (Machine original = new Machine()) {
            for (int i = 0; i < 20; i++) {
                original.put("k" + i + "=" + "v".repeat(1000));
            }
            putAccount(original.engine, 0, 0, 1);

            assertThatThrownBy(() -> write(original, () -> {})).isInstanceOf(BoltSizeException.class);
            try (BoltFile opened = BoltFile.open(write(original, () -> {}))) {
                assertThat(SnapshotStatus.of(opened).totalKeys()).isEqualTo(20);
            }
        }
    }

    /** An etcd database can contain keys that reference a revoked lease. */
    @Test
    void keyOfMissingLeaseIsAttachedWhenPutWithTheSameLeaseId() throws Exception {
        try (Machine original = new Machine()) {
            original.applied(Commands.grant(7, 60));
            original.put("a=1 lease=7");
            original.put("b=1 lease=7");
            EngineBatch batch = original.engine.newBatch();
            batch.delete(
                    Bucket.LEASE, ByteBuffer.allocate(Long.BYTES).putLong(7).array());
            original.engine.write(batch);
            Path file = write(original, () -> {});
            try (KvEngine engine = new MemoryEngine();
                    StateMachine restored = restore(engine, file, 0)) {
                long index = restored.appliedIndex();
                for (Command command :
                        List.of(Commands.put("b=2 ignore_lease"), Commands.grant(7, 60), Commands.put("a=2 lease=7"))) {
                    restored.apply(command, Machine.INDEX, Machine.TERM).orThrow();
                    restored.commit(++index, Machine.TERM);
                }
                assertThat(restored.leases().scanKeys(7)).containsExactly(Key.of("a"));
            }
        }
    }

    @Test
    void restoresUsersRolesAndAuthEnabledFlag() throws Exception {
        try (Machine original = new Machine()) {
            for (String change : List.of(
                    "user add root c2VjcmV0",
                    "role add root",
                    "user grant root root",
                    "user add bob Ym9i",
                    "role add r",
                    "role grant r readwrite k",
                    "user grant bob r",
                    "enable")) {
                original.apply(new Command.ChangeAuth(AuthChanges.of(change)));
            }
            Path file = write(original, () -> {});
            try (KvEngine engine = new MemoryEngine();
                    StateMachine restored = restore(engine, file, 0)) {
                assertThat(restored.auth().state().enabled()).isTrue();
                assertThat(restored.auth().state().revision())
                        .isEqualTo(original.state.auth().state().revision());
                assertThat(restored.auth().state().users())
                        .isEqualTo(original.state.auth().state().users());
                assertThat(restored.auth().state().roles())
                        .isEqualTo(original.state.auth().state().roles());
            }
        }
    }

    @Test
    void bumpAdvancesRevisionAndCompactsHistory() throws Exception {
        try (Machine original = new Machine()) {
            original.put("a=1");
            original.put("b=1");
            Path file = write(original, () -> {});
            try (KvEngine engine = new MemoryEngine();
                    StateMachine restored = restore(engine, file, 1000)) {
                assertThat(restored.store().currentRevision()).isEqualTo(1003);
                assertThat(restored.store().compactedRevision()).isEqualTo(1003);
                assertThat(restored.store().count(KeyRange.ALL, 0)).isEqualTo(2);
            }
        }
    }

    @Test
    void secondBumpStartsFromTheFirstEvenWithoutWrites() throws Exception {
        try (Machine original = new Machine();
                KvEngine first = new MemoryEngine();
                KvEngine second = new MemoryEngine()) {
            original.put("a=1");
            try (StateMachine once = restore(first, write(original, () -> {}), 1000);
                    StateMachine twice = restore(second, write(once, () -> {}), 10)) {
                assertThat(twice.store().currentRevision()).isEqualTo(1012);
            }
        }
    }

    @Test
    void statusReportsLiveKeysAndNewestRevision() throws Exception {
        try (Machine original = new Machine()) {
            original.put("a=1");
            original.put("b=1");
            original.put("b=2");
            original.delete("a");
            Path file = write(original, () -> {});
            try (BoltFile opened = BoltFile.open(file)) {
                SnapshotStatus status = SnapshotStatus.of(opened);
                assertThat(status.revision()).isEqualTo(5);
                assertThat(status.totalKeys()).isEqualTo(1);
                assertThat(status.totalBytes()).isEqualTo(Files.size(file));
                assertThat(status.version()).isEqualTo(VERSION);
            }
        }
    }

    /** A restore creates a new cluster, so no other test reads the members back. */
    @Test
    void membersAreWrittenInEtcdsFormat() throws Exception {
        List<String> reported = new ArrayList<>();
        try (Machine original = new Machine()) {
            original.applied(new Command.FoundCluster(List.of(
                    new Member(10, "stays", List.of("http://a"), List.of(), false),
                    new Member(11, "goes", List.of("http://b"), List.of(), false))));
            original.applied(new Command.RemoveMember(11));
            try (BoltFile file = BoltFile.open(write(original, () -> {}))) {
                file.walk(new BoltVisitor() {
                    private String bucket = "";

                    @Override
                    public void bucket(byte[] name) {
                        bucket = new String(name, StandardCharsets.UTF_8);
                    }

                    @Override
                    public void entry(byte[] key, byte[] value) {
                        if (bucket.startsWith("members")) {
                            reported.add(String.format(
                                    Locale.ROOT,
                                    "%s %s %s",
                                    bucket,
                                    new String(key, StandardCharsets.UTF_8),
                                    new String(value, StandardCharsets.UTF_8)));
                        }
                    }
                });
            }
        }
        assertThat(reported)
                .containsExactly(
                        "members a {\"id\":10,\"peerURLs\":[\"http://a\"],\"name\":\"stays\"}",
                        "members_removed b removed");
    }

    @Test
    void malformedRecordIsRejected() throws Exception {
        try (Machine original = new Machine()) {
            original.put("abcdefghij=1");
            Path file = write(original, () -> {});
            byte[] bytes = Files.readAllBytes(file);
            int at = indexOf(bytes, "abcdefghij");
            bytes[at - 1] = 99; // the length of the key
            Files.write(file, bytes);
            try (KvEngine engine = new MemoryEngine()) {
                assertThatThrownBy(() -> restore(engine, file, 0))
                        .isInstanceOf(IOException.class)
                        .hasMessageContaining("bucket key");
            }
        }
    }

    private static int indexOf(byte[] bytes, String text) {
        return new String(bytes, StandardCharsets.ISO_8859_1).indexOf(text);
    }

    private Path write(Machine machine, Runnable duringBackup) throws IOException {
        return write(machine.state, duringBackup);
    }

    private Path write(StateMachine state, Runnable duringBackup) throws IOException {
        Path file = directory.resolve("snapshot.db");
        try (Backup backup = state.backup(VERSION);
                OutputStream out = Files.newOutputStream(file)) {
            duringBackup.run();
            byte[] part = new byte[32 << 10];
            for (int read = backup.read(part); read > 0; read = backup.read(part)) {
                out.write(part, 0, read);
                backup.pause();
            }
        }
        return file;
    }

    private static StateMachine restore(KvEngine engine, Path file, long bump) throws IOException {
        try (BoltFile opened = BoltFile.open(file)) {
            StateMachine.restore(engine, opened, MEMBERS, bump, 1, 1, bytes -> {});
        }
        return StateMachine.open(engine, MvccConfig.DEFAULT);
    }
}
