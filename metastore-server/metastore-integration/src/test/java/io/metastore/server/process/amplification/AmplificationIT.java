package io.metastore.server.process.amplification;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.RequestOp;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends requests that are small on the wire and large to apply, both to three small members and to etcd. Meanwhile one
 * member is killed, paused or down. No member may exit by itself, and responses, events and data must equal etcd's.
 *
 * <p>One round runs by default. {@code -Damplification.seconds} sets a duration, {@code -Damplification.seed} the seed.
 */
@Timeout(value = 2, unit = TimeUnit.HOURS)
class AmplificationIT {
    private static final long SECONDS = Long.getLong("amplification.seconds", 0);
    private static final long SEED = Long.getLong("amplification.seed", SECONDS == 0 ? 1 : System.nanoTime());
    private static final String QUOTA = "--quota-backend-bytes=" + (1L << 40);

    /** The TTL of a lease that is renewed during its round and then expires. */
    private static final long SHORT_TTL_SECONDS = 15;

    private enum Fault {
        KILL_WHILE_APPLYING,
        PAUSE,
        DOWN
    }

    private final Random random = new Random(SEED);
    private long transactions;
    private long largeResponsesCompared;

    private static Program withBudget(long mebibytes) {
        return Binaries.metastore().withFlags(QUOTA, "--memory-budget=" + (mebibytes << 20), "--snapshot-count=500");
    }

    @Test
    void membersSurviveAndAgreeWithEtcd(@TempDir Path directory) throws Exception {
        System.out.println("amplification.seed=" + SEED);
        Program reference = Binaries.etcd().withFlags(QUOTA, "--unsafe-no-fsync");
        try (ProcessCluster cluster = new ProcessCluster(withBudget(256), directory, 3);
                ProcessMember etcd = new ProcessMember(reference, directory.resolve("etcd")).start()) {
            cluster.member(2).runBy(withBudget(1024));
            cluster.start();
            long start = System.nanoTime();
            int number = 0;
            try {
                do {
                    run(number++, cluster, etcd);
                } while (System.nanoTime() - start < TimeUnit.SECONDS.toNanos(SECONDS));
            } catch (Exception | AssertionError failure) {
                cluster.members()
                        .forEach(member -> System.out.printf(
                                "%s alive=%b%n%s%n", member.memberName(), member.isAlive(), member.logTail()));
                throw failure;
            }
            System.out.printf(
                    "%d rounds, %d responses to large transactions compared%n", number, largeResponsesCompared);
        }
    }

    private void run(int number, ProcessCluster cluster, ProcessMember reference) throws Exception {
        Round round = Round.random(number, random);
        Fault fault = Fault.values()[number % Fault.values().length];
        // Shapes, faults and expiry have coprime periods, so that a long run has every combination.
        boolean expires = number % 5 == 1 || number % 5 == 2;
        int target = random.nextInt(3);
        ProcessMember victim = cluster.member((target + random.nextInt(1, 3)) % 3);
        System.out.printf(
                "%s through m%d, %s %s, expires=%b%n", round, target + 1, fault, victim.memberName(), expires);
        try (Client ours = new Client(cluster.member(target));
                Client etcd = new Client(reference)) {
            for (Client client : List.of(ours, etcd)) {
                for (long lease : List.of(round.lease(), round.otherLease())) {
                    client.grant(lease, expires && lease == round.largerLease() ? SHORT_TTL_SECONDS : 3600);
                }
                client.keepAlive(round.largerLease());
            }
            if (fault == Fault.DOWN) {
                kill(victim);
            }
            round.load(random).forEachOrdered(ops -> txn(ours, etcd, ops));
            boolean prevKv = random.nextBoolean();
            var events = ours.watch(round, prevKv, true);
            // etcd needs minutes to fragment many small events: it measures the fragment again after each.
            var expectedEvents = etcd.watch(round, prevKv, false);

            long beforeRevocation = amplify(round, expires, fault, victim, ours, etcd);

            long expected = expectedEvents.get(2, TimeUnit.MINUTES);
            assertThat(events.get(2, TimeUnit.MINUTES)).as("events").isEqualTo(expected);
            assertSameState(cluster, etcd, round, beforeRevocation);
            ours.compact(beforeRevocation);
            etcd.compact(beforeRevocation);
        }
    }

    /** Runs the large requests under the fault, and returns the last revision before the leases are revoked. */
    private long amplify(Round round, boolean expires, Fault fault, ProcessMember victim, Client ours, Client etcd) {
        List<List<RequestOp>> requests = new ArrayList<>(List.of(round.move(random)));
        if (!expires && random.nextInt(4) > 0) {
            requests.add(round.delete(random));
        }
        // Step 0 is large only if the values are. The step after the transactions is the revocation or expiry.
        int killStep = round.keysPerPage() == 1 ? random.nextInt(2) : 1;
        long delayMillis = random.nextInt(20, 400) + (expires && killStep == 1 ? 1000 * SHORT_TTL_SECONDS : 0);
        Executor soon = CompletableFuture.delayedExecutor(delayMillis, TimeUnit.MILLISECONDS);
        CompletableFuture<Void> killed = CompletableFuture.completedFuture(null);
        if (fault == Fault.PAUSE) {
            victim.pause();
        }
        for (int step = 0; step <= requests.size(); step++) {
            if (fault == Fault.KILL_WHILE_APPLYING && step == killStep) {
                killed = CompletableFuture.runAsync(() -> kill(victim), soon);
            }
            if (step < requests.size() && txn(ours, etcd, requests.get(step))) {
                largeResponsesCompared++;
            }
        }
        long revision = etcd.revision();
        assertThat(ours.revision()).as("revision while the leases are renewed").isEqualTo(revision);
        ours.stopRenewing();
        etcd.stopRenewing();
        for (Client client : List.of(ours, etcd)) {
            if (expires) {
                client.awaitExpiry(round.largerLease());
            }
            client.revoke(round.lease());
            client.revoke(round.otherLease());
        }
        killed.join();
        if (fault == Fault.PAUSE) {
            victim.resume();
        } else {
            victim.runBy(withBudget(random.nextInt(4) == 0 ? 1024 : 256)).launch();
            // The member first applies the large entries that it missed.
            Eventually.holds(Duration.ofMinutes(2), () -> victim.hasBeenReady() || !victim.isAlive());
            victim.awaitReady();
        }
        return revision;
    }

    private static void kill(ProcessMember member) {
        assertThat(member.isAlive())
                .as("%s is alive before the kill", member.memberName())
                .isTrue();
        member.kill();
    }

    /** Returns whether there was a response to compare. */
    private boolean txn(Client ours, Client etcd, List<RequestOp> ops) {
        Optional<Long> actual = ours.txn(transactions, ops);
        Optional<Long> expected = etcd.txn(transactions++, ops);
        if (actual.isEmpty() || expected.isEmpty()) {
            return false;
        }
        assertThat(actual).as("results of transaction %d", transactions).isEqualTo(expected);
        return true;
    }

    private static void assertSameState(ProcessCluster cluster, Client etcd, Round round, long revision) {
        long expected = etcd.list(round, revision);
        Set<Integer> hashes = new HashSet<>();
        for (ProcessMember member : cluster.members()) {
            try (Client client = new Client(member)) {
                assertThat(client.revision())
                        .as("revision of %s", member.memberName())
                        .isEqualTo(etcd.revision());
                assertThat(client.list(round, revision))
                        .as("keys of %s", member.memberName())
                        .isEqualTo(expected);
                assertThat(client.list(round, 0))
                        .as("keys left on %s", member.memberName())
                        .isZero();
                hashes.add(client.hash());
            }
            assertThat(member.log()).doesNotContain("MemoryError");
        }
        assertThat(hashes).hasSize(1);
    }
}
