package io.metastore.server.process.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.metastore.server.internal.net.tls.TestCa;
import io.metastore.server.process.Binaries;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FileTrees;
import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import io.metastore.server.process.history.EventLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Members with the StatefulSet's arguments, mutual TLS and auth heal and grow under load, without a manual step. The short
 * form loses the leader's volume while a fourth member joins. {@code -Dhealing.full=true} loses each volume in turn, and
 * then grows to five.
 */
@Timeout(value = 15, unit = TimeUnit.MINUTES)
@Tag("faults")
class SelfHealingIT {
    private static final long SEED = Long.getLong("seed", System.nanoTime() & 0xffff_ffffL);
    private static final boolean FULL = Boolean.getBoolean("healing.full");
    private static final Pattern ARGUMENT = Pattern.compile("(?m)^ +- [\"']?(--[^\"'\\s]+)");

    /** The test has its own names, directories and addresses, and certificates instead of the secret. */
    private static final Pattern OWN =
            Pattern.compile("--(name|data-dir|peer-secret-file|initial-cluster|[a-z-]+-urls)=.*");

    @Test
    void survivesLostVolumesAndGrows(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        System.out.printf("seed %d, in %s%n", SEED, directory);
        List<String> arguments = manifestArguments();
        assertThat(arguments).contains("--initial-cluster-state=auto");
        Program server = Binaries.metastore()
                .withAssertions()
                .withFlags(arguments.toArray(String[]::new))
                .withFlags("--memory-budget=256MiB", "--snapshot-count=100");
        TestCa ca = new TestCa(directory, "cluster");
        TestCa.Issued root = ca.issue("root");
        Consumer<ProcessMember> secure =
                member -> member.withMutualTls(ca.certificate(), root.certificate(), root.key());
        FaultReport report = new FaultReport();
        FaultRound.Plan plan = new FaultRound.Plan(3, SEED, List.of(), true, true, FaultContext.WORK_TIMEOUT);
        try (ProcessCluster cluster = ProcessCluster.of(server, directory, 3, secure)) {
            cluster.members().forEach(member -> member.inState("auto"));
            cluster.start().members().forEach(member -> new AdminClient(member).awaitLinearizableRead());
            assertThat(cluster.member(0).peerUrl()).startsWith("https://");
            RootByCertificate.enableAuth(cluster.member(0));
            Pace pace = new Pace(plan.eased());
            try (ClusterLoad load = new ClusterLoad(cluster, SEED, FULL, pace)) {
                load.start();
                load.awaitWrites(100, plan.recoveryTimeout());
                if (FULL) {
                    for (ProcessMember member : cluster.members()) {
                        pace.burst();
                        awaitServing(load, List.of(withoutVolume(member)));
                    }
                }
                pace.burst();
                List<ProcessMember> joining = new ArrayList<>(List.of(cluster.newReplica(secure)));
                joining.add(
                        FULL
                                ? cluster.newReplica(secure)
                                : withoutVolume(cluster.member(load.leadership().await())));
                awaitServing(load, joining);
                load.stop();

                EventLog log = new FaultRound(server, directory, plan, report).check(load, FULL ? 5 : 4);
                for (ProcessMember replica : cluster.learners()) {
                    ManagedChannel channel = replica.channel();
                    report.addViolations(FaultRound.differences(replica.memberName(), channel, log));
                    channel.shutdownNow();
                }
            }
        }
        System.out.println(report);
        assertThat(report.violations()).as("%s", report).isEmpty();
    }

    private static List<String> manifestArguments() throws IOException {
        return ARGUMENT.matcher(Files.readString(Path.of("packaging/statefulset.yaml")))
                .results()
                .map(match -> match.group(1))
                .filter(argument -> !OWN.matcher(argument).matches())
                .toList();
    }

    private static ProcessMember withoutVolume(ProcessMember member) {
        member.kill();
        FileTrees.delete(member.dataDir());
        return member;
    }

    private static void awaitServing(ClusterLoad load, List<ProcessMember> joining) {
        joining.forEach(ProcessMember::launch);
        for (ProcessMember member : joining) {
            new AdminClient(member.awaitReady()).awaitLinearizableRead();
            assertThat(member.logOfThisStart()).contains("joining a running cluster");
        }
        Eventually.await(
                FaultContext.WORK_TIMEOUT, () -> "writes on all members", load.allServeFromNow()::getAsBoolean);
    }
}
