package io.metastore.internal.tls;

import io.netty.handler.ssl.OpenSslCachingX509KeyManagerFactory;
import io.netty.handler.ssl.util.KeyManagerFactoryWrapper;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Presents the certificates of a file as they are, whichever CAs the other side asks for, as etcd does. A Java key store
 * rejects a chain that is out of order or repeats a certificate.
 */
public final class PresentedChain extends X509ExtendedKeyManager {
    private static final String ALIAS = "key";

    private final X509Certificate[] chain;
    private final PrivateKey key;

    private PresentedChain(PrivateKey key, X509Certificate[] chain) {
        this.key = key;
        this.chain = chain;
    }

    /** Reads the certificate and its key. */
    public static KeyManagerFactory of(TlsFiles files) throws GeneralSecurityException {
        X509Certificate[] chain = Pem.certificates(files.certificate());
        return of(Pem.privateKeyOf(files.key(), chain[0].getPublicKey()), chain);
    }

    /** Works with either provider, whichever key manager the JVM has. The cache saves BoringSSL from parsing the chain in each handshake. */
    public static KeyManagerFactory of(PrivateKey key, X509Certificate... chain) {
        return new OpenSslCachingX509KeyManagerFactory(new KeyManagerFactoryWrapper(new PresentedChain(key, chain)));
    }

    private @Nullable String aliasFor(String... keyTypes) {
        return Arrays.asList(keyTypes).contains(chain[0].getPublicKey().getAlgorithm()) ? ALIAS : null;
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
        return chain.clone();
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
        return key;
    }

    @Override
    public @Nullable String chooseEngineClientAlias(String[] keyTypes, Principal[] issuers, SSLEngine engine) {
        return aliasFor(keyTypes);
    }

    @Override
    public @Nullable String chooseEngineServerAlias(String keyType, Principal[] issuers, SSLEngine engine) {
        return aliasFor(keyType);
    }

    @Override
    public @Nullable String chooseClientAlias(String[] keyTypes, Principal[] issuers, Socket socket) {
        return aliasFor(keyTypes);
    }

    @Override
    public @Nullable String chooseServerAlias(String keyType, Principal[] issuers, Socket socket) {
        return aliasFor(keyType);
    }

    @Override
    public String @Nullable [] getClientAliases(String keyType, Principal[] issuers) {
        return getServerAliases(keyType, issuers);
    }

    @Override
    public String @Nullable [] getServerAliases(String keyType, Principal[] issuers) {
        return aliasFor(keyType) == null ? null : new String[] {ALIAS};
    }
}
