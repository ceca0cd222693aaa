package io.metastore.server.internal.features.standby.following;

import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.StatusRuntimeException;
import io.metastore.api.EtcdException;
import io.metastore.api.log.StandbyState;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.standby.StandbyStatusResponse.State;
import io.metastore.internal.concurrent.Backoff;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.CallTimer;
import io.metastore.raft.Leadership;
import io.metastore.server.config.StandbyConfig;
import io.metastore.server.internal.features.standby.Standby;
import io.metastore.server.internal.features.standby.source.Scope;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.features.standby.source.SourceProbe;
import io.metastore.server.internal.features.standby.source.StandbyException;
import io.metastore.server.internal.net.peer.PeerMethod;
import io.metastore.server.internal.net.peer.PeerMethod.Body;
import io.metastore.server.internal.net.peer.PeerMethod.Codec;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs one {@link Session} after another while this member leads a standby. Thread-safe. */
public final class SessionLoop implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SessionLoop.class);
    private static final Duration MIN_PAUSE = Duration.ofMillis(100);
    private static final Duration MAX_PAUSE = Duration.ofSeconds(5);
    private static final Duration MAX_SEED_PAUSE = Duration.ofMinutes(5);

    private static final Duration ADDRESS_INTERVAL = Duration.ofSeconds(2);
    private static final long CLOSE_SECONDS = 5;

    private final StandbyConfig config;
    private final Replica replica;
    private final StateMachine state;
    private final Lag lag;
    private final LocalFiles files;
    private final ThreadFactory threads;
    private final CallTimer timer;
    private final LeaderCall<Body, List<String>> addresses;
    private final FormerSource formerSource;
    private final Thread thread;
    private final Scope lifetime = new Scope(() -> {});
    private final AtomicInteger connections = new AtomicInteger();
    private volatile @Nullable Session session;
    private volatile @Nullable StandbyException failure;

    // Confined to the loop's thread.
    private Duration pause = MIN_PAUSE;
    private long needsSnapshotInTerm;
    private long addressesCopiedNanos = System.nanoTime();
    private final Backoff seedBackoff =
            new Backoff(MIN_PAUSE.multipliedBy(4), MAX_SEED_PAUSE, last -> last.multipliedBy(4));

    public SessionLoop(StandbyConfig config, Replica replica, Lag lag, LocalFiles files, ThreadFactory threads) {
        this.config = config;
        this.replica = replica;
        this.state = replica.state();
        this.lag = lag;
        this.files = files;
        this.threads = threads;
        timer = new CallTimer(threads);
        addresses = LeaderCall.register(
                replica,
                PeerMethod.poll("StandbyAddresses", Codec.LINES),
                none -> CompletableFuture.completedFuture(files.addresses().confirmed()));
        formerSource = new FormerSource(
                replica, () -> connect(lifetime), new SourceProbe(config, threads), files.addresses(), lifetime);
        thread = threads.newThread(this::run);
    }

    public void start() {
        thread.start();
    }

    /** Fails when the member stops. */
    public Scope lifetime() {
        return lifetime;
    }

    /** The session that copies events now, if any. */
    public Optional<Session> following() {
        return Optional.ofNullable(session)
                .filter(current ->
                        current.hasFollowed() && current.source.scope().isOpen());
    }

    public State state() {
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
    public String error() {
        Session current = session;
        StandbyException last = failure;
        if (current != null && (current.isSeeding() || following().isPresent())) {
            return current.problems();
        }
        return last == null ? "connecting to the source" : last.reason();
    }

    public FormerSource formerSource() {
        return formerSource;
    }

    public int endpoints() {
        return config.endpoints().size();
    }

    /** Each call prefers the next endpoint. */
    public Source connect(Scope scope) {
        boolean empty = Seed.isIncomplete(state) && state.store().currentRevision() == 1;
        return Source.connect(
                config,
                connections.getAndIncrement(),
                empty ? 0 : state.standby().getSourceClusterId(),
                timer,
                scope);
    }

    private void run() {
        boolean promotedEarlier = !state.standby().getActive();
        try {
            while (canFollow()) {
                Leadership leadership = replica.raft().leadership();
                if (leadership.self() && leadership.ready()) {
                    record(follow(leadership.term()), leadership.term());
                } else {
                    failure = null;
                    pause = MIN_PAUSE;
                    copyAddresses();
                }
                lifetime.sleep(pause);
            }
            if (state.standby().getActive()) {
                LOG.error(
                        "standby has stopped following and keeps its data reason={}",
                        state.standby().getStopReason());
            }
            while (state.standby().getActive()) {
                lifetime.sleep(MIN_PAUSE);
            }
            formerSource.run(promotedEarlier);
        } catch (StandbyException stopping) {
            LOG.debug("standby closed", stopping);
        }
    }

    /** A follower may lead only after the source is lost, and must know all its members then. */
    private void copyAddresses() {
        if (System.nanoTime() - addressesCopiedNanos < ADDRESS_INTERVAL.toNanos()) {
            return;
        }
        addressesCopiedNanos = System.nanoTime();
        try {
            List<String> urls = lifetime.await(addresses.call(Body.NONE, ADDRESS_INTERVAL));
            if (!urls.isEmpty()) {
                files.addresses().store(urls);
            }
        } catch (StatusRuntimeException | EtcdException unavailableOrOld) {
            LOG.debug("the leader did not report the source's addresses", unavailableOrOld);
        } catch (IOException unwritable) {
            LOG.warn("cannot store the source's addresses error={}", unwritable.toString());
        }
    }

    /**
     * Protects the copy when the source enables auth and locks the standby out. If no root user was copied, {@link Standby#start} can undo it.
     */
    private void enableAuth(long term) {
        LOG.warn("enabling auth on the standby, because the source now requires credentials");
        StepLog log = logOf(term, new Scope(lifetime::check));
        log.commit(StandbyStep.newBuilder().setAttach(state.standby().getSourceClusterId()));
        new AuthSync(state.auth(), log, files.space()).enable();
    }

    private StepLog logOf(long term, Scope scope) {
        return new StepLog(state, command -> replica.proposer().submitAsLeader(command, term), lag, scope);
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
            StepLog log = logOf(term, scope);
            Session started = new Session(state, connect(scope), log, lag, files, threads, config.verifyInterval());
            session = started;
            long start = System.nanoTime();
            StandbyException ended = started.run(needsSnapshotInTerm == term);
            if (state.standby().getSeeds() > 0
                    && ended.isAccessDenied()
                    && !state.auth().state().enabled()) {
                enableAuth(term);
            }
            pace(started, ended, start);
            return ended;
        } catch (CallException | StandbyException | IllegalArgumentException unreachable) {
            return StandbyException.of(unreachable);
        } finally {
            session = null;
        }
    }

    /** Sets the pause before the next session. Each seed makes the source send its whole database. */
    private void pace(Session closed, StandbyException reason, long startNanos) {
        if (closed.hasFollowed() || !closed.seedTime().isZero()) {
            seedBackoff.reset();
            needsSnapshotInTerm = 0;
            failure = null;
            // A standby that needs one snapshot after another spends at most half of its time on them.
            Duration rest = reason.kind() == StandbyException.Kind.NEEDS_SNAPSHOT
                    ? closed.seedTime().multipliedBy(2).minusNanos(System.nanoTime() - startNanos)
                    : MIN_PAUSE;
            pause = Comparators.max(MIN_PAUSE, Comparators.min(rest, MAX_SEED_PAUSE));
        } else if (closed.isSeeding()) {
            pause = seedBackoff.next();
        }
    }

    private void record(StandbyException ended, long term) {
        StandbyException previous = failure;
        failure = ended;
        if (ended.kind() == StandbyException.Kind.NEEDS_SNAPSHOT) {
            needsSnapshotInTerm = term;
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
        var _ = lifetime.fail(new StandbyException("the member is stopping"));
        Uninterruptibles.joinUninterruptibly(thread, CLOSE_SECONDS, TimeUnit.SECONDS);
        timer.close();
    }
}
