package io.metastore.server.process.faults;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.metastore.api.rpc.Event;
import io.metastore.server.process.ProcessCluster;
import io.metastore.server.process.ProcessMember;
import io.metastore.server.process.Program;
import io.metastore.server.process.StateComparison;
import io.metastore.server.process.Workload;
import io.metastore.server.process.history.Call;
import io.metastore.server.process.history.EventLog;
import io.metastore.server.process.history.LeaseChecker;
import io.metastore.server.process.history.LeaseUse;
import io.metastore.server.process.history.RegisterHistories;
import io.metastore.server.process.history.RevisionChecker;
import io.metastore.server.process.history.Violation;
import io.metastore.server.process.history.Violation.Rule;
import io.metastore.server.process.history.WatchChecker;
import io.metastore.server.process.history.WatchRecord;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Runs a fault schedule on a new cluster under load, lets the cluster settle and checks the recorded history. */
final class FaultRound {

    /** The default cluster size: three or five. */
    static final int MEMBERS = Integer.getInteger("faults.members", 3);

    /**
     * Learners in addition to the members. They have no clients, and reach both sides of a partition between groups of voters,
     * where they must not count towards a quorum.
     */
    static final int LEARNERS = Integer.getInteger("faults.learners", 0);

    /** The minimum number of acknowledged writes before the first fault, and again after the last. */
    private static final long MIN_WRITES = 100;

    /** The timeout of the linearizability search for one register. */
    private static final Duration SEARCH_TIMEOUT = Duration.ofSeconds(10);

    private static final Duration DUMP_TIME = Duration.ofSeconds(2);

    private final Program program;
    private final Path directory;
    private final Plan plan;
    private final Pace pace;
    private final FaultReport report;
    private ErrorPolicy errorPolicy;
    private boolean mixedPriorities;

    /** The running members: all of them, unless one exited unexpectedly. */
    private final List<Integer> serving;

    /**
     * The parameters of a round.
     *
     * @param seed the seed of the client workload
     * @param leases whether some clients use leases, whose expiry the round then awaits
     * @param eased whether clients slow down between faults; see {@link Pace}
     * @param recoveryTimeout the time allowed after the last fault for members to converge and leases to expire
     */
    record Plan(
            int members, long seed, List<FaultStep> schedule, boolean leases, boolean eased, Duration recoveryTimeout) {

        Plan {
            schedule = List.copyOf(schedule);
        }
    }

    FaultRound(Program program, Path directory, Plan plan, FaultReport report) {
        this.program = program;
        this.directory = directory;
        this.plan = plan;
        this.pace = new Pace(plan.eased());
        this.report = report;
        this.errorPolicy = program.isMetaStore() ? ErrorPolicy.WITHOUT_QUORUM : ErrorPolicy.DURING_FAULTS;
        this.serving =
                new ArrayList<>(IntStream.range(0, plan.members()).boxed().toList());
    }

    /** Overrides the default, which is the strictest policy that the program promises. */
    FaultRound allowingErrors(ErrorPolicy policy) {
        errorPolicy = policy;
        return this;
    }

    /**
     * Gives each voter another leader priority, rotated by the seed. Priorities move leadership after the elections that
     * a fault causes. Before each fault the leader is held, so that the fault hits the role that it names.
     */
    FaultRound withMixedPriorities(boolean mixed) {
        mixedPriorities = mixed;
        return this;
    }

    /** Records the injected faults and any violations in the report. */
    void run() {
        run(member -> {});
    }

    /** Like {@link #run()}, and passes each voter to {@code prepare} before it starts. */
    void run(Consumer<ProcessMember> prepare) {
        run(prepare, cluster -> {});
    }

    /** Like {@link #run(Consumer)}, and passes the running cluster to {@code beforeLoad}. */
    void run(Consumer<ProcessMember> prepare, Consumer<ProcessCluster> beforeLoad) {
        report.addRound(plan.members());
        try (PeerNetwork network = new PeerNetwork();
                MemberMachines machines = MemberMachines.create(directory, plan.members(), plan.schedule());
                ProcessCluster cluster = ProcessCluster.of(
                        program,
                        directory,
                        plan.members(),
                        prepare.andThen(member -> member.advertising(network.proxyOf(member))))) {
            machines.configure(cluster);
            assignPriorities(cluster);
            beforeLoad.accept(cluster.start());
            startLearners(cluster, network);
            try (ClusterLoad load = new ClusterLoad(cluster, plan.seed(), plan.leases(), pace);
                    ErrorAudit errors = new ErrorAudit(errorPolicy, cluster.members(), load, directory)) {
                load.start();
                errors.start();
                load.awaitWrites(MIN_WRITES, plan.recoveryTimeout());
                errors.recover();
                Nemesis nemesis =
                        new Nemesis(new FaultContext(cluster, load, errors), network, machines, program, directory);
                try {
                    if (runSchedule(nemesis, cluster)) {
                        holdLeader(nemesis); // a transfer would extend the leases whose expiry the checks await
                        load.awaitWrites(MIN_WRITES, plan.recoveryTimeout());
                    }
                } catch (AssertionError fatal) {
                    dumpThreads(cluster);
                    throw fatal;
                } finally {
                    report.addViolations(nemesis.violations());
                    report.addKilled(nemesis.killed());
                }
                load.stop();
                errors.finish(report);
                checkLearners(cluster, check(load));
            }
        }
    }

    private void assignPriorities(ProcessCluster cluster) {
        for (int i = 0; mixedPriorities && i < plan.members(); i++) {
            ProcessMember member = cluster.member(i);
            int priority = Math.floorMod(plan.seed() + i, plan.members()) - 1;
            member.runBy(member.program().withFlags("--leader-priority=" + priority));
        }
    }

    private void holdLeader(Nemesis nemesis) {
        if (mixedPriorities) {
            nemesis.holdLeader();
        }
    }

    /** Only a thread dump shows where a member hangs. */
    private static void dumpThreads(ProcessCluster cluster) {
        cluster.members().stream().filter(ProcessMember::isAlive).forEach(ProcessMember::dumpThreads);
        LockSupport.parkNanos(DUMP_TIME.toNanos());
    }

    /** Stops and returns false if a member exits unexpectedly or fails to restart. */
    private boolean runSchedule(Nemesis nemesis, ProcessCluster cluster) {
        for (FaultStep step : plan.schedule()) {
            try {
                long began = System.nanoTime();
                holdLeader(nemesis);
                pace.burst();
                String effect = nemesis.run(step);
                report.addInjection(step.kind(), effect);
                step.failpoint().ifPresent(report::addHit);
                System.out.printf(
                        "seed %d, %s, %d s: %s%n",
                        plan.seed(),
                        step,
                        Duration.ofNanos(System.nanoTime() - began).toSeconds(),
                        effect);
            } catch (AssertionError failure) {
                String description = step + ": " + failure.getMessage();
                if (findServing(cluster, description)) {
                    throw failure;
                }
                System.out.printf("seed %d, %s%n", plan.seed(), description);
                return false;
            }
            if (!findServing(cluster, step.toString())) {
                return false;
            }
        }
        return true;
    }

    /** Records which members are running. Returns true if all are. */
    private boolean findServing(ProcessCluster cluster, String after) {
        serving.clear();
        for (int i = 0; i < plan.members(); i++) {
            ProcessMember member = cluster.member(i);
            if (member.isAlive()) {
                serving.add(i);
            } else {
                report.addViolations(List.of(new Violation(
                        Rule.MEMBER_STAYS_UP,
                        "%s: member %d exited with code %d, see %s"
                                .formatted(after, i, member.exitCode(), member.dataDir()))));
            }
        }
        return serving.size() == plan.members();
    }

    /** Returns the history of all changes. */
    EventLog check(ClusterLoad load) {
        return check(load, plan.members() + LEARNERS);
    }

    EventLog check(ClusterLoad load, int clusterSize) {
        return check(
                load, clusterSize, plan.schedule().stream().anyMatch(step -> step.kind() == FaultKind.OLDER_DIRECTORY));
    }

    /** @param recovered whether a restore or an older copy has made the cluster skip revisions */
    EventLog check(ClusterLoad load, int clusterSize, boolean recovered) {
        SharedTimeout recoveryTimeout = new SharedTimeout(plan.recoveryTimeout());
        Convergence convergence =
                new Convergence(serving.stream().map(load::channel).toList(), clusterSize, recoveryTimeout);
        convergence.awaitLeaseExpiry();
        long revision = convergence.awaitHashes();
        convergence.awaitMemberLists();
        report.addViolations(convergence.violations());
        report.addChecks("member lists compared", serving.size());
        for (int member : serving) {
            for (ResumingWatch watch : load.watches(member)) {
                if (!recoveryTimeout.await(time -> watch.reaches(revision, time))) {
                    report.addViolations(List.of(new Violation(
                            Rule.WATCH_IS_COMPLETE,
                            "the watch reached only revision %d of %d".formatted(watch.lastRevision(), revision))));
                }
            }
        }
        List<WatchRecord> records = new ArrayList<>();
        for (int member = 0; member < plan.members(); member++) {
            for (ResumingWatch watch : load.watches(member)) {
                records.addAll(watch.records(serving.contains(member) ? revision : 0));
            }
        }
        EventLog log = merge(records);
        load.shortWatches().stream().map(watch -> watch.record(0)).forEach(records::add);
        report.addWatches(records);
        for (WatchRecord record : records) {
            report.addViolations(WatchChecker.check(record, log));
        }
        report.addChecks("watches checked", records.size());

        Map<String, List<Call>> callsByWorkload = load.calls();
        callsByWorkload.forEach(report::addCalls);
        List<Call> calls =
                callsByWorkload.values().stream().flatMap(List::stream).toList();
        List<LeaseUse> leases = load.leases();
        Set<Long> expiring = leases.stream().map(LeaseUse::id).collect(Collectors.toSet());
        report.addViolations(RevisionChecker.check(calls, log, expiring, recovered));
        report.addViolations(LeaseChecker.check(leases, log, arrivals(load)));
        report.addChecks("leases checked", leases.size());
        report.addChecks("calls checked by revision", calls.size());

        RegisterHistories registers = RegisterHistories.check(calls, log, RegisterWorkload.PREFIX, SEARCH_TIMEOUT);
        report.addViolations(registers.violations());
        report.addChecks("registers searched", registers.searched());
        report.addChecks("register calls", registers.calls());
        report.addChecks("searches undecided", registers.undecided());

        for (int member : serving) {
            report.addViolations(differences("member " + member, load.channel(member), log));
        }
        report.addChecks("states compared", serving.size());
        return log;
    }

    private static void startLearners(ProcessCluster cluster, PeerNetwork network) {
        for (int i = 0; i < LEARNERS; i++) {
            ProcessMember learner = cluster.newLearner(network::proxyOf);
            new AdminClient(cluster.member(0)).addLearner(learner);
            learner.start();
        }
    }

    /** Promotes each learner, because a learner rejects HashKV, and compares its state with the history. */
    private void checkLearners(ProcessCluster cluster, EventLog log) {
        if (!report.violations().isEmpty()) {
            return; // the cluster may be unable to promote a learner
        }
        for (ProcessMember learner : cluster.learners()) {
            new AdminClient(cluster.member(0)).promote(learner);
            new AdminClient(learner).awaitLinearizableRead();
            ManagedChannel channel = learner.channel();
            report.addViolations(differences(learner.memberName(), channel, log));
            channel.shutdownNow();
            report.addChecks("learner states compared", 1);
        }
    }

    static List<Violation> differences(String member, ManagedChannel channel, EventLog log) {
        try {
            return new StateComparison(member, channel, log).compare(Workload.leases());
        } catch (StatusRuntimeException noResponse) {
            return List.of(
                    new Violation(Rule.SERVES_AFTER_HEALING, member + " did not return its state: " + noResponse));
        }
    }

    /** Returns the time at which each revision first reached any watch. */
    private Map<Long, Long> arrivals(ClusterLoad load) {
        Map<Long, Long> first = new HashMap<>();
        for (int member = 0; member < plan.members(); member++) {
            for (ResumingWatch watch : load.watches(member)) {
                watch.arrivals().forEach((revision, nanos) -> first.merge(revision, nanos, Math::min));
            }
        }
        return first;
    }

    /** Merges the full-range watches without {@code prev_kv} into one log. Every watch is later checked against it. */
    private static EventLog merge(List<WatchRecord> records) {
        TreeMap<Long, List<Event>> merged = new TreeMap<>();
        for (WatchRecord record : records) {
            if (record.request().getPrevKv()) {
                continue;
            }
            TreeMap<Long, List<Event>> delivered = new TreeMap<>();
            record.responses().stream()
                    .flatMap(response -> response.getEventsList().stream())
                    .forEach(event -> delivered
                            .computeIfAbsent(event.getKv().getModRevision(), revision -> new ArrayList<>())
                            .add(event));
            delivered.forEach(merged::putIfAbsent);
        }
        EventLog log = new EventLog();
        merged.values().forEach(events -> events.forEach(log::add));
        return log;
    }
}
