package io.metastore.server.process.mistakes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.metastore.api.rpc.KeyValue;
import io.metastore.server.internal.features.backup.s3.FakeS3;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.Condition;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import io.metastore.server.process.TcpProxy;
import io.metastore.storage.backup.EtcdSnapshotReader;
import io.metastore.storage.bolt.BoltFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Mixes mistakes around a continuous backup with crashes. {@code -Dmistakes.members} sets the cluster's size. */
@Timeout(value = 2, unit = TimeUnit.HOURS)
class BackupMistakesIT {
    private static final String URL = "s3://bucket/prod";
    private static final Pattern MEMBER_FILE = Pattern.compile("prod/(m\\d-\\p{XDigit}{16})/.*");

    @TempDir
    Path directory;

    /** The short run drops the flag, wipes the cluster and restores a snapshot. */
    private final MistakeRun run = new MistakeRun("backup", 675);

    private final Random random = run.random();
    /** The member directories of the cluster, and of those that it was restored from. */
    private final Set<String> family = new HashSet<>();

    private Condition condition;
    private FakeS3 s3;
    private Program program;
    private BackedUpCluster cluster;
    private List<String> timeline = List.of();
    /** A revision that the last step put at risk, and that must be restorable. */
    private int atRisk;

    private boolean damaged;

    private record Result(int exitCode, String output) {
        void requireSuccess() {
            assertThat(exitCode).as(output).isZero();
        }
    }

    @ParameterizedTest
    @MethodSource("io.metastore.server.process.Condition#requested")
    void backupSurvivesMistakesAndCrashes(Condition requested) throws Exception {
        condition = requested;
        System.out.println("condition " + condition);
        try (Closer closer = Closer.create()) {
            s3 = new FakeS3(null);
            closer.register(s3::close);
            program = isolated(Binaries.metastore().withAssertions(), s3Port(closer));
            cluster = newCluster(Integer.getInteger("mistakes.members", 1));
            closer.register(cluster::close);
            begin(cluster, URL);
            family.addAll(cluster.directories());
            run.step("crash", () -> restartAfterWrites(true))
                    .step("slowRestart", this::slowRestart)
                    .step("outage", this::outage)
                    .step("dropFlag", this::dropFlag)
                    .step("refuseOverwrites", this::refuseOverwrites)
                    .step("loseBucket", this::loseBucket)
                    .step("loseIncrement", this::loseIncrement)
                    .step("sharePrefix", () -> runOtherCluster(URL))
                    .step("nestPrefix", () -> runOtherCluster(URL + "/events"))
                    .step("restoreBackup", () -> restore(export(atRisk), keysAt(atRisk)))
                    .step("restoreSnapshot", this::restoreSnapshot)
                    .step("wipe", this::wipe)
                    .step("replace", this::replace)
                    .rule("never act on the wrong cluster", this::latestStateIsOursOrTheCommandAsks)
                    .rule("green means restorable", this::greenMeansRestorable)
                    .run(3);
        }
    }

    private int s3Port(Closer closer) throws IOException {
        Optional<TcpProxy.Shape> shape = condition.link();
        if (shape.isEmpty()) {
            return s3.port();
        }
        TcpProxy link = new TcpProxy(0, s3.port(), shape.get());
        closer.register(link::close);
        return link.port();
    }

    private Program isolated(Program server, int port) {
        String none = directory.resolve("none").toString();
        return server.withEnvironment("AWS_EC2_METADATA_DISABLED", "true")
                .withEnvironment("AWS_ENDPOINT_URL", "http://127.0.0.1:" + port)
                .withEnvironment("AWS_REGION", "us-east-1")
                .withEnvironment("AWS_ACCESS_KEY_ID", "test")
                .withEnvironment("AWS_SECRET_ACCESS_KEY", "test")
                .withEnvironment("AWS_CONFIG_FILE", none)
                .withEnvironment("AWS_SHARED_CREDENTIALS_FILE", none);
    }

    private BackedUpCluster newCluster(int size) throws IOException {
        return new BackedUpCluster(program, Files.createTempDirectory(directory, "cluster"), size, condition);
    }

    private void begin(BackedUpCluster started, String url) throws Exception {
        started.start(url);
        started.awaitGreen();
        int revision = started.write();
        started.awaitGreen();
        atRisk = started.equals(cluster) ? revision : atRisk;
    }

    private void restartAfterWrites(boolean crash) throws Exception {
        atRisk = cluster.write();
        cluster.stop(crash);
        cluster.start(URL);
    }

    private void slowRestart() throws Exception {
        s3.rule = (exchange, key) -> {
            Thread.sleep(700);
            return 0;
        };
        restartAfterWrites(false);
        s3.rule = (exchange, key) -> 0;
    }

    private void outage() throws Exception {
        s3.rule = (exchange, key) -> 503;
        long start = System.nanoTime();
        restartAfterWrites(random.nextBoolean());
        double seconds = (System.nanoTime() - start) / 1e9;
        // The stored time is rounded to milliseconds.
        assertThat(cluster.metric("age_seconds"))
                .as("ages after an outage of %s s", seconds)
                .allMatch(age -> age > seconds - 0.1);
        assertThat(cluster.metric("restorable")).containsOnly(0.0);
        s3.rule = (exchange, key) -> 0;
    }

    private void dropFlag() throws Exception {
        cluster.stop(random.nextBoolean());
        cluster.start("");
        restartAfterWrites(false);
    }

    private void refuseOverwrites() throws Exception {
        s3.refusesOverwrites = !s3.refusesOverwrites;
        atRisk = cluster.write();
    }

    private void loseBucket() throws Exception {
        boolean down = random.nextBoolean();
        if (down) {
            cluster.stop(random.nextBoolean());
        }
        s3.objects.clear();
        damaged = false;
        if (down) {
            cluster.start(URL);
        }
        cluster.awaitGreen();
        atRisk = cluster.write();
    }

    private void loseIncrement() throws Exception {
        String key = cluster.keys.get(cluster.write() - 2);
        cluster.awaitGreen();
        cluster.write();
        cluster.awaitGreen();
        cluster.write();
        cluster.awaitGreen();
        double gaps = cluster.metric("gaps").stream().reduce(0.0, Math::max);
        assertThat(s3.objects.values().removeIf(file -> new String(file, StandardCharsets.ISO_8859_1).contains(key)))
                .isTrue();
        damaged = true;
        Eventually.answer(
                BackedUpCluster.BOUND,
                () -> assertThat(cluster.metric("gaps")).as("gaps").isNotEmpty().allMatch(count -> count > gaps));
        atRisk = cluster.write();
    }

    private void runOtherCluster(String url) throws Exception {
        try (BackedUpCluster other = newCluster(1)) {
            begin(other, url);
        }
    }

    private void restoreSnapshot() throws Exception {
        Path file = Files.write(directory.resolve("saved.db"), cluster.snapshot());
        List<String> saved = keysAt(cluster.revision());
        cluster.write();
        restore(file, saved);
    }

    private void wipe() throws Exception {
        cluster.wipe();
        family.clear();
        cluster.start(""); // beside their backup, empty members would wait for a restore
        cluster.stop(false);
        begin(cluster, URL);
    }

    /** Restores another cluster's snapshot under this cluster's names and addresses. */
    private void replace() throws Exception {
        try (BackedUpCluster other = newCluster(1)) {
            other.start("");
            other.write();
            family.clear();
            restore(Files.write(directory.resolve("saved.db"), other.snapshot()), other.keys);
        }
    }

    private void restore(Path file, List<String> keys) throws Exception {
        cluster.wipe();
        String members = cluster.members().stream()
                .map(member -> member.memberName() + "=" + member.peerUrl())
                .collect(Collectors.joining(","));
        for (ProcessMember member : cluster.members()) {
            tool(List.of(
                            "snapshot",
                            "restore",
                            file.toString(),
                            "--name=" + member.memberName(),
                            "--data-dir=" + member.dataDir(),
                            "--initial-cluster=" + members,
                            "--bump-revision=0", // timelines are hardest to tell apart if their revisions repeat
                            "--initial-advertise-peer-urls=" + member.peerUrl()))
                    .requireSuccess();
        }
        cluster.keys.addAll(keys);
        begin(cluster, URL);
    }

    private void latestStateIsOursOrTheCommandAsks() throws Exception {
        cluster.awaitGreen();
        family.addAll(cluster.directories());
        timeline = List.of();
        if (s3.objects.keySet().stream().anyMatch(this::isForeign)) {
            Result asked = backup("export", "--to-revision=" + cluster.revision(), "--output=" + unusedFile());
            assertThat(asked.exitCode())
                    .as("exit code beside another cluster's backup: %s", asked.output())
                    .isOne();
            Matcher ours = Pattern.compile("(--timeline=\\d+) +\\S+/(" + String.join("|", cluster.directories()) + ")/")
                    .matcher(asked.output());
            assertThat(ours.find()).as(asked.output()).isTrue();
            if (random.nextBoolean()) {
                timeline = List.of(ours.group(1));
            } else {
                s3.objects.keySet().removeIf(this::isForeign);
            }
        }
        Path latest = unusedFile();
        backup("export", "--output=" + latest).requireSuccess();
        assertThat(keysIn(latest)).isEqualTo(cluster.keys);
    }

    private boolean isForeign(String key) {
        Matcher file = MEMBER_FILE.matcher(key);
        return file.matches() && !family.contains(file.group(1));
    }

    private void greenMeansRestorable() throws Exception {
        assertThat(keysIn(export(atRisk))).isEqualTo(keysAt(atRisk));
        if (!damaged) {
            assertThat(cluster.metric("gaps")).allMatch(count -> count == 0);
            backup("verify").requireSuccess();
        }
    }

    private List<String> keysAt(int revision) {
        return List.copyOf(cluster.keys.subList(0, revision - 1));
    }

    private static List<String> keysIn(Path snapshot) throws IOException {
        List<String> keys = new ArrayList<>();
        try (BoltFile file = BoltFile.open(snapshot)) {
            new EtcdSnapshotReader(file)
                    .history((revision, deleted, value) ->
                            keys.add(KeyValue.parseFrom(value).getKey().toStringUtf8()));
        }
        return keys;
    }

    private Path export(int revision) throws Exception {
        Path file = unusedFile();
        backup("export", "--to-revision=" + revision, "--output=" + file).requireSuccess();
        return file;
    }

    private Path unusedFile() {
        return directory.resolve(UUID.randomUUID().toString());
    }

    private Result backup(String command, String... options) throws Exception {
        return tool(Stream.of(List.of("backup", command, URL), timeline, List.of(options))
                .flatMap(List::stream)
                .toList());
    }

    private Result tool(List<String> arguments) throws Exception {
        Path output = unusedFile();
        ProcessBuilder builder = new ProcessBuilder(Path.of(program.command().get(0))
                        .resolveSibling("metastore")
                        .toString())
                .redirectErrorStream(true)
                .redirectOutput(output.toFile());
        builder.command().addAll(arguments);
        builder.environment().keySet().retainAll(Set.of("PATH"));
        builder.environment().putAll(program.environment());
        Process process = builder.start();
        try {
            assertThat(process.waitFor(10, TimeUnit.MINUTES))
                    .as("%s exits", arguments)
                    .isTrue();
            return new Result(process.exitValue(), Files.readString(output));
        } finally {
            process.destroyForcibly();
        }
    }
}
