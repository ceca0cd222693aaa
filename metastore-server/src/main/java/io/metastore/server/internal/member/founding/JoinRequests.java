package io.metastore.server.internal.member.founding;

import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.Requester;
import io.metastore.server.internal.replication.cluster.Membership;
import io.metastore.storage.cluster.Member;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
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
        this.maxLearners = config.membership().maxLearners();
    }

    /** Starts accepting requests to join, which block the worker. */
    public void start(Replica replica, Membership membership, Executor worker) {
        running = new Running(replica, membership, worker);
    }

    /**
     * Responds to a poll, or to a request to join. Does not block.
     *
     * @param verified whether the caller has shown the peer secret or a trusted peer certificate
     */
    public CompletableFuture<MembersResponse> answer(
            MembersRequest request, boolean verified, Supplier<MembersResponse> list) {
        Running now = running;
        boolean leads = now != null && now.replica.raft().leadership().self();
        Supplier<MembersResponse.Builder> response =
                () -> list.get().toBuilder().setLeader(leads);
        if (!request.hasJoin()) {
            return CompletableFuture.completedFuture(response.get().build());
        }
        String refusal;
        if (now == null || !leads) {
            refusal = "the leader has changed";
        } else if (request.getClusterId() != 0
                && request.getClusterId() != list.get().getClusterId()) {
            refusal = "this address now belongs to another cluster";
        } else if (!busy.compareAndSet(false, true)) {
            refusal = "the leader is adding another member";
        } else {
            return CompletableFuture.supplyAsync(
                    () -> tryToJoin(now, Member.fromProto(request.getJoin()), verified, response), now.worker);
        }
        return CompletableFuture.completedFuture(
                response.get().setJoinRefusal(refusal).build());
    }

    private MembersResponse tryToJoin(
            Running now, Member joiner, boolean verified, Supplier<MembersResponse.Builder> response) {
        try {
            long id = join(now.replica, now.membership, joiner, verified);
            return response.get().setJoinedId(id).build();
        } catch (ExecutionException | RuntimeException failure) {
            Throwable cause = failure instanceof ExecutionException
                    ? Objects.requireNonNullElse(failure.getCause(), failure)
                    : failure;
            return response.get()
                    .setJoinRefusal(String.valueOf(cause.getMessage()))
                    .build();
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return response.get().setJoinRefusal("the leader is stopping").build();
        } finally {
            busy.set(false);
        }
    }

    private long join(Replica replica, Membership membership, Member joiner, boolean verified)
            throws ExecutionException, InterruptedException {
        ReadGate.passed(replica.raft().reads()).get(); // confirms the quorum, and that the member list is current
        Membership.requirePeerUrls(joiner.peerUrls());
        JoinRule rule = new JoinRule(
                automatic,
                verified,
                needsHttps,
                maxLearners,
                id -> id == replica.memberId() || replica.peers().isConnected(id),
                membership::isReady);
        return switch (rule.decide(replica.state().members().members(), joiner)) {
            case JoinRule.Refuse(String reason) -> throw new IllegalStateException(reason);
            case JoinRule.Reuse(long id) -> id;
            case JoinRule.Add(long lost) -> {
                if (lost != 0) {
                    membership.remove(Requester.MEMBER, lost).get();
                    LOG.warn(
                            "removed a member that has lost its data member={} name={}",
                            Long.toHexString(lost),
                            joiner.name());
                }
                Member added = membership.admit(joiner.peerUrls()).get();
                LOG.info(
                        "added a learner at its own request member={} urls={}",
                        Long.toHexString(added.id()),
                        added.peerUrls());
                yield added.id();
            }
        };
    }
}
