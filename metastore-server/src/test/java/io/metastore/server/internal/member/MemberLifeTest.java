package io.metastore.server.internal.member;

import static io.metastore.server.internal.member.SimulatedCluster.exitOf;
import static io.metastore.server.internal.member.SimulatedCluster.waitOf;
import static io.metastore.server.internal.member.SimulatedPod.InitialState.AUTO;
import static io.metastore.server.internal.member.SimulatedPod.InitialState.NEW;
import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.member.SimulatedPod.InitialState;
import io.metastore.server.internal.member.SimulatedPod.Volume;
import java.net.URI;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules of {@code docs/operations/member-life.md} as scripts, in the order of that page. They run the real rules in simulated time. */
@Timeout(60)
class MemberLifeTest {
    private final SimulatedCluster cluster = new SimulatedCluster(new Random(1), PlantedFault.NONE);
    private final SimulatedPod m1 = cluster.machine();
    private final SimulatedPod m2 = cluster.machine();
    private final SimulatedPod m3 = cluster.machine();
    private Set<Long> writes = Set.of();

    // Founding

    @Test
    void autoFoundsOnlyWithAllInitialMembers() {
        cluster.configure(AUTO, List.of(m1, m2, m3));
        start(m1, m2);
        assertThat(waitOf(m1)).contains("have not confirmed that they have no data");

        start(m3);
        assertServe(m1, m2, m3);
    }

    // Losing a disk

    @Test
    void oneDiskIsLostAndItsServerJoinsUnderANewId() {
        found(AUTO, m1, m2, m3);
        long id = m3.id();

        cluster.wipe(m3);
        start(m3);

        assertServe(m1, m2, m3);
        assertThat(m3.id()).isNotEqualTo(id);
    }

    @Test
    void twoDisksAreLostAndTheirServersWaitForAForce() {
        found(AUTO, m1, m2, m3);

        cluster.wipe(m2, m3);
        start(m2, m3);
        assertThat(waitOf(m2)).contains("have data, but no leader", "--force-new-cluster");

        force(m1);
        assertServe(m1, m2, m3);
    }

    @Test
    void allDisksAreLostAndAnEmptyClusterIsFounded() {
        found(AUTO, m1, m2, m3);

        cluster.wipe(m1, m2, m3);
        start(m1, m2, m3);

        assertThat(m1.serves()).isTrue();
        assertThat(m1.volume.writes()).isEmpty();
    }

    @Test
    void withoutAutoAMemberThatLostItsDiskExits() {
        found(NEW, m1, m2, m3);

        cluster.wipe(m3);
        start(m3);

        assertThat(exitOf(m3)).contains("its data is gone; remove it and add it again");
    }

    @Test
    void removedFirstMemberReturnsEmptyAndJoinsItsFormerPeers() {
        found(AUTO, m1);
        m2.initialMembers = m1.initialMembers;
        m3.initialMembers = m1.initialMembers;
        start(m2, m3);
        cluster.stop(m1);
        cluster.memberRemove(m1);

        cluster.wipe(m1);
        start(m1);

        assertServe(m1, m2, m3);
        assertThat(m1.setAside).isEmpty();
    }

    @Test
    void removedFirstMemberThatWouldListenOnlyBrieflyIsPolledWithoutBackOff() {
        // An address has no name. The path tells the simulation the namespace.
        cluster.moveTo(m1, URI.create("http://192.0.2.1:2380/default"));
        found(AUTO, m1);
        cluster.configure(AUTO, List.of(m1, m2));
        start(m2);
        cluster.configure(AUTO, List.of(m1, m2, m3));
        start(m3);
        assertServe(m1, m2, m3);
        cluster.stop(m1);
        cluster.memberRemove(m1);

        cluster.world.network.unanswered.clear();
        cluster.world.rounds(15);

        assertThat(cluster.world.network.unanswered.values()).isNotEmpty().allMatch(polls -> polls >= 14);
    }

    // Copies and moves

    @Test
    void copyAtAnotherUrlWaitsEvenWhileItsOriginalIsDown() {
        found(NEW, m1, m2, m3);
        SimulatedPod copy = cluster.copyOf(m3);

        cluster.stop(m3);
        start(copy);

        assertThat(waitOf(copy)).contains("it may be a copy", "--membership-checks=false");
        assertServe(m1, m2);
    }

    @Test
    void cloneWithTheOriginalsFlagsExits() {
        found(NEW, m1, m2, m3);
        SimulatedPod clone = cluster.copyOf(m3);
        clone.url = m3.url;

        cluster.start(clone);
        for (int round = 0; round < 3 && exitOf(clone).isEmpty(); round++) {
            cluster.world.round();
        }

        assertThat(exitOf(clone)).contains("another process serves as this member");
        assertServe(m1, m2, m3);
    }

    /** {@code OldCopyTest} shows the harm that this can do. */
    @Test
    void olderCopyInTheMembersOwnPlaceIsAccepted() {
        found(NEW, m1, m2, m3);
        Volume older = m3.volume.copy();
        put();

        cluster.stop(m3);
        m3.volume = older;
        start(m3);

        assertServe(m1, m2, m3);
    }

    @Test
    void membersWithoutInitialFlagsProveEachOthersPlace() {
        found(NEW, m1, m2, m3);
        cluster.stop(m1, m2, m3);
        for (SimulatedPod member : List.of(m1, m2, m3)) {
            member.dropsInitialFlags = true;
            member.resolvesItselfLocally = true;
        }

        start(m1, m2, m3);

        assertServe(m1, m2, m3);
    }

    @Test
    void peerThatHasNotReplayedTheUpdateStillProvesTheNewPlace() {
        List.of(m1, m2, m3).forEach(member -> member.memoryEngine = true);
        found(NEW, m1, m2, m3);
        cluster.move(m3);
        cluster.settle();
        cluster.memberUpdate(m3);

        cluster.stop(m1, m2);
        start(m1, m3);

        assertServe(m1, m3);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true", "true, true"})
    void peerThatMissedTheUpdateProvesNothingAtTheOldUrl(boolean peerInMemory, boolean memberInMemory) {
        m2.memoryEngine = peerInMemory;
        m3.memoryEngine = memberInMemory;
        found(NEW, m1, m2, m3);
        cluster.stop(m2);
        cluster.settle();
        SimulatedPod moved = cluster.copyOf(m3);
        cluster.memberUpdate(moved);

        // The directory at the old URL has the update, and m2 still dials that URL.
        cluster.stop(m1, m3);
        start(m2, m3);

        assertThat(waitOf(m3)).contains("it may be a copy");
    }

    @Test
    void onlyVoterMovesAlthoughItListsALearner() {
        found(NEW, m1);
        cluster.memberAdd(m2);

        cluster.move(m1);
        start(m1);

        assertServe(m1);
    }

    @Test
    void uncheckedMemberServesAtAnUnlistedUrl() {
        found(NEW, m1, m2, m3);
        m3.checks = false;

        cluster.move(m3);
        start(m3);

        assertServe(m1, m2, m3);
    }

    // Forcing a new cluster

    @Test
    void forceIsRefusedBesideARunningMember() {
        found(NEW, m1, m2, m3);

        cluster.force(m1);
        cluster.world.round();

        assertThat(exitOf(m1)).contains("other members are running");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void secondForceActsOnlyWithoutChecks(boolean checks) {
        m1.checks = checks;
        found(NEW, m1, m2);
        cluster.wipe(m2);
        force(m1);
        cluster.memberAdd(m2);
        start(m2);

        cluster.wipe(m2);
        force(m1);

        assertThat(m1.serves()).isEqualTo(!checks);
    }

    @Test
    void pollsOfDroppedMembersBackOff() {
        found(NEW, m1, m2);
        cluster.wipe(m2);
        force(m1);

        cluster.world.network.unanswered.clear();
        cluster.world.rounds(15); // a minute

        assertThat(cluster.world.network.unanswered.values())
                .singleElement()
                .satisfies(polls -> assertThat(polls).isBetween(4, 6));
    }

    // When two clusters meet

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void clusterWithoutKeysGivesWayToAMemberWithData(boolean memoryEngine) {
        m1.memoryEngine = memoryEngine;
        found(NEW, m1, m2, m3);
        cluster.stop(m1);
        cluster.wipe(m2, m3);
        m2.checks = false;
        m3.checks = false;
        start(m2, m3);
        assertThat(m2.serves()).isTrue();

        start(m1);

        assertThat(List.of(m2, m3)).allMatch(member -> member.volume.mark == StopMark.SUPERSEDED);
        assertThat(m1.runs()).isTrue();
    }

    @Test
    void clusterWithoutKeysStaysIfTheReturningMemberHasNoneEither() {
        cluster.configure(NEW, List.of(m1, m2, m3));
        start(m1, m2, m3);
        cluster.stop(m1);
        cluster.wipe(m2, m3);
        m2.checks = false;
        m3.checks = false;
        start(m2, m3);

        start(m1);

        assertServe(m2, m3);
        assertThat(exitOf(m1)).contains("history mismatch");
    }

    @Test
    void provisionalClusterGivesWayAndJoinsTheOther() {
        found(AUTO, m1);
        m2.initialMembers = m1.initialMembers;
        m3.initialMembers = m1.initialMembers;
        start(m2, m3);
        cluster.stop(m2, m3);
        cluster.wipe(m1);
        start(m1);
        assertThat(m1.serves()).isTrue();

        start(m2, m3);

        assertServe(m1, m2, m3);
        assertThat(m1.setAside).hasSize(1);
    }

    @Test
    void startingClusterExitsBesideOneThatServes() {
        found(NEW, m1, m2, m3);
        cluster.stop(m2, m3);
        force(m1);

        start(m2, m3);

        assertThat(exitOf(m2)).contains("history mismatch");
        assertServe(m1);
    }

    @Test
    void clustersThatBothServeRefuseWrites() {
        found(NEW, m1, m2, m3);
        cluster.world.network.cutOff = m1;
        force(m1);

        cluster.world.network.cutOff = null;
        cluster.settle();

        assertThat(List.of(m1, m2, m3)).allMatch(member -> member.serves() && !member.isWritable());
    }

    @Test
    void forcedMemberThatOnlyItsFormerPeersCanPlaceRefusesWritesWithThem() {
        found(NEW, m1, m2, m3);
        cluster.stop(m1, m2, m3);
        m1.dropsInitialFlags = true;
        m1.resolvesItselfLocally = true;
        cluster.world.network.cutOff = m1;
        force(m1);
        start(m2, m3);
        assertThat(List.of(m1, m2, m3)).allMatch(SimulatedPod::isWritable);

        cluster.world.network.cutOff = null;
        cluster.settle();

        assertThat(List.of(m1, m2, m3)).as(cluster::trace).noneMatch(SimulatedPod::isWritable);
    }

    // Leaving

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void removedMemberExitsAtAnyUrl(boolean moves) {
        found(NEW, m1, m2, m3);
        cluster.stop(m3);
        cluster.memberRemove(m3);

        if (moves) {
            cluster.move(m3);
        }
        start(m3);

        assertThat(exitOf(m3)).contains("permanently removed");
    }

    /** Starts a cluster of these members, and stores a key. */
    private void found(InitialState state, SimulatedPod... members) {
        cluster.configure(state, List.of(members));
        start(members);
        put();
    }

    private void put() {
        cluster.put();
        writes = cluster.leader().orElseThrow().volume.writes();
    }

    private void start(SimulatedPod... machines) {
        cluster.start(machines);
        cluster.settle();
    }

    private void force(SimulatedPod survivor) {
        cluster.force(survivor);
        cluster.settle();
    }

    private void assertServe(SimulatedPod... members) {
        assertThat(members)
                .as(cluster::trace)
                .allMatch(member -> member.isWritable()
                        && member.process.leader == members[0].process.leader
                        && member.volume.writes().containsAll(writes));
    }
}
