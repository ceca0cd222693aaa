package io.metastore.server.standby;

import io.metastore.server.replication.Replica;
import io.metastore.storage.cluster.Member;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Probes the source from every member, because a firewall may reject only the leader's connections. Thread-safe. */
final class SourceSearch {
    private static final Logger LOG = LoggerFactory.getLogger(SourceSearch.class);
    private static final String METHOD = "StandbySourceSearch";

    private final Replica replica;
    private final SourceAddresses addresses;
    private final Duration timeout;

    /** @param probes runs the probes that the leader requests */
    SourceSearch(Replica replica, SourceAddresses addresses, Executor probes, Duration requestTimeout) {
        this.replica = replica;
        this.addresses = addresses;
        this.timeout = requestTimeout.plus(PortProbe.TIMEOUT);
        LeaderCall.register(replica, METHOD, request -> CompletableFuture.supplyAsync(this::probeForLeader, probes));
    }

    /** Returns why the source may be running. Other members count only if the source accepts their connection. */
    Optional<String> signOfLife(Scope scope) {
        List<CompletableFuture<String>> others = replica.state().members().members().stream()
                .filter(member -> member.id() != replica.memberId())
                .map(this::probeFrom)
                .toList();
        return probe(scope).map(PortProbe.Finding::text).or(() -> others.stream()
                .map(scope::await)
                .filter(sign -> !sign.isEmpty())
                .findFirst());
    }

    /** A member that is down, or too old to know the request, must not prevent the promotion. */
    private CompletableFuture<String> probeFrom(Member member) {
        return CompletableFuture.completedFuture(member.id())
                .thenCompose(id -> replica.peers().call(id, METHOD, new byte[0], timeout))
                .thenApply(sign -> sign.length == 0
                        ? ""
                        : new String(sign, StandardCharsets.UTF_8) + " from member " + member.name())
                .exceptionally(failure -> {
                    LOG.warn("member did not probe the source member={} error={}", member.name(), failure.getMessage());
                    return "";
                });
    }

    private byte[] probeForLeader() {
        return probe(new Scope(() -> {}))
                .filter(PortProbe.Finding::accepted)
                .map(PortProbe.Finding::text)
                .orElse("")
                .getBytes(StandardCharsets.UTF_8);
    }

    private Optional<PortProbe.Finding> probe(Scope scope) {
        return addresses.signOfLife(
                replica.state().members().members().stream()
                        .flatMap(member -> Stream.concat(member.peerUrls().stream(), member.clientUrls().stream()))
                        .toList(),
                scope);
    }
}
