package io.metastore.server.internal.features.standby.promotion;

import io.metastore.server.internal.features.standby.source.PortProbe;
import io.metastore.server.internal.features.standby.source.Scope;
import io.metastore.server.internal.features.standby.source.SourceAddresses;
import io.metastore.server.internal.features.standby.source.StandbyException;
import io.metastore.server.internal.net.peer.PeerMethod;
import io.metastore.server.internal.net.peer.PeerMethod.Body;
import io.metastore.server.internal.net.peer.PeerMethod.Codec;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.cluster.Member;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Probes the source from every member, because a firewall may reject only the leader's connections. Thread-safe. */
public final class SourceSearch {
    private static final Logger LOG = LoggerFactory.getLogger(SourceSearch.class);
    private static final PeerMethod<Body, List<String>> PROBE = PeerMethod.poll("StandbySourceSearch", Codec.LINES);

    private final Replica replica;
    private final SourceAddresses addresses;
    private final Duration timeout;

    /** @param probes runs the probes that the leader requests */
    public SourceSearch(Replica replica, SourceAddresses addresses, Executor probes, Duration requestTimeout) {
        this.replica = replica;
        this.addresses = addresses;
        this.timeout = requestTimeout.plus(PortProbe.TIMEOUT);
        PROBE.serve(replica.peers(), none -> CompletableFuture.supplyAsync(this::probeForLeader, probes));
    }

    /**
     * Returns the address that accepts connections, if any member finds one.
     *
     * @param notes receives the addresses that could not be checked, and the members that could not probe
     */
    Optional<String> signOfLife(Scope scope, Consumer<String> notes) {
        Map<Member, CompletableFuture<List<String>>> others = new LinkedHashMap<>();
        for (Member member : replica.state().members().members()) {
            if (member.id() != replica.memberId()) {
                others.put(member, PROBE.call(replica.peers(), member.id(), Body.NONE, timeout));
            }
        }
        Set<String> unchecked = new LinkedHashSet<>();
        try {
            unchecked.addAll(probe(scope));
        } catch (SourceAddresses.NoneKnown unknown) {
            notes.accept("The leader did not probe the source: " + unknown.getMessage() + ".");
        } catch (IOException failure) {
            throw new StandbyException("the leader cannot probe the source (" + failure.getMessage()
                    + "): correct that, or add --ignore-source");
        }
        Optional<String> sign = accepting(unchecked).or(() -> firstSign(others, scope, unchecked, notes));
        if (sign.isEmpty()) {
            unchecked.forEach(finding -> notes.accept("Could not check the source: " + finding + "."));
        }
        return sign;
    }

    private static Optional<String> firstSign(
            Map<Member, CompletableFuture<List<String>>> probes,
            Scope scope,
            Set<String> unchecked,
            Consumer<String> notes) {
        for (Map.Entry<Member, CompletableFuture<List<String>>> probe : probes.entrySet()) {
            Member member = probe.getKey();
            String name = member.hasStarted() ? member.name() : Long.toHexString(member.id());
            try {
                List<String> findings = scope.await(probe.getValue());
                Optional<String> sign = accepting(findings);
                if (sign.isPresent()) {
                    return Optional.of("for member " + name + ", " + sign.get());
                }
                unchecked.addAll(findings);
            } catch (RuntimeException failure) {
                scope.check();
                LOG.warn("member did not probe the source member={} error={}", name, failure.getMessage());
                notes.accept("Member " + name + " did not probe the source.");
            }
        }
        return Optional.empty();
    }

    private static Optional<String> accepting(Collection<String> findings) {
        return findings.stream()
                .filter(finding -> finding.endsWith(PortProbe.ACCEPTS))
                .findFirst();
    }

    private List<String> probeForLeader() {
        try {
            return probe(new Scope(() -> {}));
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private List<String> probe(Scope scope) throws IOException {
        return addresses.probe(
                replica.state().members().members().stream()
                        .flatMap(member -> Stream.concat(member.peerUrls().stream(), member.clientUrls().stream()))
                        .toList(),
                scope);
    }
}
