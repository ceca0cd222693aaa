package io.metastore.internal.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.Security;
import java.security.cert.X509Certificate;
import java.util.Collections;
import java.util.Set;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * The CAs to trust where none is configured. MetaStore's own process uses the host's, and reads them on first use. In a
 * program that embeds MetaStore, they are that JVM's. Thread-safe.
 */
public final class DefaultCas {
    private static volatile boolean ownProcess;
    private static volatile boolean ofHost;
    private static @Nullable Set<X509Certificate> hostCas;

    private DefaultCas() {}

    /** Selects the host's CAs, unless the operator has configured a Java trust store. Reads no file. */
    public static void useHost() {
        ownProcess = true;
        ofHost = System.getProperty("javax.net.ssl.trustStore") == null
                && System.getProperty("javax.net.ssl.trustStoreType") == null;
    }

    static boolean isEmbedded() {
        return !ownProcess;
    }

    /**
     * Extends {@link #useHost} to libraries that use the JVM's default, such as the AWS SDK. This loads all security
     * providers, so call it only if such a library may run.
     */
    public static void shareWithLibraries() {
        if (ofHost) {
            Security.insertProviderAt(new DefaultCasProvider(), 1);
        }
    }

    static X509Certificate[] get() throws GeneralSecurityException {
        return ofHost
                ? hostCas().toArray(X509Certificate[]::new)
                : defaultsOf(TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm()));
    }

    private static synchronized Set<X509Certificate> hostCas() throws GeneralSecurityException {
        if (hostCas == null) {
            HostCas host = new HostCas(System.getenv());
            Set<X509Certificate> cas = host.read();
            if (!host.isSetByEnvironment()) {
                // The operator may have added CAs to an installed JDK. The runtime in our packages has none.
                Collections.addAll(cas, defaultsOf(DefaultCasProvider.jdkFactory()));
            }
            if (cas.isEmpty()) {
                LoggerFactory.getLogger(DefaultCas.class)
                        .warn(
                                "this host has no CAs for TLS connections without a CA file: install ca-certificates or set SSL_CERT_FILE");
            }
            hostCas = cas;
        }
        return hostCas;
    }

    private static X509Certificate[] defaultsOf(TrustManagerFactory factory) throws KeyStoreException {
        factory.init((KeyStore) null);
        return ((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers();
    }

    public static KeyStore storeOf(X509Certificate[] cas) throws GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        try {
            store.load(null, null);
        } catch (IOException failure) {
            throw new KeyStoreException(failure);
        }
        for (X509Certificate ca : cas) {
            store.setCertificateEntry("ca" + store.size(), ca);
        }
        return store;
    }
}
