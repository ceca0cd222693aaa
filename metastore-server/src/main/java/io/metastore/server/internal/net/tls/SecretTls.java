package io.metastore.server.internal.net.tls;

import io.metastore.internal.tls.CredentialFiles;
import io.metastore.internal.tls.PeerSecrets;
import io.metastore.internal.tls.PresentedChain;
import io.metastore.internal.tls.TextFiles;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.PublicKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Mutual TLS 1.3 between members that share a secret, for both directions. The key pair lasts as long as the process, and is never
 * stored. Thread-safe.
 *
 * <p>A connection stays open while its peer has proved a current secret. A later handshake with the same public key counts for the
 * open connections too, so a rotation closes none of them.
 */
public final class SecretTls implements InboundTls {
    private static final Logger LOG = LoggerFactory.getLogger(SecretTls.class);

    public static final String OTHER_SECRET = "the peer has another peer secret; give all members the same one";

    /** A dialer offers this ALPN protocol, which tells it from an HTTPS probe when a handshake fails. No listener selects it. */
    private static final String PROTOCOL = "metastore-peer-secret";

    private static final ApplicationProtocolConfig OFFER = new ApplicationProtocolConfig(
            ApplicationProtocolConfig.Protocol.ALPN,
            ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
            ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
            PROTOCOL);

    private record Loaded(PeerSecrets secrets, SslContext server, SslContext client) {}

    private record Peer(PublicKey key, Set<String> proven) {}

    /** Null unless the secrets can be read again. */
    private final @Nullable Path file;

    private final KeyPair pair;
    private final SecretCertificates certificates = new SecretCertificates(this::secrets);
    private final Map<Channel, Peer> connections = new ConcurrentHashMap<>();
    private volatile Loaded loaded;
    private volatile boolean required;

    /** Guarded by this. */
    private List<String> loggedProblems = List.of();

    private SecretTls(PeerSecrets secrets, @Nullable Path file) throws IOException {
        this.file = file;
        try {
            this.pair = SecretCertificates.newKeyPair();
            this.loaded = load(secrets, pair, certificates);
        } catch (GeneralSecurityException unsupported) {
            throw new IOException("cannot create a certificate for the peer secret: " + unsupported, unsupported);
        }
        LOG.info("using the peer secrets fingerprints={}", secrets.fingerprints());
    }

    /** Uses secrets that never change. */
    public static SecretTls of(PeerSecrets secrets) throws IOException {
        return new SecretTls(secrets, null);
    }

    /**
     * Uses the secrets of a file. A pipe is read only once.
     *
     * @throws IOException if the file is unusable, with a message for the operator
     */
    public static SecretTls from(Path file) throws IOException {
        try {
            return new SecretTls(PeerSecrets.parse(read(file)), Files.isRegularFile(file) ? file : null);
        } catch (IllegalArgumentException invalid) {
            throw new IOException("--peer-secret-file " + file + ": " + invalid.getMessage(), invalid);
        }
    }

    private static String read(Path file) throws IOException {
        try {
            return TextFiles.decode(CredentialFiles.read(file));
        } catch (IOException unreadable) {
            throw new IOException("--peer-secret-file cannot be read: " + unreadable, unreadable);
        }
    }

    private static Loaded load(PeerSecrets secrets, KeyPair pair, SecretCertificates trust)
            throws GeneralSecurityException, SSLException {
        KeyManagerFactory own = PresentedChain.of(pair.getPrivate(), SecretCertificates.issue(pair, secrets));
        return new Loaded(
                secrets,
                build(SslContextBuilder.forServer(own).clientAuth(ClientAuth.REQUIRE), trust),
                build(
                        SslContextBuilder.forClient()
                                .keyManager(own)
                                .endpointIdentificationAlgorithm(null)
                                .applicationProtocolConfig(OFFER),
                        trust));
    }

    private static SslContext build(SslContextBuilder builder, SecretCertificates trust) throws SSLException {
        return builder.sslProvider(Contexts.hasBoringSsl() ? SslProvider.OPENSSL : SslProvider.JDK)
                .protocols("TLSv1.3")
                .trustManager(trust)
                .build();
    }

    /** Whether these first bytes of a ClientHello come from a member with a peer secret, whichever that is. */
    public static boolean isOfferedIn(ByteBuf hello) {
        return hello.toString(StandardCharsets.ISO_8859_1).contains(PROTOCOL);
    }

    public PeerSecrets secrets() {
        return loaded.secrets;
    }

    /** Whether this member neither accepts nor opens plaintext connections. */
    public boolean isRequired() {
        return required;
    }

    public void setRequired(boolean value) {
        required = value;
    }

    /**
     * Reads the file again, and closes the connections that have proved only deleted secrets. Only its valid lines count. A file
     * without any changes nothing, because all members may read it, and would lose each other.
     */
    public synchronized void reload() {
        if (file == null) {
            return;
        }
        List<String> problems = new ArrayList<>();
        try {
            PeerSecrets secrets = PeerSecrets.validIn(read(file), problems::add);
            if (!secrets.values().isEmpty() && !secrets.equals(secrets())) {
                loaded = load(secrets, pair, certificates);
                LOG.info("the peer secrets have changed file={} fingerprints={}", file, secrets.fingerprints());
            }
        } catch (IOException | GeneralSecurityException unusable) {
            problems.add(String.valueOf(unusable.getMessage()));
        }
        if (!problems.isEmpty() && !problems.equals(loggedProblems)) {
            LOG.error(
                    "the peer secret file has errors; using its valid secrets, or else the previous ones fingerprints={} errors={}",
                    secrets().fingerprints(),
                    problems);
        }
        loggedProblems = problems;
        connections.forEach((channel, peer) -> {
            if (Collections.disjoint(peer.proven, secrets().values())) {
                LOG.warn("closing a connection whose peer secret was deleted remote-addr={}", channel.remoteAddress());
                close(channel);
            }
        });
    }

    private static void close(Channel channel) {
        channel.eventLoop().execute(() -> TrustMonitor.close(channel));
    }

    /** Creates the handler of an outbound connection from the current file. It resumes no session, because it names no host. Blocks. */
    public SslHandler newClientHandler(ByteBufAllocator allocator) {
        reload();
        return loaded.client.newHandler(allocator);
    }

    /** Starts the handshake of a handler from {@link #newClientHandler}. */
    public void secure(Channel channel, SslHandler handler) {
        handler.handshakeFuture().addListener(done -> {
            if (done.isSuccess()) {
                try {
                    monitor(channel, handler.engine().getSession());
                } catch (CertificateException deletedMeanwhile) {
                    close(channel);
                }
            }
        });
        channel.pipeline().addFirst(handler);
    }

    @Override
    public SslHandler newHandler(Channel channel, ByteBuf hello, Executor tasks) {
        return loaded.server.newHandler(channel.alloc(), tasks);
    }

    @Override
    public boolean verifiesClients() {
        return true;
    }

    @Override
    public @Nullable String checkClient(Channel channel, SSLSession session) throws CertificateException {
        monitor(channel, session);
        return null;
    }

    private void monitor(Channel channel, SSLSession session) throws CertificateException {
        X509Certificate leaf = ClientCertificates.chainOf(session)[0];
        PublicKey key = leaf.getPublicKey();
        Set<String> proven = new HashSet<>(certificates.verify(leaf));
        synchronized (connections) {
            connections.values().stream()
                    .filter(peer -> peer.key.equals(key))
                    .forEach(peer -> proven.addAll(peer.proven));
            proven.retainAll(secrets().values());
            Peer updated = new Peer(key, proven);
            connections.replaceAll((open, peer) -> peer.key.equals(key) ? updated : peer);
            connections.put(channel, updated);
        }
        channel.closeFuture().addListener(closed -> connections.remove(channel));
    }
}
