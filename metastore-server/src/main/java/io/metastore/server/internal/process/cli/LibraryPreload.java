package io.metastore.server.internal.process.cli;

import io.grpc.NameResolverRegistry;
import io.metastore.raft.RaftNode;
import io.metastore.server.config.Listener;
import io.metastore.server.config.ServerConfig;
import java.lang.management.ManagementFactory;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * Initializes libraries on other threads before the starting member needs them. Netty is left out, because two
 * threads that enter a cycle of its static initializers at different classes can deadlock.
 */
final class LibraryPreload {
    private LibraryPreload() {}

    /** Netty queries the JDK's TLS provider even if it uses BoringSSL. Logs nothing. */
    static void startTls(ServerConfig config) {
        if (config.clients().listeners().stream().anyMatch(Listener::tls)) {
            start("preload-tls", () -> {
                CertificateFactory.getInstance("X.509");
                SSLContext context = SSLContext.getInstance("TLS");
                context.init(null, new TrustManager[0], null);
                context.getSupportedSSLParameters();
            });
        }
    }

    /** Call after logging is configured. */
    static void startOthers() {
        start("preload", () -> {
            RaftNode.preload();
            NameResolverRegistry.getDefaultRegistry();
            ManagementFactory.getGarbageCollectorMXBeans();
        });
    }

    private interface Load {
        void run() throws GeneralSecurityException;
    }

    private static void start(String name, Load load) {
        Thread.ofPlatform().daemon().name(name).start(() -> {
            try {
                load.run();
            } catch (GeneralSecurityException ignored) {
                // The starting thread gets the same failure and reports it.
            }
        });
    }
}
