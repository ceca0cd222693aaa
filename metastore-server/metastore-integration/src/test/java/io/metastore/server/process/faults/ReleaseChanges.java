package io.metastore.server.process.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.process.Binaries;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import io.metastore.storage.cluster.FeatureLevel;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;

/** Moves the members of a cluster between an earlier release and this build, as an operator does. */
final class ReleaseChanges {
    private final ProcessCluster cluster;
    private final Program earlier;
    private final Program current;

    private final Random random;
    private final Runnable awaitProgress;

    /** @param awaitProgress returns once the cluster has done more work */
    ReleaseChanges(ProcessCluster cluster, Program earlier, Program current, Random random, Runnable awaitProgress) {

        this.cluster = cluster;
        this.earlier = earlier;
        this.current = current;

        this.random = random;
        this.awaitProgress = awaitProgress;
    }

    /** Upgrades some members and rolls them back. */
    void abandonUpgrade(int members) {
        List<ProcessMember> some = shuffled().subList(0, members);
        restart(some, current);

        restart(some, earlier);
    }

    void upgrade() {
        restart(shuffled(), current);
        awaitLevel(FeatureLevel.supported());
    }

    void rollBack() {
        holdEarlierLevel();
        restart(shuffled(), earlier);
    }

    /** Takes the manual's step before a rollback. */
    void holdEarlierLevel() {
        try {
            Eventually.answer(
                    FaultContext.WORK_TIMEOUT,
                    () -> run(
                            Binaries.etcdctl().toString(),
                            "--endpoints=" + cluster.member(0).endpoint(),
                            "--command-timeout=1m",
                            "downgrade",
                            "enable",
                            "level-" + FeatureLevel.MINIMUM));
        } catch (Exception failure) {
            throw new AssertionError("cannot lower the feature level", failure);
        }
    }

    /** Rolls back the members that run this build, and then upgrades the others, so that the level never rises. */
    void swap() {
        List<ProcessMember> members = shuffled();
        members.sort(Comparator.comparing(member -> member.program().equals(earlier)));
        for (ProcessMember member : members) {
            restart(List.of(member), member.program().equals(current) ? earlier : current);
        }
    }

    /** Runs a command that must succeed. */
    static String run(String... command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as("%s: %s", List.of(command), output).isZero();
        return output;
    }

    /** Kills the first member, and kills or stops each further one. */
    private void restart(List<ProcessMember> members, Program program) {
        for (ProcessMember member : members) {
            if (member.equals(members.get(0)) || random.nextBoolean()) {
                member.kill();
            } else {
                member.stop();
            }
            member.runBy(program).start();
            awaitProgress.run();
        }
    }

    private List<ProcessMember> shuffled() {
        List<ProcessMember> members = new ArrayList<>(cluster.members());
        Collections.shuffle(members, random);
        return members;
    }

    void awaitLevel(int level) {
        for (ProcessMember member : cluster.members()) {
            Eventually.await(FaultContext.WORK_TIMEOUT, () -> "level " + level + ":\n" + member.logTail(), () -> {
                try (InputStream metrics =
                        URI.create(member.clientUrl() + "/metrics").toURL().openStream()) {
                    return new String(metrics.readAllBytes(), StandardCharsets.UTF_8)
                            .contains("\nmetastore_cluster_feature_level " + level + "\n");
                }
            });
        }
    }
}
