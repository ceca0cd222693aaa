package io.metastore.server.internal.features.standby.following;

import io.metastore.api.standby.PreviousState;
import io.metastore.api.standby.StandbyStatusResponse;
import io.metastore.internal.concurrent.Completions;
import io.metastore.server.internal.net.peer.PeerMethod;
import io.metastore.server.internal.net.peer.PeerMethod.Body;
import io.metastore.server.internal.net.peer.PeerMethod.Codec;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.cluster.Member;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Collects the {@link PreviousStates} of all members, since any of them may have led during a seed. Thread-safe. */
public final class PreviousStateQuery {
    private static final Logger LOG = LoggerFactory.getLogger(PreviousStateQuery.class);
    private static final PeerMethod<Body, StandbyStatusResponse> LIST =
            PeerMethod.poll("StandbyPreviousStates", Codec.of(StandbyStatusResponse.parser()));

    private final Replica replica;
    private final PreviousStates local;
    private final Executor disk;
    private final Duration timeout;

    public PreviousStateQuery(Replica replica, PreviousStates local, Executor disk, Duration timeout) {
        this.replica = replica;
        this.local = local;
        this.disk = disk;
        this.timeout = timeout;
        LIST.serve(replica.peers(), none -> listLocal());
    }

    /** Omits the members that are unreachable. */
    public CompletableFuture<List<PreviousState>> all() {
        return Completions.callAll(replica.state().members().members(), this::of)
                .thenApply(lists -> lists.values().stream()
                        .flatMap(List::stream)
                        .sorted(Comparator.comparingLong(PreviousState::getRevision))
                        .toList());
    }

    private CompletableFuture<List<PreviousState>> of(Member member) {
        return CompletableFuture.completedFuture(member.id())
                .thenCompose(id ->
                        id == replica.memberId() ? listLocal() : LIST.call(replica.peers(), id, Body.NONE, timeout))
                .thenApply(StandbyStatusResponse::getPreviousStatesList)
                .exceptionally(failure -> {
                    LOG.debug("cannot list previous states member={}", member.name(), failure);
                    return List.of();
                });
    }

    private CompletableFuture<StandbyStatusResponse> listLocal() {
        return CompletableFuture.supplyAsync(
                () -> StandbyStatusResponse.newBuilder()
                        .addAllPreviousStates(local.list())
                        .build(),
                disk);
    }
}
