package io.metastore.internal.tls;

import java.security.GeneralSecurityException;
import java.security.InvalidAlgorithmParameterException;
import java.security.KeyStore;
import java.security.KeyStoreException;
import java.security.NoSuchAlgorithmException;
import java.security.Provider;
import java.security.Security;
import javax.net.ssl.ManagerFactoryParameters;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.TrustManagerFactorySpi;
import org.jspecify.annotations.Nullable;

/** Provides the JDK's trust manager, with {@link DefaultCas} in place of the runtime's {@code cacerts} file. */
final class DefaultCasProvider extends Provider {
    private static final long serialVersionUID = 1;
    private static final String ALGORITHM = "PKIX";

    DefaultCasProvider() {
        super("MetaStoreHostCas", "1", "Trusts the CAs of the host by default");
        putService(new Service(this, "TrustManagerFactory", ALGORITHM, Factory.class.getName(), null, null) {
            @Override
            public Object newInstance(@Nullable Object parameter) throws NoSuchAlgorithmException {
                return new Factory(jdkFactory());
            }
        });
    }

    /** Returns the factory that the JVM would use without this provider. */
    static TrustManagerFactory jdkFactory() throws NoSuchAlgorithmException {
        for (Provider provider : Security.getProviders()) {
            if (!(provider instanceof DefaultCasProvider)
                    && provider.getService("TrustManagerFactory", ALGORITHM) != null) {
                return TrustManagerFactory.getInstance(ALGORITHM, provider);
            }
        }
        throw new NoSuchAlgorithmException("this JVM has no PKIX trust manager");
    }

    private static final class Factory extends TrustManagerFactorySpi {
        private final TrustManagerFactory jdk;

        Factory(TrustManagerFactory jdk) {
            this.jdk = jdk;
        }

        @Override
        protected void engineInit(@Nullable KeyStore configured) throws KeyStoreException {
            try {
                jdk.init(configured == null ? DefaultCas.storeOf(DefaultCas.get()) : configured);
            } catch (GeneralSecurityException unusable) {
                throw new KeyStoreException(unusable);
            }
        }

        @Override
        protected void engineInit(ManagerFactoryParameters parameters) throws InvalidAlgorithmParameterException {
            jdk.init(parameters);
        }

        @Override
        protected TrustManager[] engineGetTrustManagers() {
            return jdk.getTrustManagers();
        }
    }
}
