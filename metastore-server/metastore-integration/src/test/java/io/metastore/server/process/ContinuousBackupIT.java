package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.PutResponse;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.internal.features.backup.continuous.restore.BackupCommand;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restores from the backups of real processes. */
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class ContinuousBackupIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ByteString FROM = ByteString.copyFromUtf8("k");
    private static final ByteString TO = ByteString.copyFromUtf8("l");
    private static final int WRITERS = 6;

    @TempDir
    Path directory;

    private final List<Event> history = new ArrayList<>();
    private final List<Long> compactions = new ArrayList<>(List.of(1L));
    private final List<Process> shells = new ArrayList<>();
    private final List<ManagedChannel> channels = new CopyOnWriteArrayList<>();
    private final AtomicLong written = new AtomicLong();
    private volatile boolean stopping;

    @AfterEach
    void stop() throws InterruptedException {
        channels.forEach(ManagedChannel::shutdownNow);
        for (Process shell : shells) {
            shell.descendants().forEach(ProcessHandle::destroyForcibly);
            shell.destroyForcibly().waitFor();
        }
    }

    @Test
    void randomRevisionsEqualTheRecordedHistoryAfterLeadersAreKilledDuringSnapshots() throws Exception {
        Program program = Binaries.metastore().withFlags("--backup-interval=300ms", "--backup-snapshot-interval=1s");
        Path separate = directory.resolve("separate");
        ExecutorService writers = Executors.newFixedThreadPool(WRITERS);
        try (ProcessCluster cluster =
                new ProcessCluster(program.withFlags("--backup-dir=" + shared()), directory.resolve("cluster"), 3)) {
            cluster.member(2).runBy(program.withEnvironment("ETCD_BACKUP_DIR", separate.toString()));
            cluster.start();
            // Makes snapshots long enough to be interrupted.
            call(cluster.member(0), channel -> kv(channel).put(Requests.put("large", new byte[1 << 20])));
            for (int i = 0; i < WRITERS; i++) {
                ProcessMember member = cluster.member(i % 3);
                writers.execute(() -> write(member));
            }
            boolean interrupted = false;
            for (int round = 0; round < 2 || !interrupted; round++) {
                assertThat(round).as("kills that missed a snapshot").isLessThan(8);
                ProcessMember leader = Eventually.answer(
                        TIMEOUT,
                        () -> cluster.members().stream()
                                .filter(member -> TestClient.of(member).leads())
                                .findFirst()
                                .orElseThrow());
                recordAndCompact(leader);
                interrupted |= killDuringSnapshot(leader, leader.equals(cluster.member(2)) ? separate : shared());
                awaitWrites();
                leader.start();
            }
            recordAndCompact(cluster.member(0));
            awaitBackup(recorded(), shared(), separate);
            cluster.members().forEach(ProcessMember::kill);
        } finally {
            stopping = true;
            writers.shutdown();
            assertThat(writers.awaitTermination(1, TimeUnit.MINUTES)).isTrue();
        }

        assertThat(backup("verify", shared(), separate))
                .contains("All files are intact")
                .doesNotContain("no chain has", "Timeline");
        List<Callable<Void>> restores = new Random()
                .longs(2, recorded() + 1)
                .distinct()
                .limit(20)
                .<Callable<Void>>mapToObj(revision -> () -> {
                    restoreAndCompare(revision, separate);
                    return null;
                })
                .toList();
        ExecutorService restorers = Executors.newFixedThreadPool(3);
        try {
            for (Future<Void> restore : restorers.invokeAll(restores)) {
                restore.get();
            }
        } finally {
            restorers.shutdownNow();
        }
    }

    private void restoreAndCompare(long revision, Path separate) throws Exception {
        Path data = directory.resolve("restored-" + revision);
        backup(
                "restore",
                shared(),
                separate,
                "--to-revision=" + revision,
                "--data-dir=" + data,
                "--initial-cluster-token=r" + revision);
        try (MetaStoreServer restored =
                MetaStoreServer.builder().name("default").dataDir(data).build().start()) {
            assertRestored(channel(restored), revision);
        }
        FileTrees.delete(data);
    }

    @Test
    void embeddedMemberBacksUpItsLastWriteAndRestoresWithABump() throws Exception {
        for (int start = 0; start < 2; start++) {
            try (MetaStoreServer server = MetaStoreServer.builder()
                    .dataDir(directory.resolve("data"))
                    .option(Flag.BACKUP_DIR, shared().toString())
                    .option(Flag.BACKUP_INTERVAL, "1h")
                    .build()
                    .start()) {
                awaitBackup(start + 1, shared());
                var unused = kv(channel(server))
                        .put(PutRequest.newBuilder().setKey(FROM).build());
            }
        }
        awaitBackup(3, shared());
        assertThat(FileTrees.files(shared()))
                .filteredOn(file -> file.toString().endsWith(".db"))
                .hasSize(1);
        Path data = directory.resolve("restored");
        backup("restore", shared(), "--to-revision=2", "--data-dir=" + data, "--bump-revision=100", "--mark-compacted");
        try (MetaStoreServer restored = MetaStoreServer.builder()
                .name("default")
                .dataDir(data)
                .option(Flag.BACKUP_DIR, shared().toString())
                .build()
                .start()) {
            RangeResponse range = range(channel(restored), 0);
            assertThat(range.getHeader().getRevision()).isGreaterThan(102);
            assertThat(range.getKvsList()).extracting(KeyValue::getModRevision).containsExactly(2L);
            awaitBackup(range.getHeader().getRevision(), shared());
        }
        assertThat(backup("verify", shared())).contains("Timeline 2 (current), from revision 2 of timeline 1");
    }

    @Test
    void runbookUndoesAnAccidentalDelete() throws Exception {
        String page = Files.readString(Path.of("../docs/operations/restore.md"));
        Program program = Binaries.metastore().withFlags("--backup-dir=" + shared(), "--backup-interval=200ms");
        try (ProcessMember member = new ProcessMember(program, directory.resolve("data")).start()) {
            etcdctl(member, "put", "/app/a", "two\nlines");
            etcdctl(member, "put", "/app/b", "2");
            String before = etcdctl(member, "get", "--prefix", "/");
            etcdctl(member, "del", "--prefix", "/app/");
            etcdctl(member, "put", "/later", "kept");
            etcdctl(member, "compact", "--physical", "5");
            awaitBackup(5, shared());
            List<String> steps = Pattern.compile("(?s)```sh\n(.*?)```")
                    .matcher(page.substring(page.indexOf("## Undo")))
                    .results()
                    .map(block -> block.group(1)
                            .replace("=1042", "=4")
                            .replace("/mnt/backups/prod", shared().toString())
                            .replace("10.0.0.1:2379", member.endpoint()))
                    .toList();
            assertThat(steps.get(1)).contains(member.endpoint());

            Path found = shell(steps.get(0));
            assertThat(shells.get(0).waitFor()).isZero();
            assertThat(Files.readString(found)).containsPattern("\n4 +\\S+ +2 +/app/a\n");
            Path undone = shell(steps.get(1));
            assertThat(shells.get(1).waitFor()).as(Files.readString(undone)).isZero();
            assertThat(etcdctl(member, "get", "--prefix", "/")).isEqualTo(before + "/later\nkept\n");
        }
    }

    private void assertRestored(ManagedChannel channel, long revision) {
        RangeResponse now = range(channel, 0);
        assertThat(now.getHeader().getRevision()).isGreaterThan(written.get());
        assertThat(range(channel, revision).getKvsList()).isEqualTo(now.getKvsList());
        assertThatThrownBy(() -> range(channel, revision + 1)).hasMessageContaining(EtcdError.COMPACTED.text());
        assertThat(now.getKvsList()).as("revision %d", revision).isEqualTo(recordedAt(revision));
        long oldest = compactions.stream()
                .filter(each -> each <= revision)
                .max(Long::compare)
                .orElseThrow();
        assertThat(range(channel, oldest).getKvsList())
                .as("revision %d in %d", oldest, revision)
                .isEqualTo(recordedAt(oldest));
        for (KeyValue key : now.getKvsList()) {
            if (key.getLease() != 0) {
                assertThat(LeaseGrpc.newBlockingStub(channel)
                                .leaseTimeToLive(Requests.timeToLive(key.getLease(), true))
                                .getKeysList())
                        .contains(key.getKey());
            }
        }
    }

    private List<KeyValue> recordedAt(long revision) {
        Map<String, KeyValue> keys = new TreeMap<>();
        for (Event event : history) {
            if (event.getKv().getModRevision() <= revision) {
                keys.compute(
                        event.getKv().getKey().toStringUtf8(),
                        (key, old) -> event.getType() == Event.EventType.PUT ? event.getKv() : null);
            }
        }
        return List.copyOf(keys.values());
    }

    private long recorded() {
        return compactions.get(compactions.size() - 1);
    }

    private void recordAndCompact(ProcessMember member) {
        long revision = awaitWrites();
        compactions.add(call(member, channel -> {
            RecordedWatch watch = RecordedWatch.start(
                    channel,
                    WatchCreateRequest.newBuilder()
                            .setKey(FROM)
                            .setRangeEnd(TO)
                            .setStartRevision(recorded() + 1)
                            .build());
            Eventually.await(TIMEOUT, () -> "events up to " + revision, () -> watch.lastRevision() >= revision);
            watch.responses().stream()
                    .flatMap(response -> response.getEventsList().stream())
                    .filter(event -> event.getKv().getModRevision() <= revision)
                    .forEach(history::add);
            Eventually.await(TIMEOUT, () -> "a compaction", () -> compact(channel, revision));
            return revision;
        }));
    }

    private static boolean compact(ManagedChannel channel, long revision) {
        try {
            return kv(channel).compact(Requests.compact(revision, false)).hasHeader();
        } catch (StatusRuntimeException failure) {
            return String.valueOf(failure.getMessage()).contains("has been compacted");
        }
    }

    private long awaitWrites() {
        long goal = written.get() + 100;
        Eventually.await(TIMEOUT, () -> "revision " + goal, () -> written.get() >= goal);
        return written.get();
    }

    /** Returns false if the snapshot completed before the kill. */
    private static boolean killDuringSnapshot(ProcessMember member, Path root) throws IOException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (true) {
            Path chain = newest(newest(root, member.memberName() + "-"), "");
            assertThat(deadline - System.nanoTime())
                    .as("time left to see a snapshot in %s", chain)
                    .isPositive();
            if (isWritingSnapshot(chain)) {
                member.kill();
                return isWritingSnapshot(chain);
            }
            LockSupport.parkNanos(500_000);
        }
    }

    private static Path newest(Path parent, String prefix) throws IOException {
        try (Stream<Path> files = Files.list(parent)) {
            return files.filter(file -> file.toFile().getName().startsWith(prefix))
                    .max(Path::compareTo)
                    .orElseThrow();
        }
    }

    private static boolean isWritingSnapshot(Path chain) throws IOException {
        try (Stream<Path> files = Files.list(chain)) {
            return files.anyMatch(file -> file.toFile().getName().startsWith("partial-db"));
        }
    }

    private void write(ProcessMember member) {
        Random random = new Random();
        ManagedChannel channel = member.channel();
        while (!stopping) {
            try {
                var leases = LeaseGrpc.newBlockingStub(channel).withDeadlineAfter(2, TimeUnit.SECONDS);
                var kv = kv(channel).withDeadlineAfter(2, TimeUnit.SECONDS);
                long lease = leases.leaseGrant(Requests.grant(0, 600)).getID();
                for (int i = 0; i < 6; i++) {
                    PutResponse put = kv.put(PutRequest.newBuilder()
                            .setKey(key(random.nextInt(100)))
                            .setValue(key(random.nextInt()))
                            .setLease(i < 2 ? lease : 0)
                            .build());
                    written.accumulateAndGet(put.getHeader().getRevision(), Math::max);
                }
                int first = random.nextInt(100);
                var unused = random.nextBoolean()
                        ? leases.leaseRevoke(LeaseRevokeRequest.newBuilder()
                                        .setID(lease)
                                        .build())
                                .getHeader()
                        : kv.deleteRange(Requests.delete(key(first), key(first + 3)))
                                .getHeader();
                LockSupport.parkNanos(200_000_000); // leaves CPU for the member that restarts
            } catch (StatusRuntimeException memberOrLeaderIsDown) {
                LockSupport.parkNanos(100_000_000);
                channel.resetConnectBackoff();
            }
        }
        channel.shutdownNow();
    }

    private ManagedChannel channel(MetaStoreServer server) {
        ManagedChannel channel = server.channel();
        channels.add(channel);
        return channel;
    }

    private Path shared() {
        return directory.resolve("backup");
    }

    private static void awaitBackup(long revision, Path... roots) throws Exception {
        Eventually.answer(
                TIMEOUT,
                () -> assertThat(backup("list", (Object[]) roots).lines())
                        .anyMatch(line -> line.matches("\\d.*") && Long.parseLong(line.split(" +", 3)[1]) >= revision));
    }

    private static String backup(String command, Object... arguments) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(text, true, StandardCharsets.UTF_8);
        int exitCode = BackupCommand.run(
                Stream.concat(Stream.of(command), Stream.of(arguments).map(String::valueOf))
                        .toList(),
                out,
                out);
        assertThat(exitCode).as(text.toString(StandardCharsets.UTF_8)).isZero();
        return text.toString(StandardCharsets.UTF_8);
    }

    private String etcdctl(ProcessMember member, String... arguments) throws Exception {
        return ToolRun.of(
                        directory,
                        Binaries.etcdctl(),
                        Stream.concat(Stream.of("--endpoints=" + member.endpoint()), Stream.of(arguments))
                                .toArray(String[]::new))
                .output();
    }

    /** Starts a script and returns its output file. */
    private Path shell(String script) throws IOException {
        Path output = Files.createTempFile(directory, "shell", ".out");
        ProcessBuilder builder = new ProcessBuilder("sh", "-ec", script)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        Path launcher = Path.of(Binaries.metastore().command().get(0)).toAbsolutePath();
        builder.environment().putAll(Binaries.metastore().environment());
        builder.environment()
                .put(
                        "PATH",
                        Binaries.etcdctl().toAbsolutePath().getParent() + ":" + launcher.getParent() + ":"
                                + System.getenv("PATH"));
        shells.add(builder.start());
        return output;
    }

    private static <T> T call(ProcessMember member, Function<ManagedChannel, T> call) {
        ManagedChannel channel = member.channel();
        try {
            return call.apply(channel);
        } finally {
            channel.shutdownNow();
        }
    }

    private static RangeResponse range(ManagedChannel channel, long revision) {
        return kv(channel)
                .range(RangeRequest.newBuilder()
                        .setKey(FROM)
                        .setRangeEnd(TO)
                        .setRevision(revision)
                        .build());
    }

    private static KVGrpc.KVBlockingStub kv(ManagedChannel channel) {
        return KVGrpc.newBlockingStub(channel);
    }

    private static ByteString key(int number) {
        return ByteString.copyFromUtf8("k" + number);
    }
}
