package io.metastore.server.internal.member;

import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.member.BootstrapStep.Exit;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.BootstrapStep.Run;
import io.metastore.server.internal.member.SimulatedPod.Volume;
import io.metastore.server.internal.member.copies.Placement;
import io.metastore.server.internal.member.copies.RestoreWait;
import io.metastore.server.internal.member.copies.Seating;
import io.metastore.server.internal.member.founding.BootstrapMachine;
import io.metastore.server.internal.member.running.RunningMachine;
import io.metastore.server.internal.member.running.StopRules;
import io.metastore.server.internal.member.timeline.RelatedClusters;
import io.metastore.storage.cluster.Member;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Supplier;

/**
 * Starts and stops pods by the real {@link BootstrapMachine}, {@link Placement}, {@link Seating}, {@code TimelineKeeper}
 * and {@link RunningMachine}, and checks the {@link SimulatedOutcomes} in every round. {@link SimulatedNetwork}
 * connects them, and {@link SimulatedRaft} replicates.
 *
 * <p>Logs have no terms, a promotion takes effect at once, and every caller arrives before a member serves. {@code
 * OldCopyTest}, {@code LostVolumesTest} and {@code OneHistoryTest} cover those.
 */
final class SimulatedPods {
    static final long ROUND_MILLIS = 4_000;

    final List<SimulatedPod> pods = new ArrayList<>();
    final List<Supplier<String>> trace = new ArrayList<>();
    final SimulatedNetwork network = new SimulatedNetwork(this);
    final SimulatedRaft raft = new SimulatedRaft(this);
    final SimulatedOutcomes outcomes = new SimulatedOutcomes(this);
    final Random random;
    final PlantedFault fault;
    final StopRules stopRules;
    long now;
    boolean clientsWrite = true;

    /** Whether members exchange their marks, which triples the time of a round. They matter only if a copy is put back. */
    boolean exchangesMarks = true;

    private long ids = 1;

    SimulatedPods(Random random, PlantedFault fault) {
        this.random = random;
        this.fault = fault;
        this.stopRules = fault.stopRules();
    }

    long newId() {
        return ++ids;
    }

    void note(Object subject, Object event) {
        long at = now;
        trace.add(() -> at / 1000 + " s " + subject + ": " + event);
    }

    void require(boolean holds, Object subject, String violation) {
        if (!holds) {
            note(subject, violation);
            throw new AssertionError(violation + ": " + subject);
        }
    }

    void rounds(int count) {
        for (int i = 0; i < count; i++) {
            round();
        }
    }

    void round() {
        now += ROUND_MILLIS;
        Collections.shuffle(pods, random);
        for (SimulatedPod pod : pods) {
            if (pod.scheduled && pod.process == null) {
                start(pod);
            }
        }
        network.connect();
        pods.forEach(this::checkOwnRemoval);
        raft.elect();
        // The members of one round compare at the same time, before any of them has acted.
        for (SimulatedPod pod : pods) {
            if (pod.runs() && pod.process.machine.tick()) {
                uninterrupted(pod.process.machine::check);
            } else if (pod.process != null && pod.process.poll != null) {
                poll(pod);
            }
        }
        pods.forEach(this::carryOut);
        outcomes.checkRound();
    }

    // Starting

    private void start(SimulatedPod pod) {
        pod.process = new SimulatedPod.Process();
        pod.process.flags = fault.flags(pod.flags());
        BootstrapMachine machine = fault.machine(pod.process.flags, pod.volume.disk(), now);
        machine.listening(now);
        pod.process.starting = machine;
        take(pod, machine.open());
    }

    private void poll(SimulatedPod pod) {
        take(pod, pod.process.starting.polled(MemberReport.of(network.ask(pod, pod.process.poll)), now));
    }

    private void take(SimulatedPod pod, BootstrapStep step) {
        if (step instanceof Poll poll) {
            if (pod.process.poll == null || !poll.reason().equals(pod.process.poll.reason())) {
                note(pod, poll.reason());
            }
            pod.process.poll = poll;
            if (poll.request().hasJoin() || (poll.reason().isEmpty() && !pod.waits())) {
                poll(pod);
            }
        } else if (step instanceof Exit exit) {
            pod.volume.flagSeen |= pod.process.forces && fault != PlantedFault.REFUSED_FORCE_IS_NOT_STORED;
            pod.forcedOnPurpose = false;
            exit(pod, exit);
        } else if (step instanceof BootstrapStep.Resume && pod.volume.identity == null) {
            take(pod, bootstrapAsEtcd(pod));
        } else if (step instanceof BootstrapStep.Resume resume) {
            pod.process.forces = resume.force();
            Placement placement = fault.placement(pod, pod.stored(), newId());
            pod.process.starting = placement;
            take(pod, placement.open(now));
        } else if (step instanceof Run
                && pod.volume.restored
                && pod.process.starting instanceof Placement
                && fault != PlantedFault.RESTORED_MEMBER_DOES_NOT_WAIT) {
            RestoreWait wait = new RestoreWait(pod.stored(), step, newId());
            pod.process.starting = wait;
            take(pod, wait.open());
        } else {
            note(pod, step);
            if (step instanceof BootstrapStep.Start start) {
                begin(pod, start.bootstrap());
            }
            seat(pod, step);
            run(pod);
        }
    }

    /** A model of {@link Bootstrap#of}, for an empty directory that the machine does not wait with. */
    private BootstrapStep bootstrapAsEtcd(SimulatedPod pod) {
        BootstrapFlags flags = pod.process.flags;
        Poll poll = Poll.of(MemberLists.urlsOf(flags.otherInitialMembers()), "");
        Optional<MemberReport> cluster = MemberReport.of(network.ask(pod, poll)).values().stream()
                .filter(peer -> !peer.members().isEmpty())
                .findFirst();
        Optional<Member> listed = cluster.flatMap(flags::memberAtOwnUrls);
        if (listed.filter(Bootstrap::hasRun).isPresent()) {
            return Exit.dataLost(StopMark.NONE, listed.get().id(), "");
        }
        if (pod.state == SimulatedPod.InitialState.NEW) {
            return new BootstrapStep.Start(new Bootstrap(
                    new Identity(flags.clusterId(), flags.self().id()), flags.initial(), flags.initial()));
        }
        return listed.isEmpty()
                ? new Exit(StopMark.NONE, "add this member first")
                : new BootstrapStep.Start(new Bootstrap(
                        new Identity(cluster.get().clusterId(), listed.get().id()),
                        List.of(),
                        cluster.get().members()));
    }

    private void seat(SimulatedPod pod, BootstrapStep step) {
        Volume volume = pod.volume;
        MemberReport stored = pod.stored();
        boolean removed = volume.mark == StopMark.REMOVED
                || (volume.log != null && volume.log.find(pod.id()).isEmpty());
        Seating seating = new Seating(pod.process.flags, pod.flagged(), stored, removed);
        Run run = step instanceof Run placed ? placed : new Run(stored.urlsOf(pod.id()), stored.urlsOf(pod.id()));
        pod.process.seat = pod.process.forces ? seating.forced(run) : seating.resumed(run);
        pod.process.displaced = pod.process.seat.place() instanceof Seat.Displaced;
        pod.process.history = new SimulatedHistory(this, pod);
        if (pod.process.forces) {
            force(pod);
        }
    }

    private void run(SimulatedPod pod) {
        require(!pod.volume.toldOfRemoval, pod, "runs after its removal");
        require(pod.volume.mark == StopMark.NONE, pod, "runs despite its mark");
        pod.volume.flagSeen = pod.forceFlag;
        pod.forcedOnPurpose = false;
        pod.lastExit = null;
        pod.process.poll = null;
        pod.process.runningSince = now;
        pod.process.startedEmpty = pod.volume.log == null;
        pod.process.handshake = network.handshakeOf(pod);
        pod.process.host = new SimulatedHost(this, pod);
        pod.volume.restored = false;
        pod.process.marks = fault.voterMarks(pod);
        List<Member> known = MemberLists.union(pod.process.seat.members(), pod.volume.soleFounder);
        RelatedClusters related = fault.relatedClusters(
                pod.process.flags,
                pod.volume.former,
                pod.volume.log != null && pod.volume.log.history().getRestoredRevision() != 0,
                RelatedClusters.founderToCall(pod.process.flags, pod.process.seat, known));
        pod.process.machine = new RunningMachine(
                pod.process.flags, pod.process.seat, stopRules, related, pod.process.host, () -> now);
    }

    private void begin(SimulatedPod pod, Bootstrap bootstrap) {
        outcomes.checkSettingAside(pod);
        boolean own =
                bootstrap.contacts().stream().allMatch(m -> m.peerUrls().get(0).contains(pod.namespace));
        require(own, pod, "joined a stranger");
        // With new, an initial member may start after the others have founded the cluster.
        boolean late = !pod.process.flags.automatic()
                && pods.stream()
                        .anyMatch(other -> other.runs()
                                && other.volume.log != null
                                && other.volume
                                        .log
                                        .find(bootstrap.identity().memberId())
                                        .filter(self -> !Bootstrap.hasRun(self))
                                        .isPresent());
        for (SimulatedPod other :
                bootstrap.founders().isEmpty() || !pod.checks || late ? List.<SimulatedPod>of() : pods) {
            if (other != pod && bootstrap.founders().stream().anyMatch(other::isAt)) {
                boolean agrees = other.waits()
                        ? other.process.flags.initial().equals(bootstrap.founders())
                        : other.runs()
                                && other.volume.log == null
                                && other.volume.bootstrap.founders().equals(bootstrap.founders());
                require(agrees, pod, "founded without agreement");
            }
            boolean calls = other.runs()
                    && other.volume.log != null
                    && other.process.runningSince < now
                    && network.cutOff == null;
            require(!calls || !other.lists(pod) || other.process.displaced, pod, "founded beside its running cluster");
        }
        if (pod.volume.log != null) {
            pod.setAside.add(pod.volume);
        }
        pod.volume = new Volume();
        pod.volume.identity = bootstrap.identity();
        pod.volume.bootstrap = bootstrap;
        pod.volume.served = bootstrap.founders().size() == 1;
    }

    private void force(SimulatedPod pod) {
        outcomes.checkForce(pod);
        Volume volume = pod.volume;
        volume.identity = pod.process.seat.identity();
        volume.former = pod.process.seat.former();
        Member seated = pod.process.seat.members().get(0);
        Member survivor = volume.log
                .find(pod.id())
                .filter(listed -> !(pod.process.seat.place() instanceof Seat.Forced))
                .map(listed -> seated.withPeerUrls(listed.peerUrls()))
                .orElse(seated);
        volume.log =
                volume.log.force(survivor, pod.process.history.keeper.forced().orElseThrow());
        volume.mark = StopMark.NONE;
        volume.toldOfRemoval = false;
        volume.served = true;
    }

    // Stopping

    void exit(SimulatedPod pod, Exit exit) {
        if (!exit.equals(pod.lastExit)) {
            note(pod, exit);
        }
        if (pod.volume.mark == StopMark.NONE) {
            pod.volume.mark = exit.mark();
            pod.volume.expendable = pod.runs() && (pod.process.provisionalAtDecision || pod.isProvisional(now));
        }
        pod.lastExit = exit;
        stop(pod);
    }

    void stop(SimulatedPod pod) {
        pod.process = null;
        for (SimulatedPod other : pods) {
            if (other.runs()) {
                other.process.links.values().remove(pod);
            }
        }
        for (SimulatedPod other : pods) {
            SimulatedPod leader = other.runs() ? other.process.leader : null;
            if (leader != null
                    && !(leader.runs()
                            && (leader.volume.log == null
                                    || SimulatedRaft.hasQuorum(leader, leader.volume.log.voters())))) {
                other.process.leader = null;
            }
        }
    }

    /** As {@code MemberRemovalMonitor} does. */
    private void checkOwnRemoval(SimulatedPod pod) {
        if (pod.runs() && pod.process.host.removed().contains(pod.id())) {
            exit(pod, stopRules.removed(false));
        }
    }

    // Decisions of a running member

    /** The check before a member serves. A round is longer than it listens. */
    void compare(SimulatedPod pod) {
        var unused = pod.process.machine.caughtUp();
        uninterrupted(pod.process.machine::compare);
        carryOut(pod);
    }

    private void carryOut(SimulatedPod pod) {
        while (pod.runs() && !pod.process.decisions.isEmpty()) {
            BootstrapStep step = pod.process.decisions.remove(0);
            if (step instanceof Exit exit) {
                exit(pod, exit);
            } else if (pod.process.leader != null && !pod.volume.log.alarmed()) {
                note(pod, step);
                raft.commit(pod.process.leader, pod.volume.log.alarm(true));
            }
        }
    }

    private interface Polling {
        void run() throws InterruptedException;
    }

    private static void uninterrupted(Polling polling) {
        try {
            polling.run();
        } catch (InterruptedException impossible) {
            throw new IllegalStateException(impossible);
        }
    }
}
