package io.metastore.server.tls;

import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import java.security.cert.CertificateException;
import java.security.interfaces.EdECPublicKey;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;

/**
 * Settings shared by server and client TLS contexts: provider, protocol versions and cipher suites.
 */
final class Contexts {
    /**
     * netty hands a key over in a store that is in memory only, and has no password. The JDK's usual one, PKCS #12, would hash that
     * ten thousand times to put the key in, and again to take it out: most of what a context costs.
     */
    private static final String KEY_STORE = "JKS";

    private Contexts() {}

    static SslContext build(SslContextBuilder builder, TlsConfig config, TlsFiles files)
            throws CertificateException, SSLException {
        builder.sslProvider(provider(files)).keyStoreType(KEY_STORE).protocols(config.versions());
        if (!config.cipherSuites().isEmpty()) {
            List<String> suites = new ArrayList<>(config.cipherSuites());
            suites.addAll(CipherSuites.TLS_1_3);
            builder.ciphers(suites, SupportedCipherSuiteFilter.INSTANCE);
        }
        return builder.build();
    }

    /**
     * BoringSSL is faster, but as netty drives it neither shows nor takes a certificate of Ed25519. Whether the other side will have
     * one is not known before: it is likely where an authority has. Its contexts are not counted by reference, as nobody could tell
     * when the last connection has done with one that was replaced.
     */
    private static SslProvider provider(TlsFiles files) throws CertificateException {
        return hasEdwardsKey(files.certificate()) || hasEdwardsKey(files.trustedCa()) || !OpenSsl.isAvailable()
                ? SslProvider.JDK
                : SslProvider.OPENSSL;
    }

    private static boolean hasEdwardsKey(byte[] pem) throws CertificateException {
        return pem.length > 0
                && Stream.of(ReloadedContext.certificates(pem))
                        .anyMatch(certificate -> certificate.getPublicKey() instanceof EdECPublicKey);
    }
}
