package io.metastore.server.internal.features.standby.following;

import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.api.log.StandbyStep;
import io.metastore.internal.remote.CallException;
import io.metastore.server.internal.features.standby.source.Fence;
import io.metastore.server.internal.features.standby.source.Scope;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.features.standby.source.SourceInfo;
import io.metastore.server.internal.features.standby.source.StandbyException;
import io.metastore.storage.backup.EtcdSnapshotReader;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the source over one connection, within one term of leadership. The next session resumes from the replicated
 * state. Thread-safe.
 */
public final class Session {
    private static final Logger LOG = LoggerFactory.getLogger(Session.class);
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);
    private static final Duration FENCE_INTERVAL = Duration.ofSeconds(10);
    private static final Duration MEMBERS_INTERVAL = Duration.ofSeconds(30);
    private static final Duration DRAIN_TIME = Duration.ofSeconds(1);
    private static final String KEYS_TASK = "copy keys";
    private static final String AUTH_TASK = "copy users and roles";

    /** etcd sends AuthStatus through its Raft log. */
    private static final Duration AUTH_INTERVAL = Duration.ofSeconds(2);

    /** An unstable connection must not cause continuous comparisons. */
    private static final Duration FIRST_COMPARISON = Duration.ofSeconds(30);

    /** A periodic task pauses for at least this multiple of its duration, which bounds the load on the source. */
    private static final int IDLE_FACTOR = 3;

    public final Source source;
    public final StepLog log;
    public final LeaseSync leases;
    public final AuthSync auth;
    public final Verifier verifier;

    private final StateMachine state;
    private final Scope scope;
    private final Lag lag;
    private final LocalSpace space;
    private final LocalFiles files;
    private final ThreadFactory threads;
    private final Duration verifyInterval;
    private final Queue<Thread> workers = new ConcurrentLinkedQueue<>();
    private final Map<String, String> problems = new ConcurrentHashMap<>();
    private final ReentrantLock periodicComparison = new ReentrantLock(true);
    private final ReentrantLock promotion = new ReentrantLock(true);
    private volatile boolean seeding;
    private volatile boolean following;
    private volatile boolean compared;
    private volatile boolean saved;
    private volatile long waitingBytes;
    private volatile long sourceRevision;
    private volatile Duration seedTime = Duration.ZERO;
    private volatile boolean awaitsFirstAuthCheck;

    Session(
            StateMachine state,
            Source source,
            StepLog log,
            Lag lag,
            LocalFiles files,
            ThreadFactory threads,
            Duration verifyInterval) {
        this.state = state;
        this.source = source;
        this.scope = source.scope();
        this.log = log;
        this.lag = lag;
        this.files = files;
        this.space = files.space();
        this.threads = threads;
        this.verifyInterval = verifyInterval;
        leases = new LeaseSync(state.leases(), log, space);
        auth = new AuthSync(state.auth(), log, space);
        verifier = new Verifier(state.store(), log, this::saveAtFirstMismatch, this::pauseReason);
    }

    boolean isSeeding() {
        return seeding;
    }

    /** Whether the session got as far as copying events. */
    boolean hasFollowed() {
        return following;
    }

    /** The current failures of periodic tasks, which do not close the session. */
    String problems() {
        return String.join("; ", problems.values());
    }

    /** The time that it took to copy a snapshot; zero unless the session has completed one. */
    Duration seedTime() {
        return seedTime;
    }

    /** Runs a promotion, during which no periodic task compares the data or lifts a fence. */
    public void promote(Scope waiting, Runnable attempt) {
        waiting.locked(
                periodicComparison,
                () -> waiting.locked(promotion, () -> {
                    liftAbandonedFence();
                    attempt.run();
                }));
    }

    /** Blocks until the session fails and its threads have exited, and returns the failure. */
    StandbyException run(boolean needsSnapshot) {
        spawn(() -> copy(needsSnapshot || state.standby().getSeeds() == 0));
        try {
            while (true) {
                scope.sleep(POLL_INTERVAL);
            }
        } catch (StandbyException failure) {
            return scope.fail(failure);
        } finally {
            source.close();
            for (Thread worker = workers.poll(); worker != null; worker = workers.poll()) {
                Uninterruptibles.joinUninterruptibly(worker);
            }
        }
    }

    private void copy(boolean needsSnapshot) {

        log.commit(StandbyStep.newBuilder().setAttach(source.current().getClusterId()));
        liftAbandonedFence();
        repeat(
                "roll back an interrupted promotion",
                FENCE_INTERVAL,
                FENCE_INTERVAL,
                () -> scope.locked(promotion, this::liftAbandonedFence));
        try {
            follow(needsSnapshot);
        } catch (IOException failure) {
            throw StandbyException.of(failure);
        } catch (StandbyException failure) {
            stopIfDiverged(failure);
            throw failure;
        }
    }

    private void stopIfDiverged(StandbyException failure) {
        if (failure.kind() == StandbyException.Kind.DIVERGED) {
            log.commit(StandbyStep.newBuilder().setStop(failure.reason()));
        }
    }

    private long readSourceRevision() {
        sourceRevision = source.current().getRevision();
        return sourceRevision;
    }

    private void follow(boolean needsSnapshot) throws IOException {
        long local = state.store().currentRevision();
        long remote = readSourceRevision();
        if (remote < local) {
            throw StandbyException.diverged("it is at revision " + remote + ", and the standby at " + local);
        }
        lag.observe(remote);
        boolean etcd = SourceInfo.isEtcd(source);
        boolean hasGap = source.isCompacted(local);
        if (hasGap && !Seed.isIncomplete(state)) {
            files.previous()
                    .requireCapacity(
                            state, space, SourceInfo.bytesInUse(source)); // before the source sends a snapshot in vain
        }
        boolean seeds = needsSnapshot || hasGap || (etcd && Backlog.isTooLarge(state, source, remote - local));
        // The watch starts first, so that the changes during a seed never become a backlog on the source.
        try (SourceWatch watch = new SourceWatch(source, etcd, seeds ? 0 : local + 1, space)) {
            spawn(() -> receive(watch));
            watch.createdRevision();
            if (seeds) {
                seed();
            } else if (!new Continuity(state).confirm(source)) {
                throw StandbyException.needsSnapshot("the source has compacted revision " + local);
            }
            watch.requireOpen();

            startTasks();
            RecordWriter writer = new RecordWriter(log, bytes -> awaitAdmission(bytes, () -> {}));
            new EventCopier(state.store().currentRevision(), source, watch, writer, leases).run();
        }
    }

    /** A failed watch closes the session, but only after a seed in progress and a moment for the last events. */
    private void receive(SourceWatch watch) {
        StandbyException failure = watch.receive(() -> sourceRevision);
        scope.until(() -> following);
        long start = System.nanoTime();
        scope.until(() -> watch.isDrained() || System.nanoTime() - start > DRAIN_TIME.toNanos());
        scope.sleep(Scope.POLL);
        throw failure;
    }

    private void seed() {
        seeding = true;
        long start = System.nanoTime();
        LOG.info("seeding standby from a snapshot revision={}", state.store().currentRevision());
        space.withSnapshot(source, this::copySnapshot);
        log.commit(StandbyStep.newBuilder());
        seedTime = Duration.ofNanos(System.nanoTime() - start);
        LOG.info(
                "seeded standby revision={} compactRevision={}",
                state.store().currentRevision(),
                state.store().compactedRevision());
    }

    private void copySnapshot(EtcdSnapshotReader snapshot) throws IOException {
        boolean first = Seed.isIncomplete(state);
        // Replayed history creates provisional leases, and the task that removes them starts only after the seed.
        RecordWriter writer =
                new RecordWriter(log, bytes -> awaitAdmission(bytes, () -> leases.removeRevoked(snapshot, first)));
        Seed seed = new Seed(state, snapshot, writer, scope);
        if (!first) {
            new Continuity(state).require(snapshot, scope);
        }
        if (seed.replacesData()) {
            if (state.auth().state().lacksAdministrator()) {
                auth.copy(snapshot); // otherwise nobody could read the saved state after a restore
            }
            files.previous().save(state, space, scope);
        }
        // Permissions must be in place before the keys that they protect.
        auth.copy(snapshot);
        leases.copy(snapshot, first);
        seed.copyRecords();
    }

    private void awaitAdmission(long bytes, Runnable freeLeases) {
        scope.until(() -> !awaitsFirstAuthCheck || problems.containsKey(AUTH_TASK));
        for (Optional<String> reason = obstacle(bytes); reason.isPresent(); reason = obstacle(bytes)) {
            waitingBytes = bytes;
            report(KEYS_TASK, reason.get());
            if (space.excessLeases().isPresent()) {
                freeLeases.run();
            }
            scope.sleep(POLL_INTERVAL);
        }
        problems.remove(KEYS_TASK);
    }

    private Optional<String> pauseReason() {
        return problems.containsKey(KEYS_TASK) ? obstacle(waitingBytes) : Optional.empty();
    }

    /** Returns the lack of space for which copying is paused, if any. */
    private Optional<String> shortage() {
        return problems.containsKey(KEYS_TASK) ? space.shortage(waitingBytes) : Optional.empty();
    }

    /** A user whom the source may have removed must not read new values. */
    private Optional<String> obstacle(long bytes) {
        return problems.containsKey(AUTH_TASK)
                ? Optional.of("the users and roles may be outdated")
                : space.shortage(bytes);
    }

    private void liftAbandonedFence() {
        Fence fence = new Fence(state.standby().getId());
        if (!fence.hasSeal(source) && fence.mayBeRaised()) {
            // Proves that no later leader raised these alarms, and that their promotions can no longer commit.
            log.commit(StandbyStep.newBuilder());
            fence.lift(source);
            LOG.warn("rolled back an interrupted promotion, and lifted its fence on the source");
        }
    }

    /** Later writes can make the keys equal again, and compactions then erase the values that differed. */
    private void saveAtFirstMismatch() {
        try {
            if (state.standby().getMismatchRevision() == 0) {
                files.previous().save(state, space, scope);
            }
        } catch (StandbyException failure) {
            LOG.error("cannot save the standby's state at a mismatch error={}", failure.reason());
        }
    }

    private void storeAddresses() {
        try {
            files.addresses().confirm(SourceInfo.members(source));
        } catch (IOException failure) {
            throw StandbyException.of(failure);
        }
    }

    /** Until all keys have matched the source or its snapshot, the history may hold the last copy of a value. */
    private void followCompaction() {
        if (state.standby().getMismatchRevision() != 0) {
            return;
        }
        if (compared || saved || !seedTime.isZero()) {
            verifier.followCompaction(source, () -> {});
        } else if (shortage().isPresent() && !problems.containsKey(AUTH_TASK)) {
            // A full standby cannot catch up for a comparison unless it compacts.
            verifier.followCompaction(source, () -> {
                files.previous().save(state, space, scope);
                saved = true;
            });
        }
    }

    private void startTasks() {
        boolean unverified = seeding || state.standby().getVerifiedRevision() == 0;
        Duration firstComparison = Verifier.isSmall(source) ? POLL_INTERVAL : FIRST_COMPARISON;
        lag.open();
        spawn(() -> lag.probe(this::readSourceRevision));
        repeat("copy leases", Duration.ZERO, POLL_INTERVAL, () -> leases.poll(source));
        repeat("follow compactions", Duration.ZERO, POLL_INTERVAL, this::followCompaction);
        repeat("copy new leases", Duration.ZERO, Scope.POLL, () -> leases.queryNamed(source));
        repeat("store the source's addresses", Duration.ZERO, MEMBERS_INTERVAL, this::storeAddresses);
        awaitsFirstAuthCheck = true;
        repeat(AUTH_TASK, Duration.ZERO, AUTH_INTERVAL, () -> {
            auth.poll(source);
            awaitsFirstAuthCheck = false;
        });
        repeat(
                "verify",
                unverified ? Duration.ZERO : Comparators.min(verifyInterval, firstComparison),
                verifyInterval,
                () -> scope.locked(periodicComparison, this::verifyAll));
        following = true;
        seeding = false;
        LOG.info("standby is following its source revision={}", state.store().currentRevision());
    }

    /** The checks whose cost grows with the data. */
    private void verifyAll() {
        leases.refresh(source);
        auth.refresh(source);
        verifier.verify(source);
        compared = true;
    }

    private void repeat(String name, Duration delay, Duration interval, Runnable task) {
        spawn(() -> {
            scope.sleep(delay);
            while (true) {
                long start = System.nanoTime();
                Duration pause = interval;
                try {
                    task.run();
                    problems.remove(name);
                } catch (CallException | StandbyException failure) {
                    stopIfDiverged(StandbyException.of(failure));
                    // The watch and the lag probe detect a broken connection.
                    scope.check();
                    report(name, StandbyException.of(failure).reason());
                    pause = Comparators.min(interval, FIRST_COMPARISON);
                }
                scope.sleep(Comparators.max(pause, Duration.ofNanos(IDLE_FACTOR * (System.nanoTime() - start))));
            }
        });
    }

    private void report(String task, String reason) {
        if (problems.put(task, "cannot " + task + ": " + reason) == null) {
            LOG.warn("standby cannot {} error={}", task, reason);
        }
    }

    private void spawn(Runnable work) {
        Thread worker = threads.newThread(() -> {
            try {
                work.run();
            } catch (RuntimeException failure) {
                var _ = scope.fail(failure);
            }
        });
        workers.add(worker);
        worker.start();
    }
}
