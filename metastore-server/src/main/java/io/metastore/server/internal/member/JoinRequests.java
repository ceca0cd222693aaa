package io.metastore.server.internal.member;

import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.internal.concurrent.Completions;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.Requester;
import io.metastore.server.internal.replication.cluster.Membership;
import io.metastore.storage.cluster.Member;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Responds to the servers that wait in {@link BootstrapMachine}. The leader adds them as learners, as {@link JoinRule}
 * decides. Thread-safe.
 */
public final class JoinRequests {
    private static final Logger LOG = LoggerFactory.getLogger(JoinRequests.class);

    private record Running(Replica replica, Membership membership, Executor worker) {}

    private final boolean automatic;
    private final boolean needsHttps;
    private final int maxLearners;

    /** Requests are not queued, because a late one could replace the member that an earlier one has added. */
    private final AtomicBoolean busy = new AtomicBoolean();

    private volatile @Nullable Running running;

    public JoinRequests(ServerConfig config) {
        this.automatic = config.initialCluster().automatic();
        this.needsHttps = config.peers().verifiesCertificates();
        this.maxLearners = config.maxLearners();
    }

    /** Starts accepting requests to join, which the worker runs. */
    public void start(Replica replica, Membership membership, Executor worker) {
        running = new Running(replica, membership, worker);
    }

    /** @param verified whether the caller has shown the peer secret or a trusted peer certificate */
    CompletableFuture<MembersResponse> answer(
            MembersRequest request, boolean verified, Supplier<MembersResponse> list) {
        Running now = running;
        boolean leads = now != null && now.replica.raft().leadership().self();
        Supplier<MembersResponse.Builder> response =
                () -> list.get().toBuilder().setLeader(leads);
        if (!request.hasJoin()) {
            return CompletableFuture.completedFuture(response.get().build());
        }
        CompletableFuture<Long> joined;
        if (now == null || !leads) {
            joined = refused("the leader has changed");
        } else if (request.getClusterId() != 0
                && request.getClusterId() != list.get().getClusterId()) {
            joined = refused("this address now belongs to another cluster");
        } else if (!busy.compareAndSet(false, true)) {
            joined = refused("the leader is adding another member");
        } else {
            // The read confirms the quorum, and that the member list is current.
            joined = CompletableFuture.completedFuture(now.replica.raft().reads())
                    .thenComposeAsync(ReadGate::passed, now.worker)
                    .thenComposeAsync(done -> join(now, Member.fromProto(request.getJoin()), verified), now.worker)
                    .whenComplete((id, failure) -> busy.set(false));
        }
        return joined.handle((id, failure) -> failure == null
                ? response.get().setJoinedId(id).build()
                : response.get().setJoinRefusal(reasonOf(failure)).build());
    }

    private CompletableFuture<Long> join(Running now, Member joiner, boolean verified) {
        Membership.requirePeerUrls(joiner.peerUrls());
        Replica replica = now.replica;
        JoinRule rule = new JoinRule(
                automatic,
                verified,
                needsHttps,
                maxLearners,
                id -> id == replica.memberId() || replica.peers().isConnected(id),
                now.membership::isReady);
        JoinRule.Decision decision = rule.decide(replica.state().members().members(), joiner);
        if (decision instanceof JoinRule.Refuse refuse) {
            return refused(refuse.reason());
        }
        if (decision instanceof JoinRule.Reuse reuse) {
            return CompletableFuture.completedFuture(reuse.id());
        }
        long lost = ((JoinRule.Add) decision).replaced();
        CompletableFuture<Void> vacated = lost == 0
                ? CompletableFuture.completedFuture(null)
                : now.membership
                        .remove(Requester.MEMBER, lost)
                        .thenRun(() -> LOG.warn(
                                "removed a member that has lost its data member={} name={}",
                                Long.toHexString(lost),
                                joiner.name()));
        return vacated.thenComposeAsync(done -> now.membership.admit(joiner.peerUrls()), now.worker)
                .thenApply(added -> {
                    LOG.info(
                            "added a learner at its own request member={} urls={}",
                            Long.toHexString(added.id()),
                            added.peerUrls());
                    return added.id();
                });
    }

    private static CompletableFuture<Long> refused(String reason) {
        return CompletableFuture.failedFuture(new IllegalStateException(reason));
    }

    private static String reasonOf(Throwable failure) {
        return String.valueOf(Completions.causeOf(failure).getMessage());
    }
}
