package io.metastore.server.process.mistakes;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import io.metastore.server.process.Requests;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three members with {@code --initial-cluster-state=auto} lose volumes, get old ones back and crash while they join.
 * Each step ends with the manual's remedy, if it needs one.
 */
@EnabledIfSystemProperty(named = "mistakes.steps", matches = ".+", disabledReason = "every step restarts processes")
@Timeout(value = 2, unit = TimeUnit.HOURS)
class VolumeMistakesIT {
    private static final Duration BOUND = Duration.ofSeconds(120);
    private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private final MistakeRun run = new MistakeRun("volumes");
    private final Random random = run.random();
    private Program program =
            Binaries.metastore().withAssertions().withFlags("--memory-budget=256MiB", "--snapshot-count=10");

    /** The acknowledged keys of the history that the operator keeps. */
    private final Set<String> keys = new TreeSet<>();

    /** The volumes that each member had before it was replaced, or before another history began. */
    private final Map<ProcessMember, List<Path>> oldVolumes = new HashMap<>();

    private final Map<ProcessMember, Integer> logOffsets = new HashMap<>();
    private List<ProcessMember> members = List.of();
    private int written;
    private int volumes;

    @Test
    void clusterSurvivesLostAndOldVolumes() throws Exception {
        System.out.println("in " + directory);
        program = program.withPeerSecret(directory);
        try (ProcessCluster cluster = new ProcessCluster(program, directory, 3)) {
            members = cluster.members();
            members.forEach(member -> member.inState("auto"));
            cluster.start();
            writeEverywhere();
            run.step("wipeTwo", this::wipeTwo)
                    .step("wipeAll", this::wipeAll)
                    .step("wipeTwoWithoutAuto", this::wipeTwoWithoutAuto)
                    .step("oldVolumes", this::bringOldVolumesBack)
                    .step("killAfterRemoval", () -> killDuringJoin(joiner -> logged("removed a member that has lost")))
                    .step("killAfterAdd", () -> killDuringJoin(joiner -> logged("added a learner at its own")))
                    .step("killAfterIdentity", () -> killDuringJoin(joiner -> has(joiner, "identity")))
                    .step("killAfterLog", () -> killDuringJoin(joiner -> has(joiner, "raft/meta")))
                    .step("killAfterCatchUp", () -> killDuringJoin(joiner -> logged("stored the history's")))
                    .step("killAfterPublish", () -> killDuringJoin(joiner -> logged("published local member")))
                    .rule("all members have the acknowledged keys and no others", this::writeEverywhere)
                    .run(10);
        }
    }

    private void killDuringJoin(Predicate<ProcessMember> reached) throws Exception {
        List<ProcessMember> order = shuffled();
        ProcessMember joiner = order.get(0);
        shelve(joiner);
        joiner.launch();
        members.forEach(member -> logOffsets.put(member, member.log().length()));
        Eventually.await(BOUND, joiner::logTail, () -> reached.test(joiner));
        ProcessMember victim = order.get(random.nextInt(4) == 0 ? 1 : 0);
        victim.kill();
        if (victim == joiner && random.nextBoolean()) {
            FileTrees.delete(joiner.dataDir());
        }
        victim.start();
        joiner.awaitReady();
    }

    /** Whether any member has logged this since the join began. */
    private boolean logged(String message) {
        return members.stream().anyMatch(member -> member.log().indexOf(message, logOffsets.get(member)) >= 0);
    }

    private static boolean has(ProcessMember member, String file) {
        return Files.exists(member.dataDir().resolve("member").resolve(file));
    }

    /** The empty members wait, whether or not the last copy is running, until a volume returns or it is forced. */
    private void wipeTwo() throws Exception {
        List<ProcessMember> order = shuffled();
        ProcessMember last = order.get(0);
        List<ProcessMember> empty = order.subList(1, 3);
        boolean down = random.nextBoolean();
        if (down) {
            last.kill();
        }
        for (ProcessMember member : empty) {
            shelve(member);
        }
        empty.forEach(ProcessMember::launch);
        awaitLog(empty, down ? "have not confirmed that they have no data" : "have data, but no leader");
        if (down) {
            last.launch();
            awaitLog(empty, "have data, but no leader");
        }
        assertThat(empty).noneMatch(member -> member.hasBeenReady() || has(member, "identity"));
        if (random.nextBoolean()) {
            force(last);
        } else {
            ProcessMember returning = empty.get(0);
            List<Path> shelf = oldVolumes.get(returning);
            mount(returning, shelf.remove(shelf.size() - 1));
            returning.launch();
        }
        members.forEach(ProcessMember::awaitReady);
    }

    private void wipeAll() throws Exception {
        for (ProcessMember member : members) {
            shelve(member);
        }
        keys.clear();
        members.forEach(ProcessMember::launch);
        members.forEach(ProcessMember::awaitReady);
    }

    /** Two members found a second history with the same IDs, which must not change the last copy of the first. */
    private void wipeTwoWithoutAuto() throws Exception {
        List<ProcessMember> order = shuffled();
        ProcessMember last = order.get(0);
        List<ProcessMember> empty = order.subList(1, 3);
        last.kill();
        for (ProcessMember member : empty) {
            shelve(member.inState("new").runBy(program.withFlags("--membership-checks=false")));
        }
        empty.forEach(ProcessMember::launch);
        empty.forEach(ProcessMember::awaitReady);
        put(empty.get(0), "of the second history");

        Map<Path, ByteString> before = voteAndHistory(last);
        assertThat(last.startRefused()).contains("history mismatch: this member has");
        assertThat(voteAndHistory(last)).isEqualTo(before);
        for (ProcessMember member : empty) {
            assertThat(keysOf(member)).containsExactly("of the second history");
        }
        for (ProcessMember member : empty) {
            shelve(member.inState("auto").runBy(program));
        }
        empty.forEach(ProcessMember::launch);
        force(last);
        members.forEach(ProcessMember::awaitReady);
    }

    /** A member on an old volume must exit, and leave the others alone. */
    private void bringOldVolumesBack() throws Exception {
        ProcessMember member = shuffled().get(0);
        if (oldVolumes.getOrDefault(member, List.of()).isEmpty()) {
            shelve(member);
            member.start();
            writeEverywhere();
        }
        shelve(member);
        List<Path> shelf = oldVolumes.get(member);
        Path current = shelf.remove(shelf.size() - 1);
        Collections.shuffle(shelf, random);
        for (int i = 0; i < 3 && !shelf.isEmpty(); i++) {
            mount(member, shelf.remove(0));
            assertThat(member.startRefused()).containsAnyOf("permanently removed", "history mismatch: this member has");
        }
        mount(member, current);
        member.start();
    }

    private void force(ProcessMember last) throws IOException {
        if (last.isAlive()) {
            last.kill();
        }
        Files.deleteIfExists(last.dataDir().resolve("member/forced")); // as the runbook does
        last.runBy(program.withFlags("--force-new-cluster")).launch();
        last.runBy(program);
    }

    /** Kills the member and takes its volume away. */
    private void shelve(ProcessMember member) throws IOException {
        member.kill();
        Path old = Files.move(member.dataDir(), directory.resolve("old-" + volumes++));
        oldVolumes.computeIfAbsent(member, any -> new ArrayList<>()).add(old);
    }

    private static void mount(ProcessMember member, Path volume) throws IOException {
        if (member.isAlive()) {
            member.kill();
        }
        if (Files.exists(member.dataDir())) {
            FileTrees.delete(member.dataDir());
        }
        Files.move(volume, member.dataDir());
    }

    private static Map<Path, ByteString> voteAndHistory(ProcessMember member) throws IOException {
        List<Path> files = new ArrayList<>(FileTrees.files(member.dataDir().resolve("member/raft/meta")));
        files.add(member.dataDir().resolve("member/history"));
        Map<Path, ByteString> contents = new HashMap<>();
        for (Path file : files) {
            contents.put(file, ByteString.copyFrom(Files.readAllBytes(file)));
        }
        return contents;
    }

    private static void awaitLog(List<ProcessMember> waiting, String reason) {
        waiting.forEach(member -> Eventually.await(
                BOUND, member::logTail, () -> member.logOfThisStart().contains(reason)));
    }

    private List<ProcessMember> shuffled() {
        List<ProcessMember> order = new ArrayList<>(members);
        Collections.shuffle(order, random);
        return order;
    }

    /** A learner rejects writes, so this also waits for promotions. */
    private void writeEverywhere() throws Exception {
        for (ProcessMember member : members) {
            String key = "key-" + written++;
            put(member, key);
            keys.add(key);
        }
        for (ProcessMember member : members) {
            assertThat(keysOf(member)).as(member.memberName()).isEqualTo(keys);
        }
    }

    private static void put(ProcessMember member, String key) throws Exception {
        call(member, kv -> kv.put(Requests.put(key)));
    }

    private static Set<String> keysOf(ProcessMember member) throws Exception {
        return call(member, kv -> kv.range(Requests.range(ALL, ALL))).getKvsList().stream()
                .map(kv -> kv.getKey().toStringUtf8())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static <T> T call(ProcessMember member, Function<KVGrpc.KVBlockingStub, T> request) throws Exception {
        ManagedChannel channel = member.channel();
        try {
            return Eventually.answer(
                    BOUND,
                    () -> request.apply(KVGrpc.newBlockingStub(channel).withDeadlineAfter(10, TimeUnit.SECONDS)));
        } finally {
            channel.shutdownNow();
        }
    }
}
