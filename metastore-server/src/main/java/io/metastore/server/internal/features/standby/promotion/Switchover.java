package io.metastore.server.internal.features.standby.promotion;

import com.google.common.collect.Comparators;
import io.metastore.api.log.PlannedPromotion;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.standby.PromoteResponse;
import io.metastore.api.standby.StandbyStatusResponse;
import io.metastore.internal.remote.CallException;
import io.metastore.server.internal.features.standby.following.Session;
import io.metastore.server.internal.features.standby.following.SessionLoop;
import io.metastore.server.internal.features.standby.following.Verifier;
import io.metastore.server.internal.features.standby.source.Fence;
import io.metastore.server.internal.features.standby.source.Scope;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.features.standby.source.SourceInfo;
import io.metastore.server.internal.features.standby.source.StandbyException;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt at a planned promotion. A full comparison precedes the fence. The revisions after it are checked as
 * they are applied, by a count of the keys, and by a hash after the promotion.
 *
 * <p>With a fence, the steps are:
 *
 * <pre>{@code
 * compare, catch up --> raise the fence --> drain, check --> commit the promotion --> seal the fence
 *                       |<------------ neither cluster accepts writes ----------->|
 * }</pre>
 *
 * <p>After a failure, the fence is lifted only once a no-op has committed in the same term without a promotion before it.
 * Otherwise a promotion could still commit, and both clusters would accept writes.
 */
final class Switchover {
    private static final Logger LOG = LoggerFactory.getLogger(Switchover.class);
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration MIN_PAUSE_LIMIT = Duration.ofSeconds(8);
    private static final Duration MAX_PAUSE_LIMIT = Duration.ofMinutes(1);

    /** The pause may take this multiple of one commit on each cluster. */
    private static final int PAUSE_COMMITS = 10;

    private static final Duration LIFT_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration SEAL_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration QUIET_TIME = Duration.ofSeconds(2);

    /** The source is fenced once a round of catching up is this short, or after the last round. */
    private static final Duration SHORT_ROUND = Duration.ofMillis(300);

    /** A slower count of the keys is left out of the pause. */
    private static final Duration MAX_COUNT_TIME = Duration.ofMillis(500);

    private static final Duration LIFT_PAUSE = Duration.ofMillis(200);
    private static final int MAX_ROUNDS = 5;

    private final Replica replica;
    private final StateMachine state;
    private final SessionLoop loop;
    private final Fence fence;
    private final boolean fences;
    private final String undo;
    private final List<String> notes = new ArrayList<>();
    private long pauseStartNanos;
    private boolean countsKeys;

    /** @param undo the command that lifts the fence */
    Switchover(Replica replica, SessionLoop loop, Fence fence, boolean fences, String undo) {
        this.replica = replica;
        this.state = replica.state();
        this.loop = loop;
        this.fence = fence;
        this.fences = fences;
        this.undo = undo;
    }

    /** Returns the pause and the caveats of the promotion, or throws {@link StandbyException}. */
    PromoteResponse run(Duration timeout) {
        long term = replica.raft().leadership().term();
        Session session = awaitSession(Comparators.min(timeout, SESSION_TIMEOUT));
        Source source = session.source.in(session.source.scope().within(timeout, "promoting"));
        try {
            session.promote(source.scope(), () -> {
                prepare(session, source);
                takeOver(session, source);
            });
        } catch (RuntimeException failure) {
            String outcome = rollBack(term);
            if (state.standby().getActive()) {
                throw new StandbyException(StandbyException.of(failure).reason() + outcome);
            }
        } finally {
            session.leases.queryKnownLeases(false);
        }
        if (state.standby().getFenced()) {
            seal();
        }
        return PromoteResponse.newBuilder()
                .setPauseMillis(
                        pauseStartNanos != 0 ? TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - pauseStartNanos) : 0)
                .addAllNotes(notes)
                .build();
    }

    private void seal() {
        try (Source source = loop.connect(loop.lifetime().within(SEAL_TIMEOUT, "sealing the fence"))) {
            fence.seal(source);
        } catch (RuntimeException failure) {
            notes.add(
                    "The fence could not be sealed (" + failure.getMessage()
                            + "). This cluster keeps trying. Until then, a disarm or an older copy of this standby would lift it.");
        }
    }

    private Session awaitSession(Duration timeout) {
        Scope waiting = loop.lifetime().within(timeout, "connecting");
        while (waiting.isOpen()) {
            Optional<Session> session = loop.following();
            if (session.isPresent()) {
                return session.get();
            }
            loop.lifetime().sleep(Scope.POLL);
        }
        throw new StandbyException(
                loop.state() == StandbyStatusResponse.State.SEEDING
                        ? "the standby is seeding; try again when it follows"
                        : "the standby is not following its source (" + loop.error()
                                + "), and any earlier fence is still in place; if the source is lost, use --force");
    }

    private void prepare(Session session, Source source) {
        fence.requireNoOtherAlarm(source, fences);
        session.leases.queryKnownLeases(true);
        session.leases.refresh(source);
        session.auth.refresh(source);
        if (fences && session.verifier.hasMatchedRecently() && !Verifier.isSmall(source)) {
            notes.add(
                    "All keys were last compared at revision " + state.standby().getVerifiedRevision() + ".");
        } else {
            verify(session, source);
        }
        requireHealthy();
        long countStart = System.nanoTime();
        try {
            source.countKeys(0);
            countsKeys = System.nanoTime() - countStart < MAX_COUNT_TIME.toNanos();
        } catch (CallException slow) {
            LOG.info("promoting without a count of the source's keys error={}", slow.getMessage());
        }
        if (session.auth.missesPasswordChanges()) {
            notes.add(
                    "etcd 3.4 does not report password changes or auth disable. Repeat any that were made since the last verification.");
        }
        for (int round = 0; round < MAX_ROUNDS; round++) {
            session.auth.poll(source);
            long start = System.nanoTime();
            drain(session, source);
            if (System.nanoTime() - start < SHORT_ROUND.toNanos()) {
                break;
            }
        }
    }

    /** Prefers another member than the one that supplied the data, which may have diverged from its peers. */
    private void verify(Session session, Source source) {
        long supplier = source.current().getMemberId();
        for (int attempt = 0; attempt < loop.endpoints(); attempt++) {
            try (Source other = loop.connect(source.scope())) {
                if (other.current().getMemberId() != supplier) {
                    session.verifier.verify(other);
                    return;
                }
            } catch (CallException unavailable) {
                LOG.warn("cannot verify against another member of the source error={}", unavailable.getMessage());
            }
        }
        session.verifier.verify(source);
    }

    private void requireHealthy() {
        if (state.standby().getMismatchRevision() != 0) {
            throw new StandbyException("the standby differs from its source at revision "
                    + state.standby().getMismatchRevision());
        }
        if (state.alarms().anyActive()) {
            throw new StandbyException("the standby has an alarm, and would reject writes: see etcdctl alarm list");
        }
        long quota = replica.quota().bytes();
        if (quota >= 0 && state.dbSize() >= quota) {
            throw new StandbyException("the standby's " + state.dbSize()
                    + " bytes exceed its quota: defragment it, or raise --quota-backend-bytes");
        }
    }

    private void takeOver(Session session, Source unlimited) {
        boolean etcd = SourceInfo.isEtcd(unlimited);
        long start = System.nanoTime();
        fence.inspect(unlimited);
        session.log.commit(StandbyStep.newBuilder()); // without a quorum, leave the source alone
        Duration limit =
                Comparators.max(MIN_PAUSE_LIMIT, Duration.ofNanos(PAUSE_COMMITS * (System.nanoTime() - start)));
        Source source =
                unlimited.in(unlimited.scope().within(Comparators.min(limit, MAX_PAUSE_LIMIT), "draining the source"));
        pauseStartNanos = System.nanoTime();
        // A deposed leader may still lift an earlier attempt's alarm, so never rely on that alone.
        if (fences || fence.mayBeRaised()) {
            LOG.warn("fencing the source with alarm CORRUPT undo={}", undo);
            fence.raise(source);
        }
        long revision = drain(session, source);
        if (!fences) {
            Set<?> leases = Set.copyOf(state.leases().all());
            source.scope().sleep(QUIET_TIME);
            if (revision != state.standby().getVerifiedRevision()
                    || drain(session, source) != revision
                    || !leases.containsAll(state.leases().all())) {
                throw stillWritten();
            }
        }
        session.verifier.followCompaction(source, () -> {});
        if (countsKeys && source.countKeys(revision) != state.store().count(KeyRange.ALL, revision)) {
            throw new StandbyException(
                    "the standby and its source have different numbers of keys at revision " + revision);
        }
        if (fence.mayBeRaised() && !etcd) {
            fence.close(source);
        }
        if (!session.auth.isCurrent(source)) {
            throw new StandbyException("the source's users or roles changed during the promotion; try again");
        }
        if (fence.mayBeRaised()) {
            fence.requireEffective(source);
        }
        if (source.current().getRevision() != revision) {
            throw stillWritten();
        }

        session.log.commit(StandbyStep.newBuilder()
                .setPromotion(
                        PlannedPromotion.newBuilder().setRevision(revision).setFenced(fence.mayBeRaised())));
    }

    private long drain(Session session, Source source) {
        long revision = source.current().getRevision();
        source.scope().until(() -> state.store().currentRevision() >= revision);
        session.leases.poll(source);
        return revision;
    }

    private StandbyException stillWritten() {
        return new StandbyException("the source still takes writes"
                + (fences ? "" : ", or its leases are expiring: stop its clients, or omit --fence=false"));
    }

    /** Lifts the fence unless a promotion may have happened, and describes the result. */
    private String rollBack(long term) {
        Scope scope = loop.lifetime().within(LIFT_TIMEOUT, "lifting the fence");
        String stillFenced =
                ". The source may be fenced. Unless it was promoted, the standby lifts the fence when it reaches the source, as does: "
                        + undo;
        try {
            // Proves that no later leader raised one of the alarms, and that no promotion is still in the log.
            scope.await(replica.proposer().submitAsLeader(new Command.NoOp(), term));
        } catch (StandbyException deposed) {
            return ". The outcome is unknown" + (fence.mayBeRaised() ? stillFenced : ". Repeat the command");
        }
        if (!state.standby().getActive() || !fence.mayBeRaised()) {
            return "";
        }
        return fences && lift(scope) && !fence.isUnacknowledged()
                ? ". The fence on the source was lifted"
                : stillFenced;
    }

    private boolean lift(Scope scope) {
        while (scope.isOpen()) {
            try (Source source = loop.connect(scope)) {
                fence.lift(source);
                return true;
            } catch (RuntimeException failure) {
                LOG.warn("cannot lift the fence on the source error={}", failure.getMessage());
                LockSupport.parkNanos(LIFT_PAUSE.toNanos());
            }
        }
        return false;
    }
}
