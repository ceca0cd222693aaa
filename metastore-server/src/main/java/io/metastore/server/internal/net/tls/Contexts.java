package io.metastore.server.internal.net.tls;

import io.metastore.internal.tls.Pem;
import io.metastore.internal.tls.TlsFiles;
import io.metastore.server.config.value.CipherSuites;
import io.metastore.server.config.value.TlsConfig;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslSessionContext;
import io.netty.handler.ssl.OpenSslSessionTicketKey;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import java.io.UncheckedIOException;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.interfaces.EdECPublicKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The BoringSSL and JDK contexts for one version of the TLS files. They are not reference-counted, because connections
 * outlive a reload. Thread-safe.
 */
final class Contexts {
    private static final Logger LOG = LoggerFactory.getLogger(Contexts.class);
    private static final String USE_BORINGSSL = "metastore.tls.boringssl";

    /** Workload certificates last for minutes, and a resumed session keeps presenting the one of its first handshake. */
    private static final Duration WORKLOAD_SESSION = Duration.ofSeconds(1);

    private final SslContextBuilder builder;
    private final TlsConfig config;
    private final boolean endsSessions;
    private final @Nullable SslContext boringSsl;
    private final Set<String> skipped = new HashSet<>();
    private @Nullable SslContext jdk;
    private long sessionsBeganAt;

    Contexts(SslContextBuilder builder, TlsConfig config, TlsFiles files, boolean receivesCertificates)
            throws SSLException, CertificateException {
        this.builder = builder.protocols(config.versions());
        this.config = config;
        if (!config.cipherSuites().isEmpty()) {
            List<String> suites = new ArrayList<>(config.cipherSuites());
            suites.addAll(CipherSuites.TLS_1_3);
            builder.ciphers(suites, SupportedCipherSuiteFilter.INSTANCE);
        }
        boolean jdkOnly = needsJdk(files, receivesCertificates) || lacksSuite(config);
        boolean workloads = TrustDomains.applyTo(config);
        if (workloads) {
            builder.sessionTimeout(WORKLOAD_SESSION.toSeconds());
        }
        SslContext first = build(jdkOnly ? SslProvider.JDK : SslProvider.OPENSSL);
        this.endsSessions = workloads && first.isServer();
        this.boringSsl = jdkOnly ? null : first;
        this.jdk = jdkOnly ? first : null;
        this.sessionsBeganAt = System.nanoTime();
    }

    /** BoringSSL, unless the configuration rules it out. */
    SslContext preferred() {
        if (boringSsl == null) {
            return jdk();
        }
        if (endsSessions) {
            endOldSessions();
        }
        return boringSsl;
    }

    /**
     * Built on first use: Netty's first JDK server context loads Bouncy Castle's provider, which takes about 400 ms of CPU.
     * No error in the files waits for that, because both providers get the same key and trust managers and no key store.
     */
    synchronized SslContext jdk() {
        if (endsSessions) {
            endOldSessions();
        }
        if (jdk == null) {
            try {
                jdk = build(SslProvider.JDK);
            } catch (SSLException unusable) {
                throw new UncheckedIOException(unusable);
            }
        }
        return jdk;
    }

    /** Neither provider applies the session timeout to all of its tickets, so this replaces the keys that decrypt them. */
    private synchronized void endOldSessions() {
        if (System.nanoTime() - sessionsBeganAt < WORKLOAD_SESSION.toNanos()) {
            return;
        }
        sessionsBeganAt = System.nanoTime();
        jdk = null; // the JDK gives no access to its keys
        if (boringSsl != null && boringSsl.sessionContext() instanceof OpenSslSessionContext sessions) {
            sessions.setTicketKeys(new OpenSslSessionTicketKey(
                    randomBytes(OpenSslSessionTicketKey.NAME_SIZE),
                    randomBytes(OpenSslSessionTicketKey.HMAC_KEY_SIZE),
                    randomBytes(OpenSslSessionTicketKey.AES_KEY_SIZE)));
        }
    }

    private static byte[] randomBytes(int count) {
        byte[] bytes = new byte[count];
        new SecureRandom().nextBytes(bytes);
        return bytes;
    }

    private SslContext build(SslProvider provider) throws SSLException {
        SslContext context = builder.sslProvider(provider).build();
        for (String suite : config.cipherSuites()) {
            if (context.isServer()
                    && !context.cipherSuites().contains(suite)
                    && !CipherSuites.TLS_1_3.contains(suite)
                    && skipped.add(provider + " " + suite)) {
                LOG.warn("skipping unsupported TLS cipher suite {} provider={}", suite, provider);
            }
        }
        return context;
    }

    /** Of etcd's suites, BoringSSL lacks only those that combine CBC with SHA-256. */
    private static boolean lacksSuite(TlsConfig config) {
        return !config.cipherSuites().isEmpty()
                && config.cipherSuites().stream().allMatch(suite -> suite.endsWith("_CBC_SHA256"));
    }

    static boolean hasBoringSsl() {
        return !"false".equals(System.getProperty(USE_BORINGSSL)) && OpenSsl.isAvailable();
    }

    private static boolean needsJdk(TlsFiles files, boolean receivesCertificates) throws CertificateException {
        if (!hasBoringSsl()) {
            return true;
        }
        if (files.certificate().length == 0) {
            return false;
        }
        X509Certificate own = Pem.certificates(files.certificate())[0];
        // Netty's BoringSSL cannot present an Ed25519 certificate. Remote certificates usually resemble our own.
        return own.getPublicKey() instanceof EdECPublicKey
                || (receivesCertificates && !ProviderFallback.boringSslAccepts(own));
    }
}
