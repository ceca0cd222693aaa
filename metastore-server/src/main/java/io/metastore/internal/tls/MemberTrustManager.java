package io.metastore.internal.tls;

import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;

/** Verifies the remote certificate during the handshake of an inbound or outbound connection. */
public final class MemberTrustManager extends X509ExtendedTrustManager {
    /** A further requirement for a server's certificate, which comes first, and its issuers. */
    public interface ChainCheck {
        void check(X509Certificate[] chain) throws CertificateException;
    }

    private final @Nullable ChainVerifier chainVerifier;
    private final ChainCheck serverCheck;
    private final Predicate<X509Certificate> fitsAnyHost;
    private final @Nullable X509ExtendedTrustManager alternative;

    private MemberTrustManager(
            @Nullable ChainVerifier chainVerifier,
            ChainCheck serverCheck,
            Predicate<X509Certificate> fitsAnyHost,
            @Nullable X509ExtendedTrustManager alternative) {
        this.chainVerifier = chainVerifier;
        this.serverCheck = serverCheck;
        this.fitsAnyHost = fitsAnyHost;
        this.alternative = alternative;
    }

    /** Verifies by Go's rules, as etcd does. */
    public static MemberTrustManager of(X509Certificate[] cas) {
        return new MemberTrustManager(new ChainVerifier(cas), chain -> {}, leaf -> false, null);
    }

    /** Also accepts a server that only the JDK's rules allow, such as one whose host is only in the common name. */
    public static MemberTrustManager forJavaClient(X509Certificate[] cas) throws GeneralSecurityException {
        TrustManagerFactory jdk = TrustManagerFactory.getInstance("PKIX");
        jdk.init(DefaultCas.storeOf(cas));
        return new MemberTrustManager(
                new ChainVerifier(cas),
                chain -> {},
                leaf -> false,
                jdk.getTrustManagers()[0] instanceof X509ExtendedTrustManager verifiesHosts ? verifiesHosts : null);
    }

    /** Accepts only a server that has one of these URIs, at any host. A certificate for the host is not enough. */
    public static MemberTrustManager forServerUris(X509Certificate[] cas, List<String> uris) {
        return of(cas).withSpiffeRules()
                .forAnyHostIf(leaf -> true)
                .withServerCheck(chain -> ServerUris.check(uris, chain[0]));
    }

    /** Accepts any server and no client. */
    public static MemberTrustManager unverified() {
        return new MemberTrustManager(null, chain -> {}, leaf -> false, null);
    }

    /** Also applies SPIFFE's rules, and drops the JDK's as an alternative. Required wherever a URI identifies its holder. */
    public MemberTrustManager withSpiffeRules() {
        return new MemberTrustManager(
                chainVerifier == null ? null : chainVerifier.withSpiffeRules(), serverCheck, fitsAnyHost, null);
    }

    public MemberTrustManager withServerCheck(ChainCheck check) {
        return new MemberTrustManager(chainVerifier, check, fitsAnyHost, alternative);
    }

    /** Skips the comparison with the target host for these certificates. Their chains are still verified. */
    public MemberTrustManager forAnyHostIf(Predicate<X509Certificate> condition) {
        return new MemberTrustManager(chainVerifier, serverCheck, condition, alternative);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        if (chainVerifier != null) {
            try {
                chainVerifier.verify(chain, ChainVerifier.Usage.SERVER);
                if (!fitsAnyHost.test(chain[0])) {
                    checkHost(chain[0], engine.getPeerHost());
                }
            } catch (CertificateException rejected) {
                if (!alternativeAccepts(chain, type, engine)) {
                    throw rejected;
                }
            }
        }
        serverCheck.check(chain);
    }

    private boolean alternativeAccepts(X509Certificate[] chain, String type, SSLEngine engine) {
        // The JDK verifies the host only with this setting, and throws an unchecked exception if it has no CA.
        if (alternative == null
                || !"HTTPS".equals(engine.getSSLParameters().getEndpointIdentificationAlgorithm())
                || getAcceptedIssuers().length == 0) {
            return false;
        }
        try {
            alternative.checkServerTrusted(chain, type, engine);
            return true;
        } catch (CertificateException alsoRejected) {
            return false;
        }
    }

    private static void checkHost(X509Certificate leaf, @Nullable String host) throws CertificateException {
        if (host == null || !SubjectAltNames.isFor(leaf, host)) {
            List<String> names = new ArrayList<>(SubjectAltNames.alternatives(leaf, SubjectAltNames.DNS_NAME));
            names.addAll(SubjectAltNames.alternatives(leaf, SubjectAltNames.IP_ADDRESS));
            boolean hasUri =
                    !SubjectAltNames.alternatives(leaf, SubjectAltNames.URI).isEmpty();
            throw SubjectAltNames.withUris(
                    new CertificateException("x509: certificate is valid for " + names + ", not " + host
                            + "; add the host to its subjectAltName"
                            + (hasUri ? ", or verify the server by its URI" : "")),
                    leaf);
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
