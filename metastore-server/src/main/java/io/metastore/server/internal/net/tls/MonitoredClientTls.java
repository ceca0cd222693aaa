package io.metastore.server.internal.net.tls;

import com.google.common.base.Suppliers;
import io.metastore.internal.remote.ClientTls;
import io.metastore.internal.tls.ChainVerifier.Usage;
import io.metastore.internal.tls.ClientFiles;
import io.metastore.internal.tls.ReloadedContext;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The TLS of a member as a client of another cluster. It leaves a server that is revoked or has lost its CA. Thread-safe. */
public final class MonitoredClientTls implements ClientTls {
    private final ClientTls tls;
    private final Supplier<TrustMonitor> monitor;

    public MonitoredClientTls(ClientFiles files, @Nullable Path revocationLists) {
        RevocationList revoked = new RevocationList(
                revocationLists, Usage.SERVER, !files.serverUris().isEmpty());
        this.tls = ClientTls.ofPem(files);
        this.monitor = Suppliers.memoize(() -> new TrustMonitor(revoked, casIn(files.trustedCa())));
    }

    private static Supplier<List<X509Certificate>> casIn(@Nullable Path file) {
        if (file == null) {
            return List::of;
        }
        try {
            return new ReloadedContext<>(null, null, file, read -> List.of(read.trustedCas()))::current;
        } catch (IOException unusable) {
            throw new IllegalArgumentException(unusable.getMessage(), unusable);
        }
    }

    @Override
    public SslContext context() {
        var _ = monitor.get(); // callers expect the errors of the files here
        return tls.context();
    }

    @Override
    public void monitor(Channel socket) {
        monitor.get().addOutbound(socket);
    }
}
