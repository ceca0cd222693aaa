package io.metastore.server.internal.replication.cluster;

import io.metastore.internal.concurrent.Completions;
import io.metastore.storage.cluster.Levels;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.state.StateMachine;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.LongFunction;

/** The level records of this member and of the peers that respond, merged. */
public record LevelPoll(Levels levels) {
    /** Blocks until each request has completed or timed out. */
    public static LevelPoll run(
            StateMachine state, long self, LongFunction<CompletableFuture<Optional<PeerStatus.Report>>> request)
            throws ExecutionException, InterruptedException {
        Levels levels = state.members().levels();
        List<Long> peers = state.members().members().stream()
                .filter(member -> member.id() != self && member.hasStarted())
                .map(Member::id)
                .toList();
        for (var report : Completions.callAll(peers, request::apply).get().values()) {
            levels = report.isPresent() ? levels.merge(report.get().levels()) : levels;
        }
        return new LevelPoll(levels);
    }
}
