package io.metastore.server.process.history;

import io.metastore.api.EtcdError;
import io.metastore.server.process.history.Violation.Rule;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Counts failed calls by kind, and reports each kind that has no excuse.
 *
 * <p>An error before the deadline counts even on a slow machine, unless it overloads the member. A timeout counts
 * only if its time was sufficient. That time is measured in the {@linkplain TimedCall#REFERENCE reference writes} that
 * the member completed meanwhile, so it adapts to slow disks, slow links and elections. A member that hangs completes
 * none, so its stalls are bounded separately, by the clock and the state of the {@link Machine}.
 *
 * <p>Outside a fault and its recovery, no call may fail. During a kill, pause, isolation, planned stop or leadership
 * transfer, no call may fail on a member that keeps its quorum. Only these cases are excused:
 *
 * <ul>
 *   <li>A fault hit the call's member, or the member installed a Raft snapshot while the write was pending.
 *   <li>The call's timeout was too short.
 *   <li>No leader served within the request timeout, during a fault.
 *   <li>The machine was starved of CPU or disk time, which also raises the thresholds.
 *   <li>The leader changed in an etcd cluster, which makes no such promise.
 * </ul>
 */
public final class ErrorChecker {

    /** The server's request timeout with the default election timeout. */
    private static final long REQUEST_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(7);

    /** A call has had enough time once its member has completed this many later writes, one after the other. */
    private static final int SUFFICIENT_WRITES = 8;

    /** A starved machine may run one thread of a member long before another. */
    private static final int SUFFICIENT_WRITES_IF_STARVED = 20;

    /** A stream of many renewals needs the CPU time of many writes. */
    private static final int SUFFICIENT_WRITES_FOR_STARVED_STREAM = 60;

    /** Reference writes share one queue, so later ones overtake only a lost one. Few fit a timeout on a slow disk. */
    private static final int SUFFICIENT_WRITES_FOR_REFERENCE = 4;

    /** A member fails its writes when it begins to load a snapshot, but logs the snapshot afterwards. */
    private static final long SNAPSHOT_LOAD_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A member may refuse writes once an overload has lasted this long. */
    private static final long OVERLOAD_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final long SLOW_WRITE_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

    /** A member whose writes all take less than this is not starved, even if its machine is. */
    private static final long FAST_WRITE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    /** The longest stall of a healthy cluster on an idle machine. It exceeds one election timeout. */
    private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(3);

    /** Added for several rounds of an election while a fault hits another member, and for a snapshot. */
    private static final long RECOVERY_NANOS = TimeUnit.SECONDS.toNanos(6);

    private static final long STARVATION_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** An election takes several fsyncs and round trips. */
    private static final long SLOWED_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** Why a call failed. */
    enum Verdict {
        HIT_BY_FAULT,
        /** The cluster makes no promise about leader changes, and had one. */
        ELECTION,
        NO_LEADER_IN_TIME,
        SNAPSHOT_INSTALLED,
        /** Starvation closed the link between two healthy members, which loses forwarded writes. */
        LINK_STARVED,
        OVERLOADED,
        TIME_INSUFFICIENT,
        UNEXCUSED,
    }

    /**
     * A fault and its recovery.
     *
     * @param hit the members whose calls may fail
     */
    public record Outage(String fault, Set<Integer> hit, long beginNanos, long endNanos) {}

    /** The time at which a member finished loading a snapshot. */
    public record SnapshotLoad(int member, long nanos) {}

    /** The time at which a member closed its link to a silent peer. */
    public record LinkLoss(int member, int peer, long nanos) {}

    /** The load of the machine that runs the members. */
    @FunctionalInterface
    public interface Machine {
        boolean wasStarved(long fromNanos, long toNanos);

        /** The time within this period in which the whole machine or its disk stood still. */
        default long frozenNanos(long fromNanos, long toNanos) {
            return 0;
        }

        /** Whether the test slows the members' disks, links or CPU for the whole run. */
        default boolean isSlowed() {
            return false;
        }
    }

    /**
     * The circumstances of a run.
     *
     * @param promised whether the cluster promises that a leader change fails no call
     */
    public record Circumstances(
            boolean promised,
            List<Outage> outages,
            List<SnapshotLoad> snapshots,
            List<LinkLoss> linkLosses,
            Machine machine) {}

    /** The time from a reference write until its member completed that one or a later one, without the machine's freezes. */
    public record Stall(int member, long beginNanos, long nanos, long limitNanos) {
        double shareOfLimit() {
            return (double) nanos / limitNanos;
        }

        @Override
        public String toString() {
            return "member %d completed no write for %d ms from %s, and the limit is %d ms"
                    .formatted(
                            member,
                            TimeUnit.NANOSECONDS.toMillis(nanos),
                            instantOf(beginNanos),
                            TimeUnit.NANOSECONDS.toMillis(limitNanos));
        }
    }

    /**
     * @param counts the number of failed calls by verdict, method and error
     * @param worstStall the stall that came closest to its limit, or exceeded it most
     */
    public record Result(Map<String, Long> counts, Optional<Stall> worstStall, List<Violation> violations) {}

    private final Circumstances run;
    /** Each member's successful reference writes, in the order of their responses. */
    private final Map<Integer, List<TimedCall>> references;

    private ErrorChecker(List<TimedCall> calls, Circumstances run) {
        this.run = run;
        this.references = calls.stream()
                .filter(call -> call.error() == null && call.client().equals(TimedCall.REFERENCE))
                .sorted(Comparator.comparingLong(TimedCall::returnedNanos))
                .collect(Collectors.groupingBy(TimedCall::member));
    }

    public static Result check(List<TimedCall> calls, Circumstances run) {
        ErrorChecker checker = new ErrorChecker(calls, run);
        Map<String, Long> counts = new TreeMap<>();
        Map<String, List<TimedCall>> unexcused = new TreeMap<>();
        for (TimedCall call : calls) {
            if (call.error() == null) {
                continue;
            }
            Verdict verdict = checker.judge(call);
            String kind = call.method() + " " + call.error();
            counts.merge(verdict + " " + kind, 1L, Long::sum);
            if (verdict == Verdict.UNEXCUSED) {
                String during = checker.outagesOf(call).stream()
                        .map(outage -> " during " + outage.fault())
                        .findFirst()
                        .orElse("");
                unexcused
                        .computeIfAbsent(kind + during, any -> new ArrayList<>())
                        .add(call);
            }
        }
        List<Violation> violations = new ArrayList<>();
        unexcused.forEach((kind, failed) -> violations.add(checker.violation(kind, failed)));
        Optional<Stall> worst = checker.stalls(calls).stream().max(Comparator.comparingDouble(Stall::shareOfLimit));
        worst.filter(stall -> stall.shareOfLimit() > 1)
                .ifPresent(stall -> violations.add(new Violation(Rule.STALL_IS_BOUNDED, stall.toString())));
        return new Result(counts, worst, violations);
    }

    /** Returns a stall for each reference write. It ends early when a fault hits the member. */
    private List<Stall> stalls(List<TimedCall> calls) {
        List<TimedCall> latestFirst = calls.stream()
                .filter(call -> call.client().equals(TimedCall.REFERENCE))
                .sorted(Comparator.comparingLong(TimedCall::invokedNanos).reversed())
                .toList();
        Map<Integer, Long> nextServed = new HashMap<>();
        List<Stall> stalls = new ArrayList<>();
        for (TimedCall call : latestFirst) {
            // A member that never served again stalled at least until its last call returned.
            nextServed.putIfAbsent(call.member(), call.returnedNanos());
            if (call.error() == null) {
                nextServed.merge(call.member(), call.returnedNanos(), Math::min);
            }
            long begin = call.invokedNanos();
            long end = outagesIn(begin, nextServed.get(call.member())).stream()
                    .filter(outage -> outage.hit().contains(call.member()))
                    .mapToLong(Outage::beginNanos)
                    .min()
                    .orElse(nextServed.get(call.member()));
            if (end > begin) {
                long nanos = end - begin - run.machine().frozenNanos(begin, end);
                stalls.add(new Stall(call.member(), begin, nanos, stallLimit(call.member(), begin, end)));
            }
        }
        return stalls;
    }

    private long stallLimit(int member, long begin, long end) {
        boolean recovers = !outagesIn(begin, end).isEmpty() || spansSnapshot(member, begin, end);
        return STALL_NANOS
                + (recovers ? RECOVERY_NANOS : 0)
                + (run.machine().isSlowed() ? SLOWED_NANOS : 0)
                + (run.machine().wasStarved(begin, end) ? STARVATION_NANOS : 0);
    }

    private Verdict judge(TimedCall call) {
        List<Outage> outages = outagesOf(call);
        if (isHit(call.member(), outages)) {
            return Verdict.HIT_BY_FAULT;
        }
        if (!run.promised() && spansTerms(call)) {
            return Verdict.ELECTION;
        }
        if (call.isWrite() && spansSnapshot(call.member(), call.invokedNanos(), call.returnedNanos())) {
            return Verdict.SNAPSHOT_INSTALLED;
        }
        boolean starved = run.machine().wasStarved(call.invokedNanos(), call.returnedNanos());
        boolean mayBeLeaderless = starved || !outages.isEmpty();
        if (starved && isRefusedUnderOverload(call)) {
            return Verdict.OVERLOADED;
        }
        if (!call.deadlinePassed() && call.nanos() < REQUEST_TIMEOUT_NANOS) {
            return mayBeLeaderless && !servesAgainInTime(call) ? Verdict.NO_LEADER_IN_TIME : Verdict.UNEXCUSED;
        }
        if (starved && call.isWrite() && spansLossOfHealthyLink(call, outages)) {
            return Verdict.LINK_STARVED;
        }
        if (call.nanos() >= REQUEST_TIMEOUT_NANOS && !mayBeLeaderless) {
            return Verdict.UNEXCUSED;
        }
        // A physical compaction waits for background work, which writes do not measure.
        boolean measurable = !call.method().equals("Compact");
        return measurable && writesDuring(call) >= sufficientWrites(call, starved && !wereWritesFast(call))
                ? Verdict.UNEXCUSED
                : Verdict.TIME_INSUFFICIENT;
    }

    private boolean wereWritesFast(TimedCall call) {
        return referencesAt(call).stream()
                .filter(reference -> reference.returnedNanos() >= call.invokedNanos()
                        && reference.invokedNanos() <= call.returnedNanos())
                .allMatch(reference -> reference.nanos() < FAST_WRITE_NANOS);
    }

    private static int sufficientWrites(TimedCall call, boolean starved) {
        if (call.client().equals(TimedCall.REFERENCE)) {
            return SUFFICIENT_WRITES_FOR_REFERENCE;
        }
        if (!starved) {
            return SUFFICIENT_WRITES;
        }
        return call.method().equals("LeaseKeepAlive")
                ? SUFFICIENT_WRITES_FOR_STARVED_STREAM
                : SUFFICIENT_WRITES_IF_STARVED;
    }

    private List<Outage> outagesOf(TimedCall call) {
        return outagesIn(call.invokedNanos(), call.returnedNanos());
    }

    private List<Outage> outagesIn(long from, long to) {
        return run.outages().stream()
                .filter(outage -> outage.beginNanos() <= to && from <= outage.endNanos())
                .toList();
    }

    private static boolean isHit(int member, List<Outage> outages) {
        return outages.stream().anyMatch(outage -> outage.hit().contains(member));
    }

    private boolean spansTerms(TimedCall call) {
        Optional<Long> before = referencesAt(call).stream()
                .filter(reference -> reference.returnedNanos() <= call.invokedNanos())
                .map(TimedCall::term)
                .max(Long::compare);
        Optional<Long> after = referencesAt(call).stream()
                .filter(reference -> reference.invokedNanos() >= call.returnedNanos())
                .map(TimedCall::term)
                .findFirst();
        return !before.equals(after);
    }

    private boolean spansSnapshot(int member, long from, long to) {
        return run.snapshots().stream()
                .anyMatch(load ->
                        load.member() == member && load.nanos() >= from && load.nanos() <= to + SNAPSHOT_LOAD_NANOS);
    }

    private boolean spansLossOfHealthyLink(TimedCall call, List<Outage> outages) {
        return run.linkLosses().stream()
                .anyMatch(loss -> loss.member() == call.member()
                        && !isHit(loss.peer(), outages)
                        && loss.nanos() >= call.invokedNanos()
                        && loss.nanos() <= call.returnedNanos());
    }

    /** Whether the member served only slowly in the seconds before it refused the call. A pause is not overload. */
    private boolean isRefusedUnderOverload(TimedCall call) {
        List<TimedCall> recent = referencesAt(call).stream()
                .filter(reference -> reference.returnedNanos() >= call.returnedNanos() - OVERLOAD_NANOS
                        && reference.returnedNanos() <= call.returnedNanos())
                .toList();
        return String.valueOf(call.error()).contains(EtcdError.TOO_MANY_REQUESTS.text())
                && !recent.isEmpty()
                && recent.stream().allMatch(reference -> reference.nanos() >= SLOW_WRITE_NANOS);
    }

    /** Whether the member completed a write after the call failed, but within the call's request timeout. */
    private boolean servesAgainInTime(TimedCall call) {
        return referencesAt(call).stream()
                .anyMatch(reference -> reference.returnedNanos() >= call.returnedNanos()
                        && reference.returnedNanos() <= call.invokedNanos() + REQUEST_TIMEOUT_NANOS);
    }

    /** Returns the length of the longest series of reference writes that do not overlap and lie within the call. */
    private int writesDuring(TimedCall call) {
        int writes = 0;
        long after = call.invokedNanos();
        for (TimedCall reference : referencesAt(call)) {
            if (reference.invokedNanos() >= after && reference.returnedNanos() <= call.returnedNanos()) {
                writes++;
                after = reference.returnedNanos();
            }
        }
        return writes;
    }

    private List<TimedCall> referencesAt(TimedCall call) {
        return references.getOrDefault(call.member(), List.of());
    }

    private static Instant instantOf(long nanos) {
        return Instant.now().minusNanos(System.nanoTime() - nanos);
    }

    private Violation violation(String kind, List<TimedCall> failed) {
        TimedCall first = failed.get(0);
        return new Violation(
                outagesOf(first).isEmpty() ? Rule.NO_ERROR_OUTSIDE_FAULTS : Rule.NO_ERROR_WITH_A_QUORUM,
                "%d times %s; first at %s for the %s client of member %d, after %d ms, in which the member completed %d writes"
                        .formatted(
                                failed.size(),
                                kind,
                                instantOf(first.returnedNanos()),
                                first.client(),
                                first.member(),
                                TimeUnit.NANOSECONDS.toMillis(first.nanos()),
                                writesDuring(first)));
    }
}
