package io.metastore.server.standby;

import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.api.log.StandbyState;
import io.metastore.api.standby.StandbyStatusResponse.State;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.CallTimer;
import io.metastore.raft.Leadership;
import io.metastore.server.config.StandbyConfig;
import io.metastore.server.replication.Replica;
import io.metastore.storage.state.StateMachine;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs one {@link Session} after another while this member leads a standby. Thread-safe. */
final class SessionLoop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SessionLoop.class);
    private static final Duration MIN_PAUSE = Duration.ofMillis(100);
    private static final Duration MAX_PAUSE = Duration.ofSeconds(5);
    private static final long CLOSE_SECONDS = 5;

    private final StandbyConfig config;
    private final Replica replica;
    private final StateMachine state;
    private final Lag lag;
    private final LocalSpace space;
    private final ThreadFactory threads;
    private final CallTimer timer;
    private final Thread thread;
    private final Scope lifetime = new Scope(() -> {});
    private final AtomicInteger connections = new AtomicInteger();
    private volatile @Nullable Session session;
    private volatile @Nullable StandbyException failure;

    // Confined to the loop's thread.
    private Duration pause = MIN_PAUSE;
    private long needsSnapshotInTerm;

    SessionLoop(StandbyConfig config, Replica replica, Lag lag, LocalSpace space, ThreadFactory threads) {
        this.config = config;
        this.replica = replica;
        this.state = replica.state();
        this.lag = lag;
        this.space = space;
        this.threads = threads;
        timer = new CallTimer(threads);
        thread = threads.newThread(this::run);
    }

    void start() {
        thread.start();
    }

    /** Fails when the member stops. */
    Scope lifetime() {
        return lifetime;
    }

    /** The session that copies events now, if any. */
    Optional<Session> following() {
        return Optional.ofNullable(session)
                .filter(current ->
                        current.hasFollowed() && current.source.scope().isOpen());
    }

    State state() {
        Session current = session;
        StandbyException last = failure;
        if (current != null && current.isSeeding()) {
            return State.SEEDING;
        }
        if (following().isPresent()) {
            return State.FOLLOWING;
        }
        return last != null && last.kind() == StandbyException.Kind.OTHER_CLUSTER ? State.STOPPED : State.DISCONNECTED;
    }

    /** Empty while all is well. */
    String error() {
        Session current = session;
        StandbyException last = failure;
        if (current != null && (current.isSeeding() || following().isPresent())) {
            return current.problems();
        }
        return last == null ? "connecting to the source" : last.reason();
    }

    Source connect(Scope scope) {
        return Source.connect(
                config, connections.getAndIncrement(), state.standby().getSourceClusterId(), timer, scope);
    }

    private void run() {
        try {
            while (canFollow()) {
                Leadership leadership = replica.raft().leadership();
                if (leadership.self() && leadership.ready()) {
                    record(follow(leadership.term()), leadership.term());
                } else {
                    failure = null;
                    pause = MIN_PAUSE;
                }
                lifetime.sleep(pause);
            }
            if (state.standby().getActive()) {
                LOG.error(
                        "standby has stopped following and keeps its data reason={}",
                        state.standby().getStopReason());
            }
        } catch (StandbyException stopping) {
            LOG.debug("standby closed", stopping);
        }
    }

    private boolean canFollow() {
        StandbyState now = state.standby();
        return now.getActive() && now.getStopReason().isEmpty();
    }

    private StandbyException follow(long term) {
        Scope scope = new Scope(() -> {
            lifetime.check();
            Leadership now = replica.raft().leadership();
            if (!now.self() || now.term() != term) {
                throw new StandbyException("the standby's leader changed");
            }
            if (!canFollow()) {
                throw new StandbyException("the standby no longer follows its source");
            }
        });
        pause = Comparators.min(pause.multipliedBy(2), MAX_PAUSE);
        try {
            StepLog log = new StepLog(state, command -> replica.proposer().submitAsLeader(command, term), lag, scope);
            Session started = new Session(state, connect(scope), log, lag, space, threads, config.verifyInterval());
            session = started;
            StandbyException ended = started.run(needsSnapshotInTerm == term);
            if (started.hasFollowed()) {
                needsSnapshotInTerm = 0;
                pause = MIN_PAUSE;
                failure = null;
            }
            return ended;
        } catch (CallException | StandbyException | IllegalArgumentException unreachable) {
            return StandbyException.of(unreachable);
        } finally {
            session = null;
        }
    }

    private void record(StandbyException ended, long term) {
        StandbyException previous = failure;
        failure = ended;
        if (ended.kind() == StandbyException.Kind.NEEDS_SNAPSHOT) {
            needsSnapshotInTerm = term;
            pause = MIN_PAUSE;
        }
        if (canFollow()
                && lifetime.isOpen()
                && (previous == null || !previous.reason().equals(ended.reason()))) {
            LOG.warn("standby is not following its source reason={}", ended.reason());
            LOG.debug("standby session failed", ended);
        }
    }

    @Override
    public void close() {
        var unused = lifetime.fail(new StandbyException("the member is stopping"));
        Uninterruptibles.joinUninterruptibly(thread, CLOSE_SECONDS, TimeUnit.SECONDS);
        timer.close();
    }
}
