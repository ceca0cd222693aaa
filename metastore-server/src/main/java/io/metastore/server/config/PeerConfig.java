package io.metastore.server.config;

import io.metastore.server.config.Listener.Traffic;
import io.metastore.server.config.value.CipherSuites;
import io.metastore.server.config.value.SelfSigned;
import io.metastore.server.config.value.TlsConfig;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The peer listeners and the peer TLS configuration (etcd: server/embed/config.go, PeerSelfCert; client/pkg/transport).
 *
 * @param secretFile null without {@code --peer-secret-file}
 * @param leaderPriority this member's rank among its peers: a leader hands over to a healthy voter with a higher value
 */
public record PeerConfig(
        List<URI> urls, TlsConfig tls, @Nullable Path secretFile, int leaderPriority) {

    public static final String SECRET_CONFLICT =
            "a peer secret brings its own TLS: use neither --peer-cert-file nor --peer-auto-tls."
                    + " If the running members have those flags, remove the secret instead";

    public PeerConfig {
        urls = List.copyOf(urls);
    }

    static PeerConfig from(TypedOptions typed, List<URI> urls, Path dataDir, int certYears) {
        Options options = typed.options();
        TlsConfig tls = isSelfSigned(options) ? selfSigned(options, urls, dataDir, certYears) : withFiles(typed);
        SecurityFlags.checkPeers(typed, isSelfSigned(options), hasCertificate(options));
        Path secretFile = TlsOptions.path(options, Flag.PEER_SECRET_FILE);
        for (URI url : urls) {
            if (TlsOptions.isTls(url) && !tls.hasServerCertificate() && secretFile == null) {
                typed.problems()
                        .add(
                                "cannot listen on TLS for %s: KeyFile and CertFile are not presented (--peer-cert-file, --peer-key-file)"
                                        .formatted(url));
            }
        }
        PeerConfig peers = new PeerConfig(
                urls, tls, secretFile, (int) typed.between(Flag.LEADER_PRIORITY, Integer.MIN_VALUE, Integer.MAX_VALUE));
        if (secretFile != null && !peers.fitsSecret()) {
            typed.problems().add(SECRET_CONFLICT);
        }
        return peers;
    }

    /** Whether every caller must present a trusted certificate. */
    public boolean verifiesCertificates() {
        return tls.requiresClientCertificate() && urls.stream().allMatch(TlsOptions::isTls);
    }

    /** Whether the settings leave TLS to a peer secret. */
    public boolean fitsSecret() {
        return !tls.hasServerCertificate();
    }

    /** As in etcd, an explicit certificate overrides --peer-auto-tls. */
    private static boolean isSelfSigned(Options options) {
        return FlagKind.asBool(options.get(Flag.PEER_AUTO_TLS)).orElse(false) && !hasCertificate(options);
    }

    private static boolean hasCertificate(Options options) {
        return !options.get(Flag.PEER_CERT_FILE).isEmpty()
                || !options.get(Flag.PEER_KEY_FILE).isEmpty();
    }

    private static TlsConfig selfSigned(Options options, List<URI> urls, Path dataDir, int certYears) {
        Path directory = dataDir.resolve("fixtures").resolve("peer");
        return TlsConfig.verifyingNobody(
                new SelfSigned(directory, TlsOptions.hosts(urls), certYears), cipherSuites(options), versions(options));
    }

    private static TlsConfig withFiles(TypedOptions typed) {
        Options options = typed.options();
        List<String> problems = typed.problems();
        return new TlsConfig(
                TlsOptions.certificate(options, Flag.PEER_CERT_FILE, Flag.PEER_KEY_FILE, problems),
                TlsOptions.certificate(options, Flag.PEER_CLIENT_CERT_FILE, Flag.PEER_CLIENT_KEY_FILE, problems),
                null,
                TlsOptions.path(options, Flag.PEER_TRUSTED_CA_FILE),
                typed.bool(Flag.PEER_CLIENT_CERT_AUTH),
                TlsOptions.path(options, Flag.PEER_CRL_FILE),
                TlsOptions.allowed(
                        options,
                        Flag.PEER_CERT_ALLOWED_HOSTNAME,
                        Flag.PEER_CERT_ALLOWED_CN,
                        Flag.PEER_CERT_ALLOWED_URI,
                        problems),
                !typed.bool(Flag.PEER_SKIP_CLIENT_SAN_VERIFICATION),
                cipherSuites(options),
                versions(options),
                false);
    }

    // ClientConfig reports errors in the next two settings, so they are dropped here.

    private static List<String> cipherSuites(Options options) {
        return CipherSuites.parse(TlsOptions.list(options, Flag.CIPHER_SUITES), new ArrayList<>());
    }

    private static List<String> versions(Options options) {
        return TlsOptions.versions(options, new ArrayList<>());
    }

    /** Returns the sockets to bind. An http and an https URL with the same address share one. */
    public List<Listener> listeners() {
        return Listener.sockets(urls, Traffic.GRPC);
    }
}
