package io.metastore.server.process.faults;

import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.history.Violation;
import io.metastore.server.process.history.Violation.Rule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The cluster and clients that faults act on. Checks that the expected members serve during and after a fault. */
final class Scene {

    static final Duration EFFECT_BOUND = Duration.ofSeconds(20);
    /** The timeout for events that need many writes, such as a snapshot, on a busy machine. */
    static final Duration WORK_BOUND = Duration.ofSeconds(60);

    private static final Duration SERVING_BOUND = Duration.ofSeconds(30);
    /** The maximum election timeout with the default settings. */
    private static final Duration ELECTION = Duration.ofSeconds(2);

    private final ProcessCluster cluster;
    private final ClusterLoad load;
    private final List<Violation> violations = new ArrayList<>();

    Scene(ProcessCluster cluster, ClusterLoad load) {
        this.cluster = cluster;
        this.load = load;
    }

    ClusterLoad load() {
        return load;
    }

    ProcessMember member(int number) {
        return cluster.member(number);
    }

    List<ProcessMember> learners() {
        return cluster.learners();
    }

    long appliedIndex(int member) {
        return MaintenanceGrpc.newBlockingStub(load.channel(member))
                .withDeadlineAfter(EFFECT_BOUND.toSeconds(), TimeUnit.SECONDS)
                .status(StatusRequest.getDefaultInstance())
                .getRaftAppliedIndex();
    }

    /** The voters. */
    Set<Integer> everyone() {
        Set<Integer> all = new TreeSet<>();
        for (int i = 0; i < cluster.members().size(); i++) {
            all.add(i);
        }
        return all;
    }

    Set<Integer> othersThan(Collection<Integer> members) {
        Set<Integer> others = everyone();
        others.removeAll(members);
        return others;
    }

    void violated(Rule rule, String detail) {
        violations.add(new Violation(rule, detail));
    }

    List<Violation> violations() {
        return violations;
    }

    /** Sends SIGKILL to the members. */
    void kill(Collection<Integer> doomed) {
        doomed.forEach(member -> member(member).kill());
    }

    /** Starts members that are down, and waits until all members serve. */
    void restart(FaultStep step, Collection<Integer> members) {
        members.forEach(member -> member(member).launch());
        members.forEach(member -> member(member).awaitReady());
        awaitAllServe(step);
    }

    String awaitOtherLeader(FaultStep step, int leader) {
        awaitLeaderAmong(step, othersThan(Set.of(leader)));
        return "another leader";
    }

    /** Returns the first of these members to report itself as leader. */
    int awaitLeaderAmong(FaultStep step, Set<Integer> members) {
        return awaitLeaderAmong(step, members, EFFECT_BOUND);
    }

    int awaitLeaderAmong(FaultStep step, Set<Integer> members, Duration bound) {
        int[] found = new int[1];
        Eventually.await(bound, () -> step + ": a leader among " + members, () -> {
            found[0] = load.leadership().among(members).orElse(-1);
            return found[0] >= 0;
        });
        return found[0];
    }

    /** Waits for the fault's duration, and until the unaffected members have acknowledged writes. */
    void last(FaultStep step, Collection<Integer> victims) {
        long end = System.nanoTime() + step.lasting().toNanos();
        if (step.kind().leavesMajority()) {
            awaitWrites(step, othersThan(victims), Rule.MAJORITY_SERVES, () -> {});
        }
        Eventually.holds(step.lasting(), () -> System.nanoTime() - end > 0);
    }

    /** Like {@link #last}, but any majority may serve. Returns the members that acknowledge writes at the end. */
    List<Integer> lastWithAnyMajority(FaultStep step) {
        // Before this time, an acknowledged write may predate the fault, and elections may not have started yet.
        LockSupport.parkNanos(step.lasting().plus(ELECTION).toNanos());
        Map<Integer, Long> before = acknowledgedWrites(everyone());
        Supplier<List<Integer>> serving = () -> everyone().stream()
                .filter(member -> load.acknowledgedWrites(member) > before.get(member))
                .toList();
        if (!Eventually.holds(SERVING_BOUND, () -> serving.get().size() > before.size() / 2)) {
            violated(
                    Rule.MAJORITY_SERVES,
                    "%s: within %s writes were acknowledged at %s only".formatted(step, SERVING_BOUND, serving.get()));
        }
        return serving.get();
    }

    void awaitAllServe(FaultStep step) {
        awaitAllServe(step, () -> {});
    }

    /** Waits until all members serve, running the action repeatedly meanwhile. */
    void awaitAllServe(FaultStep step, Runnable meanwhile) {
        awaitWrites(step, everyone(), Rule.SERVES_AFTER_HEALING, meanwhile);
    }

    /** True once each member has acknowledged a write after this call. */
    BooleanSupplier allServeFromNow() {
        Map<Integer, Long> before = acknowledgedWrites(everyone());
        return () -> before.keySet().stream().allMatch(member -> load.acknowledgedWrites(member) > before.get(member));
    }

    private void awaitWrites(FaultStep step, Set<Integer> members, Rule rule, Runnable meanwhile) {
        Map<Integer, Long> before = acknowledgedWrites(members);
        Patience patience = new Patience(SERVING_BOUND);
        for (int member : members) {
            patience.holds(() -> {
                boolean hadEnded = !member(member).isAlive();
                meanwhile.run(); // may restart the member
                return load.acknowledgedWrites(member) > before.get(member)
                        || (hadEnded && !member(member).isAlive());
            });
            if (load.acknowledgedWrites(member) <= before.get(member)) {
                violated(
                        rule,
                        "%s: no write at member %d was acknowledged within %s".formatted(step, member, SERVING_BOUND));
            }
        }
    }

    private Map<Integer, Long> acknowledgedWrites(Set<Integer> members) {
        return members.stream().collect(Collectors.toMap(member -> member, load::acknowledgedWrites));
    }

    static void require(boolean effective, FaultStep step, String what) {
        if (!effective) {
            throw new AssertionError("%s had no effect: %s".formatted(step, what));
        }
    }
}
