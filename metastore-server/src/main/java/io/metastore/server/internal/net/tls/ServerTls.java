package io.metastore.server.internal.net.tls;

import io.metastore.internal.tls.ChainVerifier.Usage;
import io.metastore.internal.tls.MemberTrustManager;
import io.metastore.internal.tls.Pem;
import io.metastore.internal.tls.PresentedChain;
import io.metastore.internal.tls.ReloadedContext;
import io.metastore.internal.tls.TlsFiles;
import io.metastore.server.config.value.CertificateFiles;
import io.metastore.server.config.value.TlsConfig;
import io.metastore.server.internal.base.auth.SecretFiles;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Server-side TLS for client or peer ports. The certificate and CA files are checked on each new
 * connection, so changes apply without a restart ({@link ReloadedContext}).
 * <p>Thread-safe.
 */
public final class ServerTls implements InboundTls {
    private static final Logger LOG = LoggerFactory.getLogger(ServerTls.class);
    private static final long HANDSHAKE_SECONDS = 10;
    private static final ApplicationProtocolConfig PROTOCOLS = new ApplicationProtocolConfig(
            ApplicationProtocolConfig.Protocol.ALPN,
            ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
            ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
            "h2",
            "http/1.1");

    /** The files that verify a connection, which may be replaced during its handshake. */
    private static final AttributeKey<Loaded> LOADED = AttributeKey.valueOf(ServerTls.class, "loaded");

    private record Loaded(Contexts contexts, TrustDomains domains, List<X509Certificate> cas) {}

    private final TlsConfig config;
    private final Executor lookups;
    private final ClientCertificates clients;
    private final TrustMonitor monitor;
    private final ReloadedContext<Loaded> context;
    private final ProviderFallback fallback = new ProviderFallback();

    private ServerTls(TlsConfig config, CertificateFiles shown, Executor lookups) throws IOException {
        this.config = config;
        this.lookups = lookups;
        RevocationList revoked = new RevocationList(config.crl(), Usage.CLIENT, TrustDomains.applyTo(config));
        revoked.read();
        this.clients = new ClientCertificates(revoked, config.allowed(), config.uriAsUser());
        this.context = new ReloadedContext<>(
                shown.certificate(), shown.key(), config.trustedCa(), files -> context(config, shown, files));
        this.monitor = new TrustMonitor(revoked, () -> context.current().cas());
    }

    /**
     * Loads the TLS files.
     * @param lookups runs DNS lookups, which may take seconds; used only if addresses are verified
     * @throws IOException if the files are unusable, with a message for the operator
     */
    public static ServerTls load(TlsConfig config, Executor lookups) throws IOException {
        CertificateFiles shown = certificateOf(config);
        SecretFiles.warnIfShared(shown.key());
        return new ServerTls(config, shown, lookups);
    }

    private static CertificateFiles certificateOf(TlsConfig config) throws IOException {
        if (config.server() != null) {
            return config.server();
        }
        if (config.selfSigned() == null) {
            throw new IOException("TLS key/cert (--cert-file, --key-file) must be provided");
        }
        return config.selfSigned().files();
    }

    @Override
    public SslHandler newHandler(Channel channel, ByteBuf hello, Executor tasks) {
        Loaded loaded = context.current();
        channel.attr(LOADED).set(loaded);
        Contexts current = loaded.contexts();
        if (!config.requiresClientCertificate()) {
            return newHandler(current.preferred(), channel, tasks);
        }
        if (!isGrpcClient(hello)) {
            // The fallback needs a second connection. gRPC clients and peers reconnect; curl and browsers do not.
            return newHandler(current.jdk(), channel, tasks);
        }
        String host = channel.remoteAddress() instanceof InetSocketAddress address ? address.getHostString() : "";
        return fallback.newHandler(current, host, chosen -> newHandler(chosen, channel, tasks));
    }

    /** Searches for ALPN names instead of parsing the message, because a wrong result only selects the other provider. */
    private static boolean isGrpcClient(ByteBuf hello) {
        String bytes = hello.toString(StandardCharsets.ISO_8859_1);
        return bytes.contains("\2h2") && !bytes.contains("http/1.1");
    }

    private static SslHandler newHandler(SslContext current, Channel channel, Executor tasks) {
        SslHandler handler = current.newHandler(channel.alloc(), tasks);
        if (current instanceof JdkSslContext) {
            // Unlike Go and BoringSSL, the JDK lets TLS 1.2 clients renegotiate. That fails without cipher suites.
            handler.handshakeFuture().addListener(done -> {
                if (handler.engine().getSession().getProtocol().equals("TLSv1.2")) {
                    handler.engine().setEnabledCipherSuites(new String[0]);
                }
            });
        }
        handler.setHandshakeTimeout(HANDSHAKE_SECONDS, TimeUnit.SECONDS);
        return handler;
    }

    @Override
    public boolean verifiesClients() {
        return config.requiresClientCertificate();
    }

    @Override
    public @Nullable String checkClient(Channel channel, SSLSession session) throws CertificateException {
        if (!config.requiresClientCertificate()) {
            return null;
        }
        Loaded loaded = channel.attr(LOADED).get();
        X509Certificate[] chain = ClientCertificates.chainOf(session);
        String user = clients.check(
                chain,
                loaded.cas(),
                leaf -> TrustDomains.applyTo(config) && loaded.domains().isForeign(leaf));
        monitor.add(channel, chain, loaded.cas());
        return user;
    }

    @Override
    public @Nullable String describeClient(SSLSession session) {
        if (!config.requiresClientCertificate()) {
            return null;
        }
        try {
            X509Certificate leaf = (X509Certificate) session.getPeerCertificates()[0];
            return TrustDomains.applyTo(config)
                    ? CertificateNames.describeByUri(leaf)
                    : CertificateNames.describe(leaf);
        } catch (SSLPeerUnverifiedException | CertificateException nameless) {
            return null;
        }
    }

    @Override
    public CompletableFuture<Void> checkAddress(SSLSession session, SocketAddress caller) {
        if (!config.verifiesAddresses()
                || !config.requiresClientCertificate()
                || !(caller instanceof InetSocketAddress address)) {
            return CompletableFuture.completedFuture(null);
        }
        try {
            X509Certificate leaf = (X509Certificate) session.getPeerCertificates()[0];
            return CallerAddress.check(leaf, address.getAddress(), lookups);
        } catch (SSLPeerUnverifiedException none) {
            return CompletableFuture.failedFuture(none);
        }
    }

    private static Loaded context(TlsConfig config, CertificateFiles shown, TlsFiles files)
            throws GeneralSecurityException, SSLException {
        SslContextBuilder builder =
                SslContextBuilder.forServer(PresentedChain.of(files)).applicationProtocolConfig(PROTOCOLS);
        X509Certificate[] cas = new X509Certificate[0];
        if (config.requiresClientCertificate()) {
            cas = files.trustedCas();
            MemberTrustManager trust = MemberTrustManager.of(cas);
            builder.clientAuth(ClientAuth.REQUIRE)
                    .trustManager(TrustDomains.applyTo(config) ? trust.withSpiffeRules() : trust);
        }
        TrustDomains domains = TrustDomains.of(Pem.certificates(files.certificate())[0], cas);
        if (domains.leaveNamesUnprotected(config)) {
            LOG.warn(
                    "the trusted CAs do not all belong to this member's SPIFFE trust domain, and each can issue any "
                            + "common name or host name for this port: allow only SPIFFE IDs cert-file={} trust-domains={}",
                    shown.certificate(),
                    domains.named());
        }
        return new Loaded(
                new Contexts(builder, config, files, config.requiresClientCertificate()), domains, List.of(cas));
    }
}
