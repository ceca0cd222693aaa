package io.metastore.server.internal.net.tls;

import io.metastore.internal.tls.ChainVerifier;
import io.metastore.internal.tls.SubjectAltNames;
import io.metastore.server.config.value.AllowedNames;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether a client's certificate is revoked and has an allowed name. Its chain, dates and usage were verified in the
 * handshake (etcd: client/pkg/transport/listener.go, listener_tls.go).
 *
 * <p>The check follows every handshake, so a revoked client cannot get in by resuming an earlier session.
 */
final class ClientCertificates {
    private final RevocationList revoked;
    private final AllowedNames allowed;
    private final boolean uriAsUser;

    ClientCertificates(RevocationList revoked, AllowedNames allowed, boolean uriAsUser) {
        this.revoked = revoked;
        this.allowed = allowed;
        this.uriAsUser = uriAsUser;
    }

    /** Returns the certificates that the other side has presented, with the leaf first. */
    static X509Certificate[] chainOf(SSLSession session) throws CertificateException {
        try {
            Certificate[] chain = session.getPeerCertificates();
            return Arrays.copyOf(chain, chain.length, X509Certificate[].class);
        } catch (SSLPeerUnverifiedException none) {
            throw new CertificateException("client certificate required", none);
        }
    }

    /**
     * Returns the user that the leaf names, or null.
     *
     * @param cas the CAs that have verified the chain
     * @param isForeign whether a leaf is from a federated trust domain, so that its common name is not a user
     */
    @Nullable
    String check(X509Certificate[] chain, List<X509Certificate> cas, Predicate<X509Certificate> isForeign)
            throws CertificateException {
        X509Certificate leaf = chain[0];
        try {
            revoked.check(chain, cas);
            ChainVerifier.checkValidity(leaf); // a resumed session can outlive its certificate
        } catch (CertificateException rejected) {
            throw SubjectAltNames.withUris(rejected, leaf);
        }
        CertificateNames.check(allowed, leaf);
        if (uriAsUser) {
            // No fallback to the common name: a CA that is restricted to its own URIs can still issue CN=root.
            return CertificateNames.soleUri(leaf);
        }
        return isForeign.test(leaf) ? null : CertificateNames.commonName(leaf);
    }
}
