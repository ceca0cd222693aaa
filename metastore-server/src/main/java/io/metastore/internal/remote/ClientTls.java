package io.metastore.internal.remote;

import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;
import org.bouncycastle.asn1.ASN1ObjectIdentifier;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x9.X9ObjectIdentifiers;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.jspecify.annotations.Nullable;

/** Supplies the TLS context of each new connection. gRPC verifies the member's certificate against the endpoint's host. */
public interface ClientTls {
    /** Throws {@link IllegalArgumentException} if a certificate or key is unusable. */
    SslContext context();

    /**
     * Reads PEM files for each connection, so that rotated certificates take effect.
     *
     * @param trustedCa null for the JVM's trust store
     * @param certificate null, like {@code key}, to present no client certificate
     */
    static ClientTls ofPem(@Nullable Path trustedCa, @Nullable Path certificate, @Nullable Path key) {
        return () -> {
            try {
                // BoringSSL rejects some certificates that etcd accepts, such as Ed25519.
                SslContextBuilder builder = SslContextBuilder.forClient()
                        .sslProvider(SslProvider.JDK)
                        .applicationProtocolConfig(http2());
                if (trustedCa != null) {
                    builder.trustManager(trustedCa.toFile());
                }
                if (certificate != null && key != null) {
                    builder.keyManager(readKey(key), readChain(certificate));
                }
                return builder.build();
            } catch (IOException failure) {
                throw new IllegalArgumentException("cannot set up TLS: " + failure.getMessage(), failure);
            }
        };
    }

    static ClientTls of(SSLContext context) {
        SslContext adapted = new JdkSslContext(
                context, true, null, IdentityCipherSuiteFilter.INSTANCE, http2(), ClientAuth.NONE, null, false);
        return () -> adapted;
    }

    private static ApplicationProtocolConfig http2() {
        return new ApplicationProtocolConfig(
                ApplicationProtocolConfig.Protocol.ALPN,
                ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                ApplicationProtocolNames.HTTP_2);
    }

    private static X509Certificate[] readChain(Path file) throws IOException {
        List<X509Certificate> chain = new ArrayList<>();
        for (Object block : readPem(file)) {
            if (block instanceof X509CertificateHolder certificate) {
                try {
                    chain.add(new JcaX509CertificateConverter().getCertificate(certificate));
                } catch (CertificateException invalid) {
                    throw new IOException(file + ": " + invalid.getMessage(), invalid);
                }
            }
        }
        if (chain.isEmpty()) {
            throw new IOException(file + " holds no certificate");
        }
        return chain.toArray(X509Certificate[]::new);
    }

    /** Netty reads the PKCS #1 and SEC 1 keys of cfssl and kubeadm only with a security provider that the shaded jar omits. */
    private static PrivateKey readKey(Path file) throws IOException {
        for (Object block : readPem(file)) {
            if ((block instanceof PEMKeyPair pair ? pair.getPrivateKeyInfo() : block) instanceof PrivateKeyInfo key) {
                ASN1ObjectIdentifier algorithm = key.getPrivateKeyAlgorithm().getAlgorithm();
                try {
                    return KeyFactory.getInstance(
                                    algorithm.equals(X9ObjectIdentifiers.id_ecPublicKey) ? "EC" : algorithm.getId())
                            .generatePrivate(new PKCS8EncodedKeySpec(key.getEncoded()));
                } catch (GeneralSecurityException invalid) {
                    throw new IOException(file + ": " + invalid.getMessage(), invalid);
                }
            }
        }
        throw new IOException(file + " holds no unencrypted private key");
    }

    private static List<Object> readPem(Path file) throws IOException {
        List<Object> blocks = new ArrayList<>();
        try (PEMParser pem = new PEMParser(Files.newBufferedReader(file))) {
            for (Object block = pem.readObject(); block != null; block = pem.readObject()) {
                blocks.add(block);
            }
        } catch (IOException | RuntimeException unreadable) {
            throw new IOException("cannot read " + file + ": " + unreadable, unreadable);
        }
        return blocks;
    }
}
