package io.metastore.server.cluster;

import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.replication.Replica;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Responds to the servers that wait in {@link AutoBootstrap}. The leader adds them as learners, with the same calls and
 * checks as an operator's requests. It keeps no state between requests, so either side can crash after any step.
 * Thread-safe.
 */
public final class JoinRequests {
    static final String NOT_OPTED_IN =
            "the running members must use --initial-cluster-state=auto too; otherwise add this"
                    + " member with etcdctl member add";

    private static final Logger LOG = LoggerFactory.getLogger(JoinRequests.class);

    private record Running(Replica replica, Membership membership, Executor worker) {}

    private final boolean automatic;
    private final BooleanSupplier noData;

    /** Requests are not queued, because a late one could replace the member that an earlier one has added. */
    private final AtomicBoolean busy = new AtomicBoolean();

    private volatile @Nullable Running running;

    public JoinRequests(ServerConfig config, BooleanSupplier noData) {
        this.automatic = config.initialCluster().automatic();
        this.noData = noData;
    }

    /** Starts accepting requests to join, which the worker runs. */
    public void start(Replica replica, Membership membership, Executor worker) {
        running = new Running(replica, membership, worker);
    }

    /** @param verified whether the caller has presented a trusted peer certificate */
    CompletableFuture<MembersResponse> answer(
            MembersRequest request, boolean verified, Supplier<MembersResponse> list) {
        Running now = running;
        boolean leads = now != null && now.replica.raft().leadership().self();
        Supplier<MembersResponse.Builder> response = () -> list.get().toBuilder()
                .setAutomatic(automatic)
                .setNoData(noData.getAsBoolean())
                .setLeader(leads);
        if (!request.hasJoin()) {
            return CompletableFuture.completedFuture(response.get().build());
        }
        CompletableFuture<Long> joined;
        if (now == null || !leads) {
            joined = refused("the leader has changed");
        } else if (!busy.compareAndSet(false, true)) {
            joined = refused("the leader is adding another member");
        } else {
            joined = CompletableFuture.completedFuture(now)
                    .thenComposeAsync(JoinRequests::caughtUp, now.worker)
                    .thenComposeAsync(done -> join(now, Member.fromProto(request.getJoin()), verified), now.worker)
                    .whenComplete((id, failure) -> busy.set(false));
        }
        return joined.handle((id, failure) -> failure == null
                ? response.get().setJoinedId(id).build()
                : response.get().setJoinRefusal(reasonOf(failure)).build());
    }

    /** Confirms the quorum, and that the member list is current. */
    private static CompletableFuture<Void> caughtUp(Running now) {
        CompletableFuture<Void> applied = new CompletableFuture<>();
        now.replica.raft().reads().pass(() -> applied.complete(null), applied::completeExceptionally);
        return applied;
    }

    private CompletableFuture<Long> join(Running now, Member joiner, boolean verified) {
        Membership.requirePeerUrls(joiner.peerUrls());
        MemberStore members = now.replica.state().members();
        List<Member> earlier = members.members().stream()
                .filter(member -> member.name().equals(joiner.name())
                        || !Collections.disjoint(member.peerUrls(), joiner.peerUrls()))
                .toList();
        if (earlier.size() == 1 && isReservedFor(earlier.get(0), joiner.peerUrls())) {
            return CompletableFuture.completedFuture(earlier.get(0).id());
        }
        if (!automatic) {
            return refused(NOT_OPTED_IN);
        }
        if (!verified && now.replica.state().auth().state().enabled()) {
            return refused("authentication is enabled, so joining needs a verified peer certificate"
                    + " (--peer-trusted-ca-file); otherwise run etcdctl member remove and member add as root");
        }
        for (Member member : earlier) {
            if (!member.name().equals(joiner.name()) || !hasUrls(member, joiner.peerUrls())) {
                return refused(member + " has this name or peer URL, but not both; remove it, or change the flags");
            }
            if (member.id() == now.replica.memberId() || now.replica.peers().isConnected(member.id())) {
                return refused(member + " is still running");
            }
        }
        CompletableFuture<Void> vacated = CompletableFuture.completedFuture(null);
        if (!earlier.isEmpty()) {
            long lost = earlier.get(0).id();
            vacated = now.membership
                    .remove(lost)
                    .thenRun(() -> LOG.warn(
                            "removed a member that has lost its data member={} name={}",
                            Long.toHexString(lost),
                            joiner.name()));
        }
        return vacated.thenComposeAsync(done -> now.membership.add(joiner.peerUrls(), true), now.worker)
                .thenApply(added -> {
                    LOG.info(
                            "added a learner at its own request member={} urls={}",
                            Long.toHexString(added.id()),
                            added.peerUrls());
                    return added.id();
                });
    }

    /**
     * Whether an operator or an earlier request has added this member, and it has not started. Such a member has never
     * voted. An initial member may have, but it has a name from the beginning.
     */
    static boolean isReservedFor(Member member, List<String> peerUrls) {
        return !member.hasStarted() && hasUrls(member, peerUrls);
    }

    private static boolean hasUrls(Member member, List<String> peerUrls) {
        return Set.copyOf(member.peerUrls()).equals(Set.copyOf(peerUrls));
    }

    private static CompletableFuture<Long> refused(String reason) {
        return CompletableFuture.failedFuture(new IllegalStateException(reason));
    }

    private static String reasonOf(Throwable failure) {
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : null;
        return String.valueOf((cause == null ? failure : cause).getMessage());
    }
}
