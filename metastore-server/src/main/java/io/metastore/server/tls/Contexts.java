package io.metastore.server.tls;

import io.metastore.server.auth.PemKeys;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import java.security.cert.CertificateException;
import java.security.interfaces.EdECPublicKey;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Settings shared by server and client TLS contexts: provider, protocol versions and cipher suites.
 */
final class Contexts {
    private static final Logger LOG = LoggerFactory.getLogger(Contexts.class);
    private static final String PREFER_BORINGSSL = "metastore.tls.boringssl";

    /**
     * netty hands a key over in a store that is in memory only, and has no password. The JDK's usual one, PKCS #12, would hash that
     * ten thousand times to put the key in, and again to take it out: most of what a context costs.
     */
    private static final String KEY_STORE = "JKS";

    private Contexts() {}

    static SslContext build(SslContextBuilder builder, TlsConfig config, SslProvider provider) throws SSLException {
        builder.sslProvider(provider).keyStoreType(KEY_STORE).protocols(config.versions());
        if (!config.cipherSuites().isEmpty()) {
            List<String> suites = new ArrayList<>(config.cipherSuites());
            suites.addAll(CipherSuites.TLS_1_3);
            builder.ciphers(suites, SupportedCipherSuiteFilter.INSTANCE);
        }
        SslContext context = builder.build();
        for (String suite : config.cipherSuites()) {
            if (context.isServer()
                    && !context.cipherSuites().contains(suite)
                    && !CipherSuites.TLS_1_3.contains(suite)) {
                LOG.warn("skipping unsupported TLS cipher suite {} provider={}", suite, provider);
            }
        }
        return context;
    }

    /**
     * BoringSSL is faster, but Netty's build cannot present an Ed25519 certificate. It also rejects remote certificates
     * that Go accepts: P-521 and Ed25519 keys, and a key usage without digitalSignature. The remote certificate is
     * unknown until the handshake, so contexts that receive one use the JDK.
     *
     * <p>Contexts are not reference-counted, because connections outlive a reload.
     */
    static SslProvider provider(TlsFiles files, boolean receivesCertificates) throws CertificateException {
        boolean needsJdk =
                (receivesCertificates && !Boolean.getBoolean(PREFER_BORINGSSL)) || hasEdwardsKey(files.certificate());
        return needsJdk || !OpenSsl.isAvailable() ? SslProvider.JDK : SslProvider.OPENSSL;
    }

    private static boolean hasEdwardsKey(byte[] pem) throws CertificateException {
        return pem.length > 0 && PemKeys.certificates(pem)[0].getPublicKey() instanceof EdECPublicKey;
    }
}
