package io.metastore.server.standby;

import com.google.common.collect.Comparators;
import io.metastore.api.log.PlannedPromotion;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.standby.PromoteResponse;
import io.metastore.api.standby.StandbyStatusResponse;
import io.metastore.server.replication.Replica;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One attempt at a planned promotion. Hashes and snapshots precede the fence. The revisions after the hash are checked as
 * they are applied, and by a count of the keys.
 */
final class Switchover {
    private static final Logger LOG = LoggerFactory.getLogger(Switchover.class);
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration MAX_PAUSE = Duration.ofSeconds(8);
    private static final Duration LIFT_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration QUIET_TIME = Duration.ofSeconds(2);

    /** The source is fenced once a round of catching up is this short, or after the last round. */
    private static final Duration SHORT_ROUND = Duration.ofMillis(300);

    private static final int MAX_ROUNDS = 5;

    private final Replica replica;
    private final StateMachine state;
    private final SessionLoop loop;
    private final Fence fence;
    private final boolean fences;
    private final String undo;
    private final List<String> notes = new ArrayList<>();
    private long pauseStartNanos;
    private boolean proposed;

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
            session.withoutComparisons(source.scope(), () -> {
                prepare(session, source);
                takeOver(session, source);
            });
        } catch (RuntimeException failure) {
            if (state.standby().getActive()) {
                throw new StandbyException(StandbyException.of(failure).reason() + rollBack(term));
            }
        }
        return PromoteResponse.newBuilder()
                .setPauseMillis(proposed ? TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - pauseStartNanos) : 0)
                .addAllNotes(notes)
                .build();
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
                                + "); if the source is lost, use --force");
    }

    private void prepare(Session session, Source source) {
        if (fences) {
            fence.requireNoOtherAlarm(source);
        } else {
            fence.inspect(source);
        }
        boolean writesHaveStopped = !fences || fence.mayBeRaised();
        if (!writesHaveStopped
                || !session.verifier.hasCompared()
                || state.standby().getMismatchRevision() != 0) {
            session.verifyAll(source);
        }
        requireHealthy();
        session.auth.poll(source);
        if (session.auth.missesPasswordChanges()) {
            notes.add(
                    "etcd 3.4 does not report password changes or auth disable. Repeat any that were made since the last verification.");
        }
        for (int round = 0; round < MAX_ROUNDS; round++) {
            long start = System.nanoTime();
            drain(session, source);
            if (System.nanoTime() - start < SHORT_ROUND.toNanos()) {
                break;
            }
        }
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
        session.log.commit(StandbyStep.newBuilder()); // without a quorum, leave the source alone
        Source source = unlimited.in(unlimited.scope().within(MAX_PAUSE, "draining the source"));
        pauseStartNanos = System.nanoTime();
        if (fences) {
            LOG.warn("fencing the source with alarm CORRUPT undo={}", undo);
            fence.raise(source);
        }
        long revision = drain(session, source);
        if (!fences) {
            Set<?> leases = Set.copyOf(state.leases().all());
            source.scope().sleep(QUIET_TIME);
            if (drain(session, source) != revision
                    || !leases.containsAll(state.leases().all())) {
                throw stillWritten();
            }
        }
        session.verifier.followCompaction(source);
        if (source.countKeys(revision) != state.store().count(KeyRange.ALL, revision)) {
            throw new StandbyException(
                    "the standby and its source have different numbers of keys at revision " + revision);
        }
        if (!session.auth.isCurrent(source)) {
            throw new StandbyException("the source's users or roles changed during the promotion; try again");
        }
        if (fences) {
            fence.requireEffective(source);
        }
        if (source.current().getRevision() != revision) {
            throw stillWritten();
        }
        proposed = true;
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
                + (fences ? "" : ", or its leases are expiring: stop its clients, or use --fence"));
    }

    /** Lifts the fence unless a promotion may have happened, and describes the result. */
    private String rollBack(long term) {
        String repeat = "Repeat the command"
                + (fence.mayBeRaised()
                        ? ", or, if the cluster is still a standby, lift the fence on the source with: " + undo
                        : "");
        if (proposed) {
            return ". The outcome is unknown. " + repeat;
        }
        if (!fence.mayBeRaised()) {
            return "";
        }
        if (fences) {
            Scope scope = loop.lifetime().within(LIFT_TIMEOUT, "lifting the fence");
            try (Source source = loop.connect(scope)) {
                // Proves that no later leader raised one of the alarms, and that no earlier promotion is still in the
                // log.
                scope.await(replica.proposer().submitAsLeader(new Command.NoOp(), term));
                if (state.standby().getActive()) {
                    fence.lift(source);
                    return ". The fence on the source was lifted";
                }
            } catch (RuntimeException failure) {
                LOG.warn("cannot lift the fence on the source error={}", failure.getMessage());
            }
        }
        return ". The source may still be fenced. " + repeat;
    }
}
