package io.metastore.server.internal.features.standby;

import com.google.common.collect.Comparators;
import io.metastore.api.EtcdError;
import io.metastore.api.log.StandbyState;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.standby.PromoteRequest;
import io.metastore.api.standby.PromoteResponse;
import io.metastore.api.standby.StandbyStatusResponse;
import io.metastore.api.standby.StandbyStatusResponse.State;
import io.metastore.internal.concurrent.Completions;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.config.StandbyConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.auth.SecretFiles;
import io.metastore.server.internal.base.memory.ClusterLimits;
import io.metastore.server.internal.base.memory.HeapSpaceGuard;
import io.metastore.server.internal.base.memory.MemoryBudget;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.features.standby.following.Lag;
import io.metastore.server.internal.features.standby.following.LeaderCall;
import io.metastore.server.internal.features.standby.following.LocalFiles;
import io.metastore.server.internal.features.standby.following.LocalSpace;
import io.metastore.server.internal.features.standby.following.PreviousStateQuery;
import io.metastore.server.internal.features.standby.following.PreviousStates;
import io.metastore.server.internal.features.standby.following.Seed;
import io.metastore.server.internal.features.standby.following.SessionLoop;
import io.metastore.server.internal.features.standby.promotion.Promoter;
import io.metastore.server.internal.features.standby.promotion.SourceSearch;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.features.standby.source.SourceAddresses;
import io.metastore.server.internal.features.standby.source.SourceProbe;
import io.metastore.server.internal.net.peer.PeerMethod;
import io.metastore.server.internal.net.peer.PeerMethod.Body;
import io.metastore.server.internal.net.peer.PeerMethod.Codec;
import io.metastore.server.internal.replication.LeaderCalls;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.auth.AuthState;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A member's part in a standby cluster. On any other cluster it starts no thread and proposes nothing. Thread-safe. */
public final class Standby implements ReadGate.Upstream, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Standby.class);
    private static final Duration DEFAULT_PROMOTION_TIMEOUT = Duration.ofMinutes(10);
    private static final Duration MAX_PROMOTION_TIMEOUT = Duration.ofDays(1);

    /** Extra time for a timed-out promotion to unblock the source's writes (see {@link Fence}) and respond. */
    public static final Duration PROMOTION_GRACE = Duration.ofSeconds(30);

    private static final int BEGIN_ATTEMPTS = 5;

    private final ServerConfig config;
    private final Replica replica;
    private final StateMachine state;
    private final Threads threads;
    private final String source;
    private final Lag lag;
    private final LocalFiles files;
    private final PreviousStateQuery previousStates;
    private final Promoter promoter;
    private final LeaderCalls.Method<Body, Body> reads;
    private final LeaderCall<Body, StandbyStatusResponse> statuses;
    private final LeaderCall<PromoteRequest, PromoteResponse> promotions;
    private final long startMillis = System.currentTimeMillis();
    private volatile @Nullable SessionLoop loop;
    private volatile long electedNanos = System.nanoTime();

    /**
     * The threads of a standby.
     *
     * @param promotions has one thread
     * @param replies continues linearizable reads
     * @param disk lists files
     */
    public record Threads(ThreadFactory sessions, Executor promotions, Executor replies, Executor disk) {}

    public Standby(ServerConfig config, Replica replica, ClusterLimits limits, HeapSpaceGuard heap, Threads threads) {
        this.config = config;
        this.replica = replica;
        this.state = replica.state();
        this.threads = threads;
        source = config.standby()
                .map(standby -> String.join(",", standby.endpoints()))
                .orElse("");
        lag = new Lag(state.store()::currentRevision);
        files = new LocalFiles(
                new LocalSpace(
                        state, config.dataDir(), heap, MemoryBudget.of(config).heapBytes(), limits::maxLeases),
                new PreviousStates(config.dataDir(), config.name()),
                new SourceAddresses(
                        config.dataDir(),
                        config.standby().map(StandbyConfig::endpoints).orElse(List.of())));
        previousStates = new PreviousStateQuery(replica, files.previous(), threads.disk(), config.electionTimeout());
        promoter = new Promoter(
                replica,
                lag,
                source,
                new SourceSearch(replica, files.addresses(), threads.promotions(), config.requestTimeout()),
                config.standby()
                        .map(flags -> new SourceProbe(flags, threads.sessions()))
                        .orElse(null));
        reads = replica.leader().register(PeerMethod.poll("StandbyRead", Codec.EMPTY), none -> catchUpAsLeader());
        replica.applier().onLeadership(now -> electedNanos = System.nanoTime());
        statuses = LeaderCall.register(
                replica,
                PeerMethod.poll("StandbyStatus", Codec.of(StandbyStatusResponse.parser())),
                none -> CompletableFuture.completedFuture(localStatus()));
        promotions = LeaderCall.register(
                replica,
                new PeerMethod<>(
                        "StandbyPromote", Codec.of(PromoteRequest.parser()), Codec.of(PromoteResponse.parser())),
                this::promoteAsLeader);
    }

    /** Acts on {@code --standby-of}. Call it after the member has caught up, and before it serves clients. */
    public void start(Metrics metrics) throws StartException, IOException, InterruptedException {
        StandbyConfig flags = config.standby().orElse(null);
        files.space().deleteLeftovers();
        if (flags == null && !isActive()) {
            return;
        }
        StandbyMetrics.bind(
                metrics,
                this::localStatus,
                files.previous()::list,
                () -> replica.raft().leadership().self());
        if (flags == null) {
            LOG.warn(
                    "this cluster is a read-only standby, and cannot follow its source while this member leads: set --standby-of, or run metastore standby promote");
            unlock();
        } else if (state.standby().getPromotedRevision() > 0) {
            LOG.warn(
                    "not following --standby-of, because this cluster was promoted revision={}",
                    state.standby().getPromotedRevision());
            if (state.standby().getFenced() || state.standby().getPromotionBump() > 0) {
                startLoop(flags); // only for FormerSource
            }
        } else {
            try {
                Source.checkCredentials(flags);
            } catch (IllegalArgumentException unusable) {
                throw new StartException(
                        "the credentials for --standby-of are unusable: " + unusable.getMessage(), unusable);
            }
            flags.key().ifPresent(SecretFiles::warnIfShared);
            begin();
            files.addresses().remember(Seed.isIncomplete(state));
            startLoop(flags);
        }
    }

    private void startLoop(StandbyConfig flags) {
        SessionLoop started = new SessionLoop(flags, replica, lag, files, threads.sessions());
        loop = started;
        started.start();
    }

    /** Without its source, a standby that enabled auth before it had copied a root user could never be promoted. */
    private void unlock() throws InterruptedException {
        if (!state.auth().state().lacksAdministrator()) {
            return;
        }
        if (!config.auth().unlocksStandby()) {
            LOG.warn(
                    "auth is enabled and no user has the root role: set --standby-of, or, if the source is lost, --standby-disable-auth");
            return;
        }
        try {
            StandbyStatusResponse leader =
                    statuses.call(Body.NONE, config.requestTimeout()).get();
            if (!leader.getSource().isEmpty()) {
                LOG.warn("auth stays enabled without a root user, because the leader runs with --standby-of");
                return;
            }
            LOG.warn(
                    "disabling auth on the standby, because no user has the root role and --standby-disable-auth is set");
            replica.proposer()
                    .submit(new Command.Standby(
                            StandbyStep.newBuilder().setUnlock(true).build()))
                    .get();
        } catch (ExecutionException failure) {
            LOG.warn("cannot disable auth, restart this member to try again error={}", failure.getMessage());
        }
    }

    private void begin() throws StartException, InterruptedException {
        for (int attempt = 1; ; attempt++) {
            // Check for data before hasRole(), because another member may start to copy the source meanwhile.
            AuthState auth = state.auth().state();
            boolean empty = state.store().currentRevision() == 1
                    && state.leases().size() == 0
                    && auth.users().isEmpty()
                    && auth.roles().isEmpty();
            if (hasRole()) {
                return;
            }
            if (!empty) {
                throw new StartException(
                        "--standby-of needs a new cluster, but this one has data of its own: remove the flag, or use an empty --data-dir");
            }
            try {
                replica.proposer()
                        .submit(new Command.Standby(
                                StandbyStep.newBuilder().setBegin(true).build()))
                        .get();
            } catch (ExecutionException failure) {
                if (attempt >= BEGIN_ATTEMPTS) {
                    throw new StartException("cannot become a standby: " + failure.getMessage(), failure);
                }
            }
        }
    }

    /** Whether the cluster is or was a standby. */
    private boolean hasRole() {
        StandbyState now = state.standby();
        return now.getActive() || now.getPromotedRevision() > 0;
    }

    @Override
    public boolean isActive() {
        return state.standby().getActive();
    }

    @Override
    public CompletableFuture<Void> catchUp() {
        return Completions.orTimeout(
                        reads.call(Body.NONE, config.requestTimeout()),
                        config.requestTimeout(),
                        replica.peers().eventLoop().orElseThrow())
                .handleAsync(
                        (reached, failure) -> {
                            if (failure != null && isActive()) {
                                throw EtcdError.STANDBY_BEHIND.exception();
                            }
                            return null;
                        },
                        threads.replies());
    }

    private CompletableFuture<Body> catchUpAsLeader() {
        return lag.catchUp().handle((reached, failure) -> {
            if (failure != null && state.standby().getPromotedRevision() == 0) {
                throw (isLeaderChanging() ? EtcdError.LEADER_CHANGED : EtcdError.STANDBY_BEHIND).exception();
            }
            return Body.NONE;
        });
    }

    /** A new leader needs a moment to connect to the source, and the read waits for that. */
    private boolean isLeaderChanging() {
        return !replica.raft().leadership().ready()
                || System.nanoTime() - electedNanos < config.requestTimeout().toNanos() / 2;
    }

    CompletableFuture<StandbyStatusResponse> status() {
        if (!hasRole()) {
            return leaderStatus();
        }
        return leaderStatus()
                .thenCombine(
                        previousStates.all(),
                        (status, saved) ->
                                status.toBuilder().addAllPreviousStates(saved).build());
    }

    private CompletableFuture<StandbyStatusResponse> leaderStatus() {
        if (!isActive()) {
            return CompletableFuture.completedFuture(localStatus());
        }
        return statuses.call(Body.NONE, config.requestTimeout())
                .exceptionally(failure -> localStatus().toBuilder()
                        .setError("this member cannot reach a leader of the standby")
                        .build());
    }

    CompletableFuture<PromoteResponse> promote(PromoteRequest request) {
        return promotions.call(request, timeoutOf(request).plus(PROMOTION_GRACE));
    }

    private CompletableFuture<PromoteResponse> promoteAsLeader(PromoteRequest request) {
        long start = System.nanoTime();
        return CompletableFuture.supplyAsync(
                () -> promoter.promote(request, timeoutOf(request).minusNanos(System.nanoTime() - start), loop),
                threads.promotions());
    }

    private static Duration timeoutOf(PromoteRequest request) {
        return request.getTimeoutMillis() <= 0
                ? DEFAULT_PROMOTION_TIMEOUT
                : Comparators.min(Duration.ofMillis(request.getTimeoutMillis()), MAX_PROMOTION_TIMEOUT);
    }

    private StandbyStatusResponse localStatus() {
        StandbyState now = state.standby();
        long revision = state.store().currentRevision();
        StandbyStatusResponse.Builder status = StandbyStatusResponse.newBuilder()
                .setSource(source)
                .setSourceClusterId(now.getSourceClusterId())
                .setRevision(revision)
                .setVerifiedRevision(now.getVerifiedRevision())
                .setVerifiedMillis(now.getVerifiedMillis())
                .setSeeds(now.getSeeds())
                .setMismatchRevision(now.getMismatchRevision());
        SessionLoop running = loop;
        if (!now.getActive()) {
            return status.setState(now.getPromotedRevision() > 0 ? State.PROMOTED : State.NONE)
                    .setSourceRevision(now.getPromotedRevision())
                    .setError(running == null ? "" : running.formerSource().error())
                    .build();
        }
        long synced = Math.max(now.getSyncedMillis(), lag.syncedMillis());
        status.setSourceRevision(Math.max(revision, lag.sourceRevision()))
                .setLagMillis(Math.max(0, System.currentTimeMillis() - (synced > 0 ? synced : startMillis)));
        if (!now.getStopReason().isEmpty()) {
            status.setState(State.STOPPED).setError(now.getStopReason());
        } else if (running == null) {
            status.setState(State.DISCONNECTED)
                    .setError(source.isEmpty() ? "the leader runs without --standby-of" : "the leader is starting");
        } else {
            status.setState(running.state()).setError(running.error());
        }
        return status.build();
    }

    @Override
    public void close() {
        SessionLoop running = loop;
        if (running != null) {
            running.close();
        }
    }
}
