package io.metastore.spring;

import static io.metastore.spring.InvalidSettingsException.check;

import java.security.SecureRandom;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;

/** Gives each new connection the current keys and trust of an SSL bundle, which Spring can reload. Thread-safe. */
final class BundleContext extends SSLContextSpi {
    private volatile SSLContext current;

    private BundleContext(SSLContext first) {
        this.current = first;
    }

    static SSLContext of(SslBundles bundles, String name) {
        SSLContext first = contextOf(bundles.getBundle(name), name);
        BundleContext following = new BundleContext(first);
        bundles.addBundleUpdateHandler(name, bundle -> following.current = contextOf(bundle, name));
        return new SSLContext(following, first.getProvider(), first.getProtocol()) {};
    }

    /** A context cannot carry the bundle's options, and the client chooses its own protocols and ciphers. */
    private static SSLContext contextOf(SslBundle bundle, String name) {
        check(
                !bundle.getOptions().isSpecified(),
                "the client cannot apply options.ciphers and options.enabled-protocols of the SSL bundle " + name
                        + "; give metastore.ssl-bundle a bundle without options, and restrict TLS on the members");
        return bundle.createSslContext();
    }

    @Override
    protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random) {
        throw new UnsupportedOperationException("the bundle initializes this context");
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
        return current.createSSLEngine();
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String host, int port) {
        return current.createSSLEngine(host, port);
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
        return current.getSocketFactory();
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
        return current.getServerSocketFactory();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
        return current.getClientSessionContext();
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
        return current.getServerSessionContext();
    }
}
