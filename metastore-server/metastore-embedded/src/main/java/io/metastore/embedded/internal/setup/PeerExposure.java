package io.metastore.embedded.internal.setup;

import io.metastore.server.config.Flag;
import io.metastore.server.config.value.HostPort;
import java.net.URI;
import java.util.Map;
import java.util.stream.Stream;

/** Refuses a cluster that any host could join. Nothing else can tell a service's next instance from a stranger. */
public final class PeerExposure {
    private PeerExposure() {}

    /** Throws {@link IllegalArgumentException} if a peer URL outside loopback has neither a secret file nor mutual TLS. */
    public static void check(Map<Flag, String> flags) {
        if (!flags.getOrDefault(Flag.PEER_SECRET_FILE, "").isEmpty()) {
            return;
        }
        boolean verifies = !flags.getOrDefault(Flag.PEER_TRUSTED_CA_FILE, "").isEmpty();
        Stream.of(Flag.INITIAL_CLUSTER, Flag.INITIAL_ADVERTISE_PEER_URLS, Flag.LISTEN_PEER_URLS)
                .flatMap(flag -> Stream.of(flags.getOrDefault(flag, "").split(",")))
                .map(entry -> URI.create(entry.substring(entry.indexOf('=') + 1).strip()))
                .filter(url -> !(verifies && "https".equals(url.getScheme())))
                .flatMap(url -> HostPort.of(url).stream())
                .filter(address -> !address.isLoopback())
                .findFirst()
                .ifPresent(address -> {
                    throw new IllegalArgumentException(
                            "any host that reaches the peer port " + address.host() + ":" + address.port()
                                    + " could join and read all keys. Add .peerSecret(secret), or with Spring Boot metastore.peer-secret, with the same"
                                    + " output of openssl rand -hex 32 on every member. On a network that you trust, add .allowPlaintextPeers() or"
                                    + " metastore.allow-plaintext-peers=true instead");
                });
    }
}
