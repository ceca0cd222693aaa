package io.metastore.server.internal.net.tls;

import io.metastore.internal.tls.PeerSecrets;
import java.math.BigInteger;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Issues and verifies the certificates of {@link SecretTls}. Each is self-signed, and its subject has an HMAC of its public key
 * by each secret. The TLS handshake proves that the peer has the private key. Host names and dates do not count.
 */
final class SecretCertificates extends X509ExtendedTrustManager {
    private static final Pattern TAG = Pattern.compile("[0-9a-f]{64}");

    /** RFC 5280's date for a certificate that does not expire. */
    private static final Instant NEVER = Instant.parse("9999-12-31T23:59:59Z");

    private final Supplier<PeerSecrets> secrets;

    SecretCertificates(Supplier<PeerSecrets> secrets) {
        this.secrets = secrets;
    }

    static KeyPair newKeyPair() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }

    static X509Certificate issue(KeyPair pair, PeerSecrets secrets) throws GeneralSecurityException {
        X500Name name = new X500Name(secrets.tagsOf(pair.getPublic()).stream()
                .map(tag -> "OU=" + tag)
                .collect(Collectors.joining(",")));
        try {
            return new JcaX509CertificateConverter()
                    .getCertificate(new JcaX509v3CertificateBuilder(
                                    name,
                                    BigInteger.ONE,
                                    Date.from(Instant.EPOCH),
                                    Date.from(NEVER),
                                    name,
                                    pair.getPublic())
                            .build(new JcaContentSignerBuilder("SHA256withECDSA").build(pair.getPrivate())));
        } catch (OperatorCreationException unsupported) {
            throw new GeneralSecurityException(unsupported);
        }
    }

    /** Returns this member's secrets that the certificate proves, which are at least one. */
    Set<String> verify(X509Certificate leaf) throws CertificateException {
        List<String> tags = TAG.matcher(leaf.getSubjectX500Principal().getName())
                .results()
                .map(MatchResult::group)
                .toList();
        Set<String> proven = secrets.get().provenBy(tags, leaf.getPublicKey());
        if (proven.isEmpty()) {
            throw new CertificateException(
                    tags.isEmpty()
                            ? "the peer has a certificate from a file, and this member a peer secret; use the same on all members"
                            : SecretTls.OTHER_SECRET);
        }
        return proven;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
        var _ = verify(chain[0]);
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
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        checkClientTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        checkClientTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        checkClientTrusted(chain, type);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
