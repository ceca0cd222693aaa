package io.metastore.server.internal.member;

import io.metastore.api.peer.MembersResponse;
import io.metastore.server.internal.member.BootstrapStep.Exit;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.BootstrapStep.RefuseWrites;
import io.metastore.server.internal.member.running.RunningMachine;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Connects the real {@link RunningMachine} of a pod to the simulation, as {@code RunningDriver} does in a server. */
final class SimulatedHost implements RunningMachine.Host {
    private final SimulatedPods world;
    private final SimulatedPod pod;

    SimulatedHost(SimulatedPods world, SimulatedPod pod) {
        this.world = world;
        this.pod = pod;
    }

    @Override
    public List<Member> members() {
        return pod.applied() == null ? List.of() : pod.applied().members();
    }

    @Override
    public Set<Long> removed() {
        return pod.applied() == null ? Set.of() : pod.applied().removed();
    }

    @Override
    public long appliedIndex() {
        return pod.applied() == null ? 0 : pod.applied().index();
    }

    @Override
    public TimelineClaim timeline() {
        return pod.process.history.keeper.claim();
    }

    @Override
    public boolean isEmptyFounder() {
        return pod.process.history.keeper.isEmptyFounder() && members().isEmpty();
    }

    @Override
    public boolean hasStoredKey() {
        return pod.applied() != null && !pod.applied().writes().isEmpty();
    }

    @Override
    public boolean hasKeysInLog() {
        return !pod.volume.writes().isEmpty();
    }

    @Override
    public void outlastProvisionalCluster() {
        // Only logged.
    }

    @Override
    public boolean hasJustFoundedAlone() {
        return pod.isYoungAndAlone(world.now);
    }

    @Override
    public boolean hasLeader() {
        return pod.process.leader != null;
    }

    @Override
    public Set<Long> voters() {
        List<Member> voters = pod.volume.log == null ? List.of() : pod.volume.log.voters();
        return voters.stream().map(Member::id).collect(Collectors.toSet());
    }

    @Override
    public Set<Long> peersWithOtherTimeline() {
        return pod.process.otherHistories.stream()
                .filter(id -> !SimulatedRaft.reaches(pod, id))
                .collect(Collectors.toSet());
    }

    @Override
    public Map<URI, MembersResponse> ask(Poll poll) {
        return world.network.ask(pod, poll);
    }

    @Override
    public void exit(Exit step) {
        world.outcomes.checkExit(pod, step);
        pod.process.provisionalAtDecision = pod.isProvisional(world.now);
        pod.process.decisions.add(step);
    }

    @Override
    public void refuseWrites(RefuseWrites step) {
        world.outcomes.checkYielding(pod, step);
        pod.process.decisions.add(step);
    }

    @Override
    public void removedBy(URI url) {
        world.outcomes.checkRemoval(pod, world.network.resolve(url));
        pod.volume.toldOfRemoval = true;
        pod.process.decisions.add(0, world.stopRules.removed(false));
    }

    @Override
    public void ignoreRemovalBy(URI url) {
        // Only logged.
    }
}
