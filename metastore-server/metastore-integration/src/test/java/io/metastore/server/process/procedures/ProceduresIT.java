package io.metastore.server.process.procedures;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.metastore.server.process.Binaries;
import io.metastore.server.process.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Where an operator's steps leave etcd healthy with all its data, they leave MetaStore so too, or the manual lists the
 * difference. Both servers run each script at the same time.
 *
 * <p>A normal build runs a few procedures. {@code -Dprocedures=all} runs all of them and the known differences, and {@code
 * -Dprocedures=K3S_RESTORE,SECOND_FORCE} those named. {@code -Dprocedures.sequences=N} adds random sequences of {@code
 * -Dprocedures.changes} changes each, with consecutive seeds from {@code -Dseed}.
 */
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class ProceduresIT {
    private static final String SELECTED = System.getProperty("procedures", "KUBEADM_RESTORE,K3S_RESTORE,PEER_TLS");
    private static final String NO_CHECKS = "--membership-checks=false";

    enum Procedure {
        KUBEADM_RESTORE(Kubeadm::restore),
        KUBEADM_RESTORE_AND_REJOIN(Kubeadm::restoreOneNodeAndRejoinTheOthers),
        KUBEADM_ONLY_NODE_MOVES(Kubeadm::changeAddressOfTheOnlyNode),
        KUBEADM_RESET_AND_JOIN(Kubeadm::changeAddressByResetAndJoin),
        K3S_RESET(K3s::resetAfterQuorumLoss),
        K3S_RESTORE(K3s::restore),
        K3S_NEW_ADDRESSES(K3s::changeAddresses),
        KUBESPRAY_LOST_QUORUM(Kubespray::recoverLostQuorum),
        KUBESPRAY_NEW_ADDRESS(Kubespray::replaceNodeAtNewAddress),
        PEER_TLS(ByHand::enablePeerTlsInTwoRounds),
        PEER_TLS_REPAIRED(ByHand::addCertificatesLate);

        private final Consumer<Operator> script;

        Procedure(Consumer<Operator> script) {
            this.script = script;
        }
    }

    /** A procedure that works on etcd and waits on MetaStore, with its row in compatibility.md and the logged remedies. */
    enum Difference {
        PEER_TLS_IN_ONE_ROUND(
                ByHand::enablePeerTlsInOneRound,
                "before its peers have the CA",
                "restart this member with --peer-trusted-ca-file",
                "restart that peer with --peer-trusted-ca-file"),
        MOVED_MEMBER_UPDATES_ITSELF(ByHand::movedMemberUpdatesItself, "without `member update`", NO_CHECKS),
        SECOND_FORCE(ByHand::forceAtEveryFailure, "[Acts once]", NO_CHECKS);

        private final Consumer<Operator> script;
        private final String row;
        private final List<String> messages;

        Difference(Consumer<Operator> script, String row, String... messages) {
            this.script = script;
            this.row = row;
            this.messages = List.of(messages);
        }
    }

    private record Outcomes(Outcome etcd, Outcome metastore) {}

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path directory;

    private final Program metastore = Binaries.metastore().withAssertions().withFlags("--memory-budget=256MiB");

    static Stream<Procedure> procedures() {
        return selected(Procedure.values());
    }

    static Stream<Difference> differences() {
        return selected(Difference.values());
    }

    private static <E extends Enum<E>> Stream<E> selected(E[] all) {
        List<String> names = List.of(SELECTED.split(",", -1));
        return Stream.of(all).filter(each -> names.contains("all") || names.contains(each.name()));
    }

    static LongStream seeds() {
        long first = Long.getLong("seed", ThreadLocalRandom.current().nextInt(1 << 30));
        return LongStream.range(first, first + Integer.getInteger("procedures.sequences", 0));
    }

    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("procedures")
    void procedureWorksOnBothServers(Procedure procedure) {
        Outcomes outcomes = runOnBoth(procedure.script, metastore, List.of());

        assertComplete(outcomes.etcd());
        assertComplete(outcomes.metastore());
    }

    @ParameterizedTest(allowZeroInvocations = true)
    @MethodSource("differences")
    void differenceIsListedAndTheLogNamesItsRemedy(Difference difference) throws IOException {
        assertThat(Files.readAllLines(Path.of("../docs/reference/compatibility.md")))
                .as("compatibility.md has a row with: %s", difference.row)
                .filteredOn(line -> line.startsWith("|") && line.contains(difference.row))
                .isNotEmpty();

        Outcomes outcomes = runOnBoth(difference.script, metastore, difference.messages);

        assertComplete(outcomes.etcd());
        assertThat(outcomes.metastore().explained())
                .as("MetaStore waits and logs %s, in %s", difference.messages, outcomes.metastore())
                .isTrue();
        if (difference.messages.contains(NO_CHECKS)) {
            assertComplete(Outcome.of(
                    difference.script, metastore.withFlags(NO_CHECKS), directory.resolve("unchecked"), List.of()));
        }
    }

    @ParameterizedTest(allowZeroInvocations = true, name = "seed {0}")
    @MethodSource("seeds")
    void randomSequenceGetsAtLeastAsFarAsOnEtcd(long seed) {
        int changes = Integer.getInteger("procedures.changes", 10);
        String engine = seed % 2 == 0 ? "rocksdb" : "memory";
        System.out.printf("seed %d, %s engine%n", seed, engine);

        Outcomes outcomes = runOnBoth(
                operator -> RandomProcedure.run(operator, seed, changes),
                metastore.withFlags("--storage-engine=" + engine),
                List.of());

        assertThat(outcomes.metastore().steps().size())
                .as("steps with seed %d, in %s", seed, outcomes.metastore())
                .isGreaterThanOrEqualTo(outcomes.etcd().steps().size());
        // Where both get stuck, the script is more likely wrong than etcd, and the remaining changes are untested.
        assumeTrue(outcomes.metastore().isComplete(), () -> "etcd got no further, in " + outcomes.etcd());
    }

    private Outcomes runOnBoth(Consumer<Operator> script, Program ours, List<String> waitMessages) {
        Program etcd = Binaries.etcd();
        CompletableFuture<Outcome> reference = CompletableFuture.supplyAsync(
                () -> Outcome.of(script, etcd, directory.resolve("etcd"), List.of()),
                task -> new Thread(task, "etcd-operator").start());
        try {
            Outcome outcome = Outcome.of(script, ours, directory.resolve("metastore"), waitMessages);
            System.out.println(reference.join() + "\n" + outcome);
            return new Outcomes(reference.join(), outcome);
        } finally {
            reference.join(); // its members must not outlive the test
        }
    }

    private static void assertComplete(Outcome outcome) {
        assertThat(outcome.isComplete()).as("%s", outcome).isTrue();
    }
}
