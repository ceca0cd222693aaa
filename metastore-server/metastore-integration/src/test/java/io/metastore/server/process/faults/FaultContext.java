package io.metastore.server.process.faults;

import io.metastore.server.process.Eventually;
import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.TestClient;
import io.metastore.server.process.history.Violation;
import io.metastore.server.process.history.Violation.Rule;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The cluster and clients that faults act on. Checks that the expected members serve during and after a fault. */
final class FaultContext {

    static final Duration EFFECT_TIMEOUT = Duration.ofSeconds(20);
    /** The timeout for events that need many writes, such as a snapshot, on a busy machine. */
    static final Duration WORK_TIMEOUT = Duration.ofSeconds(60);

    private static final Duration SERVING_TIMEOUT = Duration.ofSeconds(30);
    /** The maximum election timeout with the default settings. */
    private static final Duration MAX_ELECTION_TIMEOUT = Duration.ofSeconds(2);

    private final ProcessCluster cluster;
    private final ClusterLoad load;
    private final ErrorAudit errors;
    private final List<Violation> violations = new ArrayList<>();

    FaultContext(ProcessCluster cluster, ClusterLoad load, ErrorAudit errors) {
        this.cluster = cluster;
        this.load = load;
        this.errors = errors;
    }

    ErrorAudit errors() {
        return errors;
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
        return TestClient.of(load.channel(member))
                .within(EFFECT_TIMEOUT)
                .status()
                .getRaftAppliedIndex();
    }

    /** The voters. */
    Set<Integer> voters() {
        Set<Integer> all = new TreeSet<>();
        for (int i = 0; i < cluster.members().size(); i++) {
            all.add(i);
        }
        return all;
    }

    Set<Integer> votersExcept(Collection<Integer> members) {
        Set<Integer> others = voters();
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
    void kill(Collection<Integer> victims) {
        victims.forEach(member -> member(member).kill());
    }

    /** Starts members that are down, and waits until all members serve. */
    void restart(FaultStep step, Collection<Integer> members) {
        members.forEach(member -> member(member).launch());
        members.forEach(member -> member(member).awaitReady());
        awaitAllServe(step);
    }

    String awaitOtherLeader(FaultStep step, int leader) {
        awaitLeaderAmong(step, votersExcept(Set.of(leader)));
        return "another leader";
    }

    /** Returns the first of these members to report itself as leader. */
    int awaitLeaderAmong(FaultStep step, Set<Integer> members) {
        return awaitLeaderAmong(step, members, EFFECT_TIMEOUT);
    }

    int awaitLeaderAmong(FaultStep step, Set<Integer> members, Duration timeout) {
        int[] found = new int[1];
        Eventually.await(timeout, () -> step + ": a leader among " + members, () -> {
            found[0] = load.leadership().among(members).orElse(-1);
            return found[0] >= 0;
        });
        return found[0];
    }

    /** Waits for the fault's duration, and until the unaffected members have acknowledged writes. */
    void sustain(FaultStep step, Collection<Integer> victims) {
        long end = System.nanoTime() + step.duration().toNanos();
        if (step.kind().leavesMajority()) {
            awaitWrites(step, votersExcept(victims), Rule.MAJORITY_SERVES, () -> {});
        }
        Eventually.holds(step.duration(), () -> System.nanoTime() - end > 0);
    }

    /** Like {@link #sustain}, but any majority may serve. Returns the members that acknowledge writes at the end. */
    List<Integer> sustainWithAnyMajority(FaultStep step) {
        // Before this time, an acknowledged write may predate the fault, and elections may not have started yet.
        LockSupport.parkNanos(step.duration().plus(MAX_ELECTION_TIMEOUT).toNanos());
        Map<Integer, Long> before = acknowledgedWrites(voters());
        Supplier<List<Integer>> serving = () -> voters().stream()
                .filter(member -> load.acknowledgedWrites(member) > before.get(member))
                .toList();
        if (!Eventually.holds(SERVING_TIMEOUT, () -> serving.get().size() > before.size() / 2)) {
            violated(
                    Rule.MAJORITY_SERVES,
                    "%s: within %s writes were acknowledged at %s only"
                            .formatted(step, SERVING_TIMEOUT, serving.get()));
        }
        return serving.get();
    }

    void awaitMajorityServes(FaultStep step, Set<Integer> majority) {
        awaitWrites(step, majority, Rule.MAJORITY_SERVES, () -> {});
    }

    void awaitAllServe(FaultStep step) {
        awaitAllServe(step, () -> {});
    }

    /** Waits until all members serve, running the action repeatedly meanwhile. */
    void awaitAllServe(FaultStep step, Runnable action) {
        awaitWrites(step, voters(), Rule.SERVES_AFTER_HEALING, action);
    }

    private void awaitWrites(FaultStep step, Set<Integer> members, Rule rule, Runnable action) {
        Map<Integer, Long> before = acknowledgedWrites(members);
        SharedTimeout sharedTimeout = new SharedTimeout(SERVING_TIMEOUT);
        for (int member : members) {
            sharedTimeout.holds(() -> {
                boolean hadExited = !member(member).isAlive();
                action.run(); // may restart the member
                return load.acknowledgedWrites(member) > before.get(member)
                        || (hadExited && !member(member).isAlive());
            });
            if (load.acknowledgedWrites(member) <= before.get(member)) {
                violated(
                        rule,
                        "%s: no write at member %d was acknowledged within %s"
                                .formatted(step, member, SERVING_TIMEOUT));
            }
        }
    }

    private Map<Integer, Long> acknowledgedWrites(Set<Integer> members) {
        return members.stream().collect(Collectors.toMap(member -> member, load::acknowledgedWrites));
    }

    static void require(boolean effective, FaultStep step, String reason) {
        if (!effective) {
            throw new AssertionError("%s had no effect: %s".formatted(step, reason));
        }
    }
}
