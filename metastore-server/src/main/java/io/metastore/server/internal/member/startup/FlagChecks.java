package io.metastore.server.internal.member.startup;

import io.metastore.internal.tls.PeerSecrets;
import io.metastore.server.config.Listener;
import io.metastore.server.config.PeerConfig;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.data.StartException.Kind;
import io.metastore.server.internal.base.memory.MemoryBudget;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The refusals that follow from the settings alone, beyond those of {@link ServerConfig}. Both a start and {@code
 * --print-config} run them, so they read no file and open no port.
 */
public final class FlagChecks {
    private FlagChecks() {}

    /**
     * Fails if the flags alone prevent a start.
     *
     * @param given the host application's peer secrets; null if it has none
     */
    public static void run(ServerConfig config, @Nullable PeerSecrets given) throws StartException {
        PeerConfig peers = config.peers();
        if (given != null && !peers.fitsSecret()) {
            throw new StartException(PeerConfig.SECRET_CONFLICT);
        }
        if (config.initialCluster().automatic()
                && given == null
                && peers.secretFile() == null
                && !peers.verifiesCertificates()) {
            throw new StartException("--initial-cluster-state=auto needs a peer secret or peer certificates with a CA,"
                    + " or any host could join and read all keys. " + remedyForAuto(peers));
        }
        if (config.storage().engine() == ServerConfig.StorageEngine.ROCKSDB) {
            var _ = EngineSettings.of(config, MemoryBudget.of(config).engineBytes());
        }
        var _ = AuthServices.parseTokenOptions(config);
        if (!config.reusePort()) {
            requireDistinctPorts(config);
        }
    }

    /** A member with a secret cannot reach peers that have other TLS, or that are behind an HTTP/2 proxy. */
    private static String remedyForAuto(PeerConfig peers) {
        String manual = "use --initial-cluster-state=new and etcdctl member add";
        if (peers.tls().isSelfSigned()) {
            return "To keep --peer-auto-tls, " + manual;
        }
        if (!peers.fitsSecret()) {
            return "Set --peer-trusted-ca-file and only https in --listen-peer-urls on every member, or " + manual;
        }
        return "Add --peer-secret-file=FILE, with the same file on every member, from"
                + " (umask 077; openssl rand -hex 32 >FILE). For plaintext peers, or with an HTTP/2 proxy between members, "
                + manual;
    }

    private static void requireDistinctPorts(ServerConfig config) throws StartException {
        Set<SocketAddress> taken = new HashSet<>();
        for (Listener listener : Stream.concat(
                        config.clients().listeners().stream(), config.peers().listeners().stream())
                .toList()) {
            if (listener.address() instanceof InetSocketAddress address
                    && address.getPort() != 0
                    && !taken.add(address)) {
                throw new StartException(
                        Kind.ADDRESS_UNAVAILABLE,
                        "two --listen-* flags have the address " + address + ": give each its own port",
                        null);
            }
        }
    }
}
