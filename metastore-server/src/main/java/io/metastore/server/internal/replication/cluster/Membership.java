package io.metastore.server.internal.replication.cluster;

import com.google.common.base.Throwables;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.api.peer.MemberQuery;
import io.metastore.raft.RaftNode;
import io.metastore.server.config.value.HostPort;
import io.metastore.server.internal.net.peer.PeerMethod;
import io.metastore.server.internal.net.peer.PeerMethod.Body;
import io.metastore.server.internal.net.peer.PeerMethod.Codec;
import io.metastore.server.internal.net.peer.PeerNetwork;
import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.server.internal.replication.BlockingCalls;
import io.metastore.server.internal.replication.LeaderCalls;
import io.metastore.server.internal.replication.MembershipOrder;
import io.metastore.server.internal.replication.OutcomeListener;
import io.metastore.server.internal.replication.Proposer;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.replication.Requester;
import io.metastore.storage.cluster.ClusterIds;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;

/**
 * Changes the member list from any member. Promotions go to the leader, which alone knows a learner's progress (etcd:
 * server.go, AddMember and related methods). The leader checks each change again with its {@link #rule}. A change completes once the Raft configuration has advanced far enough for
 * it to be safe. Thread-safe.
 */
public final class Membership {
    private static final PeerMethod<MemberQuery, Body> PROMOTE =
            new PeerMethod<>("MemberPromote", Codec.of(MemberQuery.parser()), Codec.EMPTY);
    /** A learner must have this much of the leader's log (etcd: server.go, readyPercentThreshold). */
    private static final double READY = 0.9;

    /** Heartbeat intervals for the next heartbeat and its response. */
    private static final int PROGRESS_HEARTBEATS = 3;

    /** A connection counts towards the quorum after this time. */
    private static final Duration HEALTHY_FOR = Duration.ofSeconds(5);

    private static final long POLL_MILLIS = 20;

    private final MemberStore members;
    private final RaftNode raft;
    private final PeerNetwork peers;
    private final Proposer proposer;
    private final LeaderCalls.Method<MemberQuery, Body> promotion;
    private final BlockingCalls blocking;
    private final Settings settings;
    private final LongAdder promotions = new LongAdder();
    private final Map<EtcdError, LongAdder> failedPromotions = new ConcurrentHashMap<>();

    /**
     * Reconfiguration settings.
     *
     * @param strict whether changes that could cost the quorum are refused
     * @param foreignUrls the peer URLs that the list had for this member at its start, if it runs alone at others; else empty
     */
    public record Settings(
            long self,
            int maxLearners,
            boolean strict,
            Duration timeout,
            Duration heartbeat,
            InstantSource clock,
            List<URI> foreignUrls) {}

    public Membership(
            MemberStore members,
            RaftNode raft,
            PeerNetwork peers,
            LeaderCalls leader,
            Proposer proposer,
            BlockingCalls blocking,
            Settings settings) {
        this.members = members;
        this.raft = raft;
        this.peers = peers;
        this.proposer = proposer;
        this.blocking = blocking;
        this.settings = settings;
        this.promotion = leader.register(PROMOTE, query -> blocking.call(() -> promoteAsLeader(query.getId())));
    }

    /** The check of the changes that this member appends as leader. */
    public MembershipOrder.Rule rule() {
        return new ChangeRule(new LeaderState(), settings.strict());
    }

    private ReconfigChecks checks() {
        return new ReconfigChecks(
                members.members(), id -> isConnectedFor(id, Duration.ZERO), id -> isConnectedFor(id, HEALTHY_FOR));
    }

    private boolean isConnectedFor(long id, Duration time) {
        Duration connected = peers.connectedFor(id);
        return id == settings.self() || (connected != null && connected.compareTo(time) >= 0);
    }

    /** Throws if the URLs are not valid peer URLs. */
    public static void requirePeerUrls(List<String> urls) {
        if (!arePeerUrls(urls.stream().map(String::trim).toList())) {
            throw EtcdError.MEMBER_BAD_URLS.exception();
        }
    }

    /** Completes with the new member. Its URLs have passed {@link #requirePeerUrls}. */
    public CompletableFuture<Member> add(Requester requester, List<String> peerUrls, boolean learner) {
        EtcdError refusal = settings.strict() ? checks().refusalToAdd(learner) : null;
        return refusal == null ? add(requester, peerUrls, learner, settings.maxLearners()) : refused(refusal);
    }

    /** Adds a running server that {@code JoinRule} has admitted. It votes only once it has caught up, so the quorum is safe. */
    public CompletableFuture<Member> admit(List<String> peerUrls) {
        return add(Requester.MEMBER, peerUrls, true, Integer.MAX_VALUE);
    }

    private CompletableFuture<Member> add(
            Requester requester, List<String> peerUrls, boolean learner, int maxLearners) {
        if (isListedAtForeignUrls()) {
            // The new member would dial those URLs, where the original of this copy may run.
            return CompletableFuture.failedFuture(Status.FAILED_PRECONDITION
                    .withDescription("metastore: this member does not run at its peer URLs " + settings.foreignUrls()
                            + "; correct them with etcdctl member update, or set --initial-advertise-peer-urls to them")
                    .asRuntimeException());
        }
        List<String> urls = peerUrls.stream().map(String::trim).sorted().toList();
        long id = ClusterIds.ofAddedMember(urls, settings.clock().instant().getEpochSecond());
        Member added = new Member(id, "", urls, List.of(), learner);
        return committed(requester, new Command.AddMember(added, maxLearners)).thenApply(done -> added);
    }

    private boolean isListedAtForeignUrls() {
        return members.find(settings.self())
                .filter(self -> PeerUrls.overlap(PeerUrls.of(self), settings.foreignUrls()))
                .isPresent();
    }

    public CompletableFuture<Void> promote(long id) {
        return promote(Requester.MEMBER, id);
    }

    public CompletableFuture<Void> remove(Requester requester, long id) {
        EtcdError refusal = settings.strict() ? checks().refusalToRemove(id) : null;
        if (refusal != null) {
            return refused(refusal);
        }
        return blocking.run(() -> {
            committed(requester, new Command.RemoveMember(id)).get();
            awaitUntil(() -> isRemovalComplete(id), settings.timeout());
        });
    }

    /** A member learns of its own removal from peers. It stops shortly afterwards, which leaves time to respond. */
    private boolean isRemovalComplete(long id) {
        return !raft.isNeeded(id) || (id == settings.self() && peers.isRemoved());
    }

    /** Rejects invalid URLs, which crash etcd. */
    public CompletableFuture<Void> update(Requester requester, long id, List<String> peerUrls) {
        if (members.find(id).isPresent() && !arePeerUrls(peerUrls)) {
            return refused(EtcdError.MEMBER_BAD_URLS);
        }
        return committed(requester, new Command.UpdateMember(id, peerUrls));
    }

    public CompletableFuture<Void> promote(Requester requester, long id) {
        boolean wasLearner = members.find(id).map(Member::learner).orElse(false);
        AtomicBoolean repeated = new AtomicBoolean();
        MemberQuery query = MemberQuery.newBuilder().setId(id).build();
        return blocking.run(() -> {
            try {
                promotion
                        .call(query, settings.timeout(), requester, () -> repeated.set(true))
                        .get();
                ReadGate.passed(raft.reads()).get();
            } catch (ExecutionException refusal) {
                // A repeated request is refused if its earlier attempt has committed.
                if (!(wasLearner && repeated.get() && isPromoted(id))) {
                    throw refusal;
                }
                awaitUntil(() -> raft.isCommittedVoter(id), settings.timeout());
            }
        });
    }

    private boolean isPromoted(long id) throws InterruptedException, ExecutionException {
        ReadGate.passed(raft.reads()).get();
        return members.find(id).filter(member -> !member.learner()).isPresent();
    }

    private Body promoteAsLeader(long id) throws InterruptedException, ExecutionException {
        awaitUntil(() -> !mayHaveCaughtUp(id), settings.heartbeat().multipliedBy(PROGRESS_HEARTBEATS));
        if (!raft.leadership().self()) {
            throw EtcdError.NO_LEADER.exception();
        }
        try {
            Member known = members.find(id).orElseThrow(EtcdError.MEMBER_NOT_FOUND::exception);
            if (known.learner() && !isReady(id)) {
                throw EtcdError.LEARNER_NOT_READY.exception();
            }
            proposer.submitOnce(new Command.PromoteMember(id)).get().orThrow();
        } catch (EtcdException | ExecutionException failure) {
            if (Throwables.getRootCause(failure) instanceof EtcdException known) {
                failedPromotions
                        .computeIfAbsent(known.error(), _ -> new LongAdder())
                        .increment();
            }
            throw failure;
        }
        awaitUntil(() -> raft.isCommittedVoter(id), settings.timeout());
        promotions.increment();
        return Body.NONE;
    }

    /** Learners that this member has promoted as leader. */
    public long promotions() {
        return promotions.sum();
    }

    /** How often this member, as leader, has refused to promote a learner, by reason. */
    public Map<EtcdError, LongAdder> failedPromotions() {
        return failedPromotions;
    }

    public boolean isReady(long learner) {
        OptionalLong last = raft.lastLogIndexOf(learner);
        return peers.connectedFor(learner) != null
                && last.isPresent()
                && last.getAsLong() >= READY * raft.lastLogIndex();
    }

    /** Whether a running learner may only seem to lag: the leader learns its progress from heartbeat responses. */
    private boolean mayHaveCaughtUp(long id) {
        return raft.leadership().self()
                && members.find(id)
                        .filter(Member::learner)
                        .filter(Member::hasStarted)
                        .isPresent()
                && peers.connectedFor(id) != null
                && !isReady(id);
    }

    private CompletableFuture<Void> committed(Requester requester, Command command) {
        CompletableFuture<Outcome> outcome = new CompletableFuture<>();
        // The leader refuses an entry as a whole.
        proposer.submitAlone(command, OutcomeListener.completing(outcome, requester));
        return outcome.thenAccept(Outcome::orThrow);
    }

    /** Returns when the condition holds or the timeout elapses. A timeout is not a failure: the change is usually committed already. */
    private static void awaitUntil(BooleanSupplier condition, Duration timeout) throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!condition.getAsBoolean() && System.nanoTime() - deadline < 0) {
            Thread.sleep(POLL_MILLIS);
        }
    }

    private static boolean arePeerUrls(List<String> urls) {
        return !urls.isEmpty() && urls.stream().allMatch(Membership::isPeerUrl);
    }

    private static boolean isPeerUrl(String text) {
        try {
            URI url = new URI(text);
            String path = url.getPath();
            return ("http".equals(url.getScheme()) || "https".equals(url.getScheme()))
                    && HostPort.of(url).isPresent()
                    && (path == null || path.isEmpty());
        } catch (URISyntaxException malformed) {
            return false;
        }
    }

    private static <T> CompletableFuture<T> refused(EtcdError error) {
        return CompletableFuture.failedFuture(error.exception());
    }

    private final class LeaderState implements ChangeRule.Leader {
        @Override
        public List<Member> members() {
            return members.members();
        }

        @Override
        public Set<Long> raftVoters() {
            return raft.members().voters();
        }

        @Override
        public boolean isRemovalInFlight() {
            return members.removed().stream().anyMatch(raft::isNeeded);
        }

        @Override
        public boolean reaches(long member) {
            return isConnectedFor(member, Duration.ZERO);
        }
    }
}
