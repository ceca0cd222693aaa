package io.metastore.server.tls;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/**
 * Verifies the certificates of the peers that this member connects to.
 */
final class MemberTrustManager extends X509ExtendedTrustManager {
    /**
     * Verifies authorities and host. Null if certificates are self-signed, as there is nothing to verify them against.
     */
    private final @Nullable X509ExtendedTrustManager authorities;

    private final AllowedNames allowed;

    private MemberTrustManager(@Nullable X509ExtendedTrustManager authorities, AllowedNames allowed) {
        this.authorities = authorities;
        this.allowed = allowed;
    }

    /** Trusts the authorities of the system if none are configured (Go: RootCAs). */
    static MemberTrustManager of(TlsConfig config, byte[] trustedCa) throws GeneralSecurityException {
        if (config.isSelfSigned()) {
            return new MemberTrustManager(null, config.allowed());
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        factory.init(trustedCa.length == 0 ? null : store(ReloadedContext.certificates(trustedCa)));
        for (TrustManager manager : factory.getTrustManagers()) {
            if (manager instanceof X509ExtendedTrustManager extended) {
                return new MemberTrustManager(extended, config.allowed());
            }
        }
        throw new GeneralSecurityException("no trust manager that verifies hosts");
    }

    private static KeyStore store(X509Certificate[] authorities) throws GeneralSecurityException {
        try {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            for (int i = 0; i < authorities.length; i++) {
                store.setCertificateEntry("ca" + i, authorities[i]);
            }
            return store;
        } catch (IOException impossible) {
            throw new GeneralSecurityException(impossible);
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        if (authorities != null) {
            authorities.checkServerTrusted(chain, type, engine);
        }
        allowed.check(chain[0]);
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
        throw new CertificateException("this trust manager does not verify clients");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        throw new CertificateException("this trust manager does not verify clients");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        throw new CertificateException("this trust manager does not verify clients");
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return authorities == null ? new X509Certificate[0] : authorities.getAcceptedIssuers();
    }
}
