package io.metastore.server.tls;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Verifies the remote certificate during the handshake of an inbound or outbound connection. */
final class MemberTrustManager extends X509ExtendedTrustManager {
    /** Null for outbound connections under auto TLS, which has no CA. */
    private final @Nullable ChainVerifier chainVerifier;

    private final AllowedNames allowed;

    private MemberTrustManager(@Nullable ChainVerifier chainVerifier, AllowedNames allowed) {
        this.chainVerifier = chainVerifier;
        this.allowed = allowed;
    }

    static MemberTrustManager outbound(TlsConfig config, TlsFiles files) throws GeneralSecurityException {
        return new MemberTrustManager(config.isSelfSigned() ? null : ChainVerifier.of(config, files), config.allowed());
    }

    /** {@link ClientCertificates} checks the allowed names after the handshake. */
    static MemberTrustManager inbound(TlsConfig config, TlsFiles files) throws GeneralSecurityException {
        return new MemberTrustManager(ChainVerifier.of(config, files), AllowedNames.ANY);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        if (chainVerifier != null) {
            chainVerifier.verify(chain, ChainVerifier.Usage.SERVER);
            checkHost(chain[0], engine.getPeerHost());
        }
        allowed.check(chain[0]);
    }

    private static void checkHost(X509Certificate leaf, @Nullable String host) throws CertificateException {
        if (host == null || !AllowedNames.isFor(leaf, host)) {
            List<String> names = new ArrayList<>(AllowedNames.alternatives(leaf, AllowedNames.DNS_NAME));
            names.addAll(AllowedNames.alternatives(leaf, AllowedNames.IP_ADDRESS));
            throw new CertificateException("x509: certificate is valid for " + names + ", not " + host
                    + "; add the host to its subjectAltName");
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        throw new CertificateException("the target host is unknown");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        throw new CertificateException("the target host is unknown");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        if (chainVerifier == null) {
            throw new CertificateException("no CA to verify clients with");
        }
        chainVerifier.verify(chain, ChainVerifier.Usage.CLIENT);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        checkClientTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        checkClientTrusted(chain, type);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return chainVerifier == null ? new X509Certificate[0] : chainVerifier.trusted();
    }
}
