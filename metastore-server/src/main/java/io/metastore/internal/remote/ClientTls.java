package io.metastore.internal.remote;

import com.google.common.base.Suppliers;
import io.metastore.internal.tls.ClientFiles;
import io.metastore.internal.tls.DefaultCas;
import io.metastore.internal.tls.ReloadedContext;
import io.netty.channel.Channel;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.IdentityCipherSuiteFilter;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Supplies the TLS context of each new connection. The member's certificate must match the channel's authority or a server URI. */
public interface ClientTls {
    /** Throws {@link IllegalArgumentException} if a certificate or key is unusable. */
    SslContext context();

    /** Receives each new socket that uses TLS, before it connects. */
    default void monitor(Channel socket) {}

    /**
     * Checks the PEM files for each connection, so that rotated certificates take effect. While changed files are unusable,
     * the previous ones stay in use.
     *
     * @param trustedCa null for the {@link DefaultCas}
     * @param certificate null, like {@code key}, to present no client certificate
     */
    static ClientTls ofPem(@Nullable Path trustedCa, @Nullable Path certificate, @Nullable Path key) {
        return ofPem(new ClientFiles(trustedCa, certificate, key, true, List.of()));
    }

    static ClientTls ofPem(ClientFiles files) {
        // BoringSSL rejects some certificates that etcd accepts, such as Ed25519.
        Supplier<ReloadedContext<SslContext>> loaded = Suppliers.memoize(() -> files.load(
                () -> SslContextBuilder.forClient().sslProvider(SslProvider.JDK).applicationProtocolConfig(http2())));
        return () -> loaded.get().current();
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
}
