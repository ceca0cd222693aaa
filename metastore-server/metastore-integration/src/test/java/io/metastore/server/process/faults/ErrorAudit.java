package io.metastore.server.process.faults;

import io.metastore.server.process.Eventually;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.history.ErrorChecker;
import io.metastore.server.process.history.ErrorChecker.LinkLoss;
import io.metastore.server.process.history.ErrorChecker.Outage;
import io.metastore.server.process.history.ErrorChecker.SnapshotLoad;
import io.metastore.server.process.history.Violation;
import io.metastore.server.process.history.Violation.Rule;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Divides a round into outages and healthy periods, runs the {@link SessionClients}, and lets {@link ErrorChecker} judge
 * the failed calls. The cluster's start counts as the first outage. Confined to the thread that injects faults.
 */
final class ErrorAudit implements AutoCloseable {

    private static final long OPEN = Long.MAX_VALUE;
    private static final Pattern HIGHEST_LEVEL = Pattern.compile("\"feature-level\":(\\d+),\"supported\":\\1\\b");
    private static final Pattern SNAPSHOT_LOADED = Pattern.compile("\"ts\":\"([^\"]+)\".*\"snapshot loaded\"");
    private static final Pattern PEER_SILENT =
            Pattern.compile("\"ts\":\"([^\"]+)\".*\"peer became inactive\".*\"name\":\"m(\\d+)\".*stopped responding");

    private final ErrorPolicy policy;
    private final List<ProcessMember> members;
    private final ClusterLoad load;
    private final Set<Integer> all;
    private final List<SessionClients> sessions;
    private final MachineStalls stalls;
    private final List<Outage> outages = new ArrayList<>();
    private final List<Violation> violations = new ArrayList<>();

    ErrorAudit(ErrorPolicy policy, List<ProcessMember> members, ClusterLoad load, Path directory) {
        this.policy = policy;
        this.members = members;
        this.load = load;
        this.all = IntStream.range(0, members.size()).boxed().collect(Collectors.toSet());
        this.sessions = IntStream.range(0, policy == ErrorPolicy.ANY ? 0 : members.size())
                .mapToObj(member -> new SessionClients(member, members.get(member), load))
                .toList();
        this.stalls = new MachineStalls(
                directory.resolve("stalls"),
                members.stream().anyMatch(member -> member.condition().isSlow()));
        outages.add(new Outage("the start", all, Long.MIN_VALUE, OPEN));
    }

    void start() {
        if (!sessions.isEmpty()) {
            SessionClients.grantLeases(load.channel(0));
            sessions.forEach(SessionClients::start);
        }
        if (policy == ErrorPolicy.WITHOUT_QUORUM) {
            // The promise depends on the feature level, which a new cluster raises only after it begins to serve.
            members.forEach(member -> Eventually.await(
                    FaultContext.WORK_TIMEOUT,
                    () -> "the highest feature level:\n" + member.logTail(),
                    () -> HIGHEST_LEVEL.matcher(member.log()).find()));
        }
    }

    /** Begins an outage, in which calls to the given members may fail. */
    void begin(FaultStep step, Set<Integer> hit) {
        // If any call may fail, the clients would only take CPU from the members that restart.
        sessions.forEach(clients -> clients.setIdle(hit.equals(all)));
        outages.add(new Outage(
                step.kind().name(), policy == ErrorPolicy.WITHOUT_QUORUM ? hit : all, System.nanoTime(), OPEN));
    }

    /** Makes the session clients send their calls now. */
    void wakeClients() {
        sessions.forEach(SessionClients::wake);
    }

    /**
     * Ends the outage once every member serves on both of its connections and has run each kind of call, which is slow
     * in a new JVM. Then keeps the cluster healthy until every client has made further calls.
     */
    void recover() {
        sessions.forEach(clients -> clients.setIdle(false));
        if (sessions.isEmpty() || !awaitWrites() || !awaitPass()) {
            return;
        }
        long now = System.nanoTime();
        outages.replaceAll(outage -> outage.endNanos() == OPEN
                ? new Outage(outage.fault(), outage.hit(), outage.beginNanos(), now)
                : outage);
        load.pace().burst();
        if (awaitPass() && awaitWrites()) {
            checkFailedWaiters();
        }
    }

    private void checkFailedWaiters() {
        for (SessionClients clients : sessions) {
            List<String> keys = clients.keysOfFailedWaiters();
            if (!keys.isEmpty()) {
                violations.add(new Violation(
                        Rule.FAILED_WAITER_LEAVES_NO_KEY,
                        "after %s, failed Lock calls have left %s"
                                .formatted(outages.getLast().fault(), keys)));
            }
        }
    }

    private boolean awaitWrites() {
        long began = System.nanoTime();
        BooleanSupplier allServe = load.allServeFromNow();
        return await(
                "a write on each connection",
                () -> allServe.getAsBoolean() && sessions.stream().allMatch(clients -> clients.servedSince(began)));
    }

    private boolean awaitPass() {
        long began = System.nanoTime();
        wakeClients();
        return await(
                "locks and renewals", () -> sessions.stream().allMatch(clients -> clients.finishedPassSince(began)));
    }

    /** Returns false on timeout, or if a member has exited, which the round reports. */
    private boolean await(String calls, BooleanSupplier completed) {
        if (!Eventually.holds(FaultContext.WORK_TIMEOUT, () -> completed.getAsBoolean() || !allAlive())) {
            violations.add(new Violation(
                    Rule.SERVES_AFTER_HEALING,
                    "after %s, the members did not complete %s within %s"
                            .formatted(outages.get(outages.size() - 1).fault(), calls, FaultContext.WORK_TIMEOUT)));
            return false;
        }
        return allAlive();
    }

    private boolean allAlive() {
        return members.stream().allMatch(ProcessMember::isAlive);
    }

    /** Stops the session clients and reports the errors. Call it after the other clients have stopped. */
    void finish(FaultReport report) {
        if (sessions.isEmpty()) {
            return;
        }
        // A failed call is judged by the reference writes after it.
        if (violations.isEmpty() && allAlive()) {
            long now = System.nanoTime();
            await("a write", () -> sessions.stream().allMatch(clients -> clients.servedSince(now)));
        }
        sessions.forEach(SessionClients::stop);
        Eventually.await(
                FaultContext.WORK_TIMEOUT,
                () -> "the session clients exit",
                () -> sessions.stream().allMatch(SessionClients::hasExited));
        if (violations.isEmpty() && allAlive()) {
            checkFailedWaiters();
        }
        for (SessionClients clients : sessions) {
            if (!clients.lostLeases().isEmpty()) {
                violations.add(new Violation(
                        Rule.LEASE_DOES_NOT_END_EARLY, "a renewal did not find the leases " + clients.lostLeases()));
            }
        }
        ErrorChecker.Result result = ErrorChecker.check(load.recorder().calls(), circumstances());
        result.worstStall().ifPresent(stall -> System.out.println("worst stall: " + stall));
        report.addErrors(result.counts());
        report.addChecks("calls checked for errors", load.recorder().calls().size());
        report.addViolations(violations);
        report.addViolations(result.violations());
    }

    private ErrorChecker.Circumstances circumstances() {
        List<SnapshotLoad> snapshots = new ArrayList<>();
        List<LinkLoss> linkLosses = new ArrayList<>();
        for (int member : all) {
            String log = members.get(member).log();
            for (Matcher line = SNAPSHOT_LOADED.matcher(log); line.find(); ) {
                snapshots.add(new SnapshotLoad(member, nanoTimeOf(line.group(1))));
            }
            for (Matcher line = PEER_SILENT.matcher(log); line.find(); ) {
                linkLosses.add(new LinkLoss(member, Integer.parseInt(line.group(2)) - 1, nanoTimeOf(line.group(1))));
            }
        }
        return new ErrorChecker.Circumstances(
                policy == ErrorPolicy.WITHOUT_QUORUM, outages, snapshots, linkLosses, stalls);
    }

    private static long nanoTimeOf(String timestamp) {
        Instant logged = OffsetDateTime.parse(timestamp).toInstant();
        return System.nanoTime() - Duration.between(logged, Instant.now()).toNanos();
    }

    @Override
    public void close() {
        sessions.forEach(SessionClients::stop);
        stalls.close();
    }
}
