package io.metastore.server.standby;

import io.metastore.server.replication.Replica;
import io.metastore.storage.cluster.Member;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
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

    /**
     * Returns why the source may be running.
     *
     * @param skipped receives the other members that are down or cannot probe, which must not prevent a promotion
     */
    Optional<String> signOfLife(Scope scope, Consumer<String> skipped) {
        Map<Member, CompletableFuture<byte[]>> others = new LinkedHashMap<>();
        for (Member member : replica.state().members().members()) {
            if (member.id() != replica.memberId()) {
                others.put(
                        member, CompletableFuture.completedFuture(member.id()).thenCompose(id -> replica.peers()
                                .call(id, METHOD, new byte[0], timeout)));
            }
        }
        try {
            return probe(scope).or(() -> firstSign(others, scope, skipped));
        } catch (IOException failure) {
            return Optional.of("the leader cannot probe it: " + failure.getMessage());
        }
    }

    private static Optional<String> firstSign(
            Map<Member, CompletableFuture<byte[]>> probes, Scope scope, Consumer<String> skipped) {
        for (Map.Entry<Member, CompletableFuture<byte[]>> probe : probes.entrySet()) {
            Member member = probe.getKey();
            String name = member.hasStarted() ? member.name() : Long.toHexString(member.id());
            try {
                byte[] sign = scope.await(probe.getValue());
                if (sign.length > 0) {
                    return Optional.of("for member " + name + ", " + new String(sign, StandardCharsets.UTF_8));
                }
            } catch (RuntimeException failure) {
                scope.check();
                LOG.warn("member did not probe the source member={} error={}", name, failure.getMessage());
                skipped.accept(name);
            }
        }
        return Optional.empty();
    }

    private byte[] probeForLeader() {
        try {
            return probe(new Scope(() -> {})).orElse("").getBytes(StandardCharsets.UTF_8);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private Optional<String> probe(Scope scope) throws IOException {
        return addresses.signOfLife(
                replica.state().members().members().stream()
                        .flatMap(member -> Stream.concat(member.peerUrls().stream(), member.clientUrls().stream()))
                        .toList(),
                scope);
    }
}
