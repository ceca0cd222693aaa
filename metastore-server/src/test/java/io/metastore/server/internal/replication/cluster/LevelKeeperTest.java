package io.metastore.server.internal.replication.cluster;

import static io.metastore.server.internal.replication.cluster.LevelSimulation.NEW;
import static io.metastore.server.internal.replication.cluster.LevelSimulation.OLD;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.log.Capacity;
import io.metastore.api.log.History;
import io.metastore.api.log.LevelHold;
import io.metastore.api.log.LevelRecord;
import io.metastore.api.log.MemberProfile;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.replication.cluster.LevelSimulation.Node;
import io.metastore.storage.state.Command;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LevelKeeperTest {
    @Test
    void unreachableMemberKeepsItsLevelAndItsLimits() throws Exception {
        try (LevelSimulation cluster = new LevelSimulation(NEW, NEW, NEW)) {
            cluster.node(2).capacity =
                    Capacity.newBuilder().setHeapBytes(7000).setDataBytes(3000).build();
            cluster.node(2).start(NEW);
            cluster.node(2).running = false;
            cluster.node(1).start(NEW);
            cluster.settle();

            for (Node node : cluster.nodes) {

                assertThat(node.levels().level()).isEqualTo(NEW);

                assertThat(node.limits().maxLeases()).isEqualTo(2);
                assertThat(node.limits().maxDataBytes()).hasValue(3000);
            }

            cluster.append(new Command.RemoveMember(cluster.node(2).id));
            assertThat(cluster.node(0).limits().maxDataBytes()).isEmpty();
        }
    }

    @Test
    void levelRisesOnlyOnceAllMembersAreUpgraded() throws Exception {
        try (LevelSimulation cluster = new LevelSimulation(OLD, OLD, OLD)) {
            cluster.node(0).start(NEW);
            cluster.node(1).start(NEW);
            cluster.settle();
            assertThat(cluster.nodes)
                    .allMatch(node -> node.mark() == OLD && node.levels().level() == OLD);

            cluster.node(2).start(NEW);
            cluster.settle();
            assertThat(cluster.nodes)
                    .allMatch(node -> node.mark() == NEW && node.levels().level() == NEW);
        }
    }

    @Test
    void fullStopReachesTheMinimumDespiteAStoredHoldAndALateMember() throws Exception {
        try (LevelSimulation cluster = new LevelSimulation(3, 3, 3)) {
            LevelRecord.Builder stored = LevelRecord.newBuilder()
                    .setHold(LevelHold.newBuilder().setLevel(2).setVersion(1));
            for (Node node : cluster.nodes) {
                stored.addProfiles(MemberProfile.newBuilder()
                        .setMemberId(node.id)
                        .setSupportedLevel(3)
                        .setAcceptedLevel(3)
                        .setDirectoryLevel(3));
            }
            cluster.append(new Command.MergeLevels(stored.build()));

            cluster.node(0).start(OLD);
            assertThat(cluster.node(0).mark()).as("before it serves").isEqualTo(3);
            cluster.node(1).start(OLD);
            cluster.settle();
            assertThat(cluster.node(0).mark()).isEqualTo(OLD);
            assertThat(cluster.node(0).levels().isHeld()).isFalse();
            assertThat(cluster.node(0).levels().level()).isEqualTo(3);

            cluster.node(2).start(OLD);
            cluster.settle();
            assertThat(cluster.nodes)
                    .allMatch(node -> node.mark() == OLD && node.levels().level() == OLD);
        }
    }

    /** A stored log must adopt the identity that it did when it was written. */
    @Test
    void historyAdoptsItsFirstIdentityAfterAllProfilesHaveLevel4() throws Exception {
        try (LevelSimulation cluster = new LevelSimulation(OLD, OLD, 2)) {
            cluster.settle();
            cluster.append(identity(1, 1));
            assertThat(cluster.node(0).levels().history()).isEmpty();

            cluster.node(2).start(OLD);
            cluster.settle();
            cluster.append(identity(2, 1));
            cluster.append(identity(3, 1));
            assertThat(cluster.nodes)
                    .allMatch(node -> node.levels().history().orElseThrow().getId() == 2);

            cluster.append(identity(4, 2));
            assertThat(cluster.nodes)
                    .allMatch(node -> node.levels().history().orElseThrow().getId() == 4);
        }
    }

    @Test
    void learnerDoesNotLimitLeases() throws Exception {
        try (LevelSimulation cluster = new LevelSimulation(OLD)) {
            Node learner = cluster.add("learner", true);
            learner.capacity = Capacity.newBuilder().setHeapBytes(7000).build();
            learner.start(OLD);

            assertThat(cluster.node(0).levels().profile(learner.id)).isPresent();
            assertThat(cluster.node(0).limits().maxLeases()).isGreaterThan(30_000);
        }
    }

    private static Command identity(long id, long generation) {
        return new Command.MergeLevels(LevelRecord.newBuilder()
                .setHistory(History.newBuilder().setId(id).setGeneration(generation))
                .build());
    }

    @Test
    void rollbackWaitsForEveryMemberAndOnlyTheOperatorEndsItsHold() throws Exception {
        try (LevelSimulation cluster = new LevelSimulation(NEW, NEW, NEW)) {
            assertThat(cluster.node(2).start(OLD)).isFalse();
            cluster.node(0).hold(OLD);
            cluster.settle();
            assertThat(Rollback.pending(cluster.node(0).levels(), OLD)).containsExactly("m3");
            assertThat(cluster.nodes).allMatch(node -> node.mark() == NEW);

            cluster.node(2).start(NEW);
            cluster.settle();
            assertThat(Rollback.pending(cluster.node(0).levels(), OLD)).isEmpty();

            cluster.node(0).start(OLD);
            cluster.append(new Command.RemoveMember(cluster.node(0).id)); // it has lost its disk
            cluster.node(0).running = false;
            cluster.settle();
            assertThat(cluster.node(1).levels().level()).isEqualTo(OLD);

            cluster.node(1).hold(0);
            cluster.settle();
            assertThat(cluster.node(1).levels().level()).isEqualTo(NEW);
        }
    }

    @Test
    void holdDuringAnUpgradeKeepsTheRollbackOpen() throws Exception {
        try (LevelSimulation cluster = new LevelSimulation(OLD, OLD, OLD)) {
            cluster.node(0).start(NEW);
            cluster.node(0).hold(OLD);
            restartAll(cluster, NEW);

            assertThat(cluster.nodes)
                    .allMatch(node -> node.mark() == OLD && node.levels().level() == OLD);
        }
    }

    @Test
    void initialMemberThatNeverRanDoesNotDelayAnUpgrade() throws Exception {
        try (LevelSimulation cluster = new LevelSimulation(OLD)) {
            cluster.add("late", false);
            cluster.node(0).start(NEW);
            cluster.settle();

            assertThat(cluster.node(0).levels().level()).isEqualTo(NEW);
        }
    }

    @Test
    void newDirectoryBesideOlderMembersCanBeRolledBack() throws Exception {
        try (LevelSimulation cluster = new LevelSimulation(OLD, OLD, NEW)) {
            cluster.settle();

            assertThat(cluster.node(2).start(OLD)).isTrue();
        }
    }

    @Test
    void noDirectoryAdmitsABinaryBelowTheLevelAndAllMembersConverge() {
        long first = Long.getLong("seed", 1);
        for (long seed = first; seed < first + Integer.getInteger("level.seeds", 100); seed++) {
            try (LevelSimulation cluster = new LevelSimulation(OLD, OLD, OLD)) {
                runRandomSteps(cluster, new Random(seed));
                cluster.fails = () -> false;
                restartAll(cluster, NEW);
                cluster.node(0).hold(0);
                cluster.settle();
                for (Node node : cluster.nodes) {
                    assertThat(node.levels().level()).isEqualTo(NEW);
                    assertThat(node.levels().toRecord())
                            .isEqualTo(cluster.node(0).levels().toRecord());
                }
            } catch (Exception | AssertionError failure) {
                throw new AssertionError("seed " + seed, failure);
            }
        }
    }

    private static void runRandomSteps(LevelSimulation cluster, Random random) throws InterruptedException {
        cluster.fails = () -> random.nextInt(5) == 0;
        for (int step = 0; step < 200; step++) {
            Node node = cluster.node(random.nextInt(3));
            try {
                switch (random.nextInt(24)) {
                    case 0 -> node.running = false;
                    case 1 -> node.start(OLD);
                    case 2, 3, 4, 5 -> node.start(NEW);
                    case 6 -> cluster.commitDelayed();
                    case 7, 8 -> {
                        if (node.running) {
                            node.hold(random.nextBoolean() ? 0 : OLD);
                        }
                    }
                    default -> node.tick();
                }
            } catch (ExecutionException | StartException injected) {
                // The next tick continues.
            }
            int lowestMark = cluster.nodes.stream().mapToInt(Node::mark).min().orElseThrow();
            assertThat(cluster.nodes)
                    .as("step %d", step)
                    .noneMatch(each -> each.running && each.levels().level() > lowestMark);
        }
    }

    private static void restartAll(LevelSimulation cluster, int release) throws Exception {
        for (Node node : cluster.nodes) {
            assertThat(node.start(release)).isTrue();
            cluster.settle();
        }
    }
}
