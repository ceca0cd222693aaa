package io.metastore.server.internal.net.tls;

import io.metastore.internal.tls.ChainVerifier.Usage;
import io.metastore.internal.tls.MemberTrustManager;
import io.metastore.internal.tls.PresentedChain;
import io.metastore.internal.tls.ReloadedContext;
import io.metastore.internal.tls.SubjectAltNames;
import io.metastore.internal.tls.TlsFiles;
import io.metastore.server.config.value.CertificateFiles;
import io.metastore.server.config.value.TlsConfig;
import io.metastore.server.internal.base.auth.SecretFiles;
import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Client-side TLS for peer connections: presents this member's certificate and verifies the peer's
 * against the CAs and the target host (etcd: client/pkg/transport/listener.go, ClientConfig). An allowed URI
 * replaces the host in a certificate that names no host. With
 * self-signed certificates there is no CA, so none is verified or presented. File changes apply to
 * the next connection.
 * <p>Thread-safe.
 */
public final class PeerClientTls {
    private static final ApplicationProtocolConfig PROTOCOLS = new ApplicationProtocolConfig(
            ApplicationProtocolConfig.Protocol.ALPN,
            ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
            ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
            "h2");

    /** One version of the TLS files. */
    private final class Loaded {
        private final TlsFiles files;
        private final List<X509Certificate> cas;
        private Contexts contexts;

        /** The file of revocation lists of which the contexts' sessions know; null if it was unreadable. */
        private @Nullable ByteBuffer lists = RevocationList.Parsed.NONE.file();

        Loaded(TlsFiles files) throws GeneralSecurityException, SSLException {
            this.files = files;
            this.cas = config.trustedCa() == null ? List.of() : List.of(files.trustedCas());
            this.contexts = newContexts(files, cas);
        }

        /** The contents of the CA file; empty if there is none. */
        List<X509Certificate> cas() {
            return cas;
        }

        /** A resumed session skips the trust manager, so a change of the revocation list discards all sessions. */
        synchronized Contexts contexts() {
            ByteBuffer now = readLists();
            if (!Objects.equals(now, lists)) {
                try {
                    contexts = newContexts(files, cas);
                } catch (GeneralSecurityException | SSLException failure) {
                    throw new IllegalStateException("cannot load the same TLS files again", failure);
                }
                lists = now;
            }
            return contexts;
        }

        private @Nullable ByteBuffer readLists() {
            try {
                return revoked.read().file();
            } catch (IOException unreadable) {
                return null; // the trust manager reports it
            }
        }
    }

    private final TlsConfig config;
    private final RevocationList revoked;
    private final TrustMonitor monitor;
    private final ProviderFallback fallback = new ProviderFallback();
    /** If no TLS files are configured, this is null until the first TLS connection to a peer. */
    private volatile @Nullable ReloadedContext<Loaded> context;

    private PeerClientTls(TlsConfig config) {
        this.config = config;
        this.revoked = new RevocationList(config.crl(), Usage.SERVER, TrustDomains.applyTo(config));
        this.monitor = new TrustMonitor(revoked, () -> current().cas());
    }

    /**
     * Loads the TLS files. If TLS is not configured it is rarely used, so start-up does not wait
     * for the TLS library and the system CAs to load.
     * @throws IOException if the files are unusable, with a message for the operator
     */
    public static PeerClientTls load(TlsConfig config) throws IOException {
        PeerClientTls tls = new PeerClientTls(config);
        if (config.client() != null) {
            SecretFiles.warnIfShared(config.client().key());
        }
        if (config.hasServerCertificate() || config.client() != null || config.trustedCa() != null) {
            tls.context = tls.read();
        }
        return tls;
    }

    private ReloadedContext<Loaded> read() throws IOException {
        CertificateFiles shown = config.client() != null ? config.client() : config.server();
        return new ReloadedContext<>(
                shown == null ? null : shown.certificate(),
                shown == null ? null : shown.key(),
                config.trustedCa(),
                Loaded::new);
    }

    /** Creates the handler of a connection whose owner reconnects after a failed handshake. */
    public SslHandler newHandler(ByteBufAllocator allocator, String host, int port) {
        return fallback.newHandler(
                current().contexts(), host + ":" + port, chosen -> chosen.newHandler(allocator, host, port));
    }

    /** Starts the handshake of a handler from {@link #newHandler}, and {@linkplain #monitor monitors} the channel. */
    public void secure(Channel channel, SslHandler handler) {
        channel.pipeline().addFirst(handler);
        monitor(channel);
    }

    /** Closes a new socket if the peer later loses its trust. */
    public void monitor(Channel socket) {
        if (config.trustedCa() != null || config.crl() != null) {
            monitor.addOutbound(socket);
        }
    }

    /** Returns the context for a gRPC channel. It accepts every form of certificate at the first attempt. */
    public SslContext context() {
        return current().contexts().jdk();
    }

    private Loaded current() {
        ReloadedContext<Loaded> instance = context;
        return (instance == null ? createContext() : instance).current();
    }

    private synchronized ReloadedContext<Loaded> createContext() {
        ReloadedContext<Loaded> instance = context;
        if (instance == null) {
            try {
                instance = read();
            } catch (IOException unusable) {
                throw new UncheckedIOException(unusable);
            }
            context = instance;
        }
        return instance;
    }

    /** Whether the TLS context has been created. */
    boolean isMade() {
        return context != null;
    }

    private Contexts newContexts(TlsFiles files, List<X509Certificate> cas)
            throws GeneralSecurityException, SSLException {
        MemberTrustManager trust =
                config.isSelfSigned() ? MemberTrustManager.unverified() : MemberTrustManager.of(files.trustedCas());
        if (TrustDomains.applyTo(config)) {
            trust = trust.withSpiffeRules();
        }
        SslContextBuilder builder = SslContextBuilder.forClient()
                .applicationProtocolConfig(PROTOCOLS)
                .trustManager(trust.withServerCheck(chain -> {
                            revoked.check(chain, cas);
                            CertificateNames.check(config.allowed(), chain[0]);
                        })
                        .forAnyHostIf(leaf -> CertificateNames.hasAllowedUri(config.allowed(), leaf)
                                && SubjectAltNames.namesNoHost(leaf)));
        if (files.certificate().length > 0) {
            builder.keyManager(PresentedChain.of(files));
        }
        return new Contexts(builder, config, files, true);
    }
}
