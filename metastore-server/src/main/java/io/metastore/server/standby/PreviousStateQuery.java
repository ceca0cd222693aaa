package io.metastore.server.standby;

import io.metastore.api.standby.PreviousState;
import io.metastore.api.standby.StandbyStatusResponse;
import io.metastore.server.replication.Replica;
import io.metastore.storage.cluster.Member;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Collects the {@link PreviousStates} of all members, since any of them may have led during a seed. Thread-safe. */
final class PreviousStateQuery {
    private static final Logger LOG = LoggerFactory.getLogger(PreviousStateQuery.class);
    private static final String METHOD = "StandbyPreviousStates";

    private final Replica replica;
    private final PreviousStates local;
    private final Executor disk;
    private final Duration timeout;

    PreviousStateQuery(Replica replica, PreviousStates local, Executor disk, Duration timeout) {
        this.replica = replica;
        this.local = local;
        this.disk = disk;
        this.timeout = timeout;
        LeaderCall.register(replica, METHOD, request -> listLocal());
    }

    /** Omits the members that are unreachable, or too old to know the request. */
    CompletableFuture<List<PreviousState>> all() {
        List<CompletableFuture<List<PreviousState>>> lists =
                replica.state().members().members().stream().map(this::of).toList();
        return CompletableFuture.allOf(lists.toArray(CompletableFuture[]::new)).thenApply(done -> lists.stream()
                .flatMap(list -> list.join().stream())
                .sorted(Comparator.comparingLong(PreviousState::getRevision))
                .toList());
    }

    private CompletableFuture<List<PreviousState>> of(Member member) {
        return CompletableFuture.completedFuture(member.id())
                .thenCompose(id ->
                        id == replica.memberId() ? listLocal() : replica.peers().call(id, METHOD, new byte[0], timeout))
                .thenApply(body ->
                        LeaderCall.parse(StandbyStatusResponse.parser(), body).getPreviousStatesList())
                .exceptionally(failure -> {
                    LOG.debug("cannot list previous states member={}", member.name(), failure);
                    return List.of();
                });
    }

    private CompletableFuture<byte[]> listLocal() {
        return CompletableFuture.supplyAsync(
                () -> StandbyStatusResponse.newBuilder()
                        .addAllPreviousStates(local.list())
                        .build()
                        .toByteArray(),
                disk);
    }
}
