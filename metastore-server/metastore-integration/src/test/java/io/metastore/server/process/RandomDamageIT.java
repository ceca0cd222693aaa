package io.metastore.server.process;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseLeasesRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * After any one file of a stopped member is corrupted, the member either exits with an explanation or has all its data.
 * It has no peers that could restore lost data. A build runs ten cases; {@code -Ddamage.cases=200} runs more, and
 * {@code -Dseed=N} sets the seed.
 */
@Timeout(value = 2, unit = TimeUnit.HOURS)
@Tag("faults")
class RandomDamageIT {

    private static final long SEED = Long.getLong("seed", System.nanoTime() & 0xffff_ffffL);
    private static final int CASES = Integer.getInteger("damage.cases", 10);
    private static final int WRITES_PER_START = 250;
    private static final int KEYS = 150;
    private static final long LEASE = 7;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

    /** The exit codes for a failed start and a fatal error, but not for a JVM crash. */
    private static final List<Integer> EXIT_CODES = List.of(1, 3);

    private enum Outcome {
        REFUSED,
        STOPPED,
        HARMLESS,
        WRONG
    }

    @Test
    void corruptionIsReportedOrHarmless(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws IOException {
        System.out.printf("corruption, seed %d, in %s%n", SEED, directory);
        Random random = new Random(SEED);
        Path data = directory.resolve("data");
        Path earlier = directory.resolve("earlier");
        Path intact = directory.resolve("sound");
        Map<String, Map<Outcome, Integer>> outcomes = new TreeMap<>();
        List<String> wrong = new ArrayList<>();
        try (ProcessMember member =
                new ProcessMember(Binaries.metastore().withAssertions().withFlags("--snapshot-count=100"), data)) {
            var unused = writeAndKill(member, random, LEASE);
            FileTrees.copy(data, earlier);
            List<Object> expected = writeAndKill(member, random, LEASE + 1);
            FileTrees.copy(data, intact);
            restore(intact, data);
            assertThat(outcomeOfStart(member, expected))
                    .as("without corruption")
                    .isEqualTo(Outcome.HARMLESS);
            for (int i = 0; i < CASES; i++) {
                restore(intact, data);
                FileCorruption corruption = FileCorruption.apply(data, earlier, random);

                Outcome outcome = outcomeOfStart(member, expected);

                String line = "case %d, %s: %s %s"
                        .formatted(i, corruption, outcome, outcome == Outcome.HARMLESS ? "" : lastError(member));
                System.out.printf("%.400s%n", line);
                outcomes.computeIfAbsent(corruption.group().name(), any -> new TreeMap<>())
                        .merge(outcome, 1, Integer::sum);
                if (outcome == Outcome.WRONG) {
                    wrong.add(line);
                }
            }
        }
        System.out.printf("corruption, seed %d: %d cases, wrong: %d%n", SEED, CASES, wrong.size());
        outcomes.forEach((group, counts) -> System.out.printf("  %-16s %s%n", group, counts));
        assertThat(wrong).isEmpty();
    }

    private static void restore(Path copy, Path data) throws IOException {
        FileTrees.delete(data);
        FileTrees.copy(copy, data);
    }

    /**
     * Starts the member, writes, and kills it once the log has recorded its synced position. Returns the store's
     * contents.
     */
    private static List<Object> writeAndKill(ProcessMember member, Random random, long lease) {
        ManagedChannel channel = member.start().channel();
        try {
            var unusedLease = LeaseGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(TIMEOUT)
                    .leaseGrant(Requests.grant(lease, 1_000_000));
            for (int i = 0; i < WRITES_PER_START; i++) {
                byte[] value = new byte[random.nextInt(2_000)];
                random.nextBytes(value);
                var unused = KVGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(TIMEOUT)
                        .put(PutRequest.newBuilder()
                                .setKey(ByteString.copyFromUtf8("k" + random.nextInt(KEYS)))
                                .setValue(ByteString.copyFrom(value))
                                .setLease(random.nextBoolean() ? lease : 0)
                                .build());
            }
            List<Object> content = contentOf(channel);
            // Until the log records its synced position, a corrupt last write looks like a torn write.
            Eventually.await(
                    TIMEOUT,
                    () -> "the member's files stop changing",
                    () -> FileTrees.isUnmodifiedFor(member.dataDir().resolve("member/raft"), Duration.ofSeconds(2)));
            return content;
        } finally {
            channel.shutdownNow();
            member.kill();
        }
    }

    private static Outcome outcomeOfStart(ProcessMember member, List<Object> expected) {
        try {
            member.start();
        } catch (ProcessMember.NotReady notReady) {
            return outcomeOfExit(member, Outcome.REFUSED);
        }
        ManagedChannel channel = member.channel();
        try {
            boolean same = contentOf(channel).equals(expected);
            member.kill();
            return same ? Outcome.HARMLESS : Outcome.WRONG;
        } catch (StatusRuntimeException noResponse) {
            var unused = member.exitsWithin(TIMEOUT);
            return outcomeOfExit(member, Outcome.STOPPED);
        } finally {
            channel.shutdownNow();
        }
    }

    private static Outcome outcomeOfExit(ProcessMember member, Outcome reported) {
        if (member.isAlive()) {
            member.kill();
        }
        return EXIT_CODES.contains(member.exitCode()) && !lastError(member).isEmpty() ? reported : Outcome.WRONG;
    }

    /** Returns the last log line that reports a problem. */
    private static String lastError(ProcessMember member) {
        return member.logOfThisStart()
                .lines()
                .filter(line -> line.matches("\\{\"level\":\"(error|fatal)\".*|metastore: .*"))
                .reduce((earlier, later) -> later)
                .orElse("");
    }

    /** The newest revision, all keys, the hash of all their versions, and the leases. */
    private static List<Object> contentOf(ManagedChannel channel) {
        RangeResponse keys =
                KVGrpc.newBlockingStub(channel).withDeadlineAfter(TIMEOUT).range(Requests.range(ALL, ALL));
        int hash = TestClient.of(channel).within(TIMEOUT).hash().getHash();
        var leases = LeaseGrpc.newBlockingStub(channel)
                .withDeadlineAfter(TIMEOUT)
                .leaseLeases(LeaseLeasesRequest.getDefaultInstance())
                .getLeasesList();
        return List.of(keys.getHeader().getRevision(), keys.getCount(), keys.getKvsList(), hash, Set.copyOf(leases));
    }
}
