package io.metastore.server.internal.net.tls;

import com.google.common.base.Suppliers;
import io.metastore.internal.tls.ChainVerifier;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.ssl.SslHandler;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes an open connection when its certificate is revoked, or its CA is removed from the CA file. Expiry closes none, even
 * if the expired CA is then removed, so that short-lived certificates rotate without failing a call. Thread-safe.
 */
final class TrustMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(TrustMonitor.class);

    /** Each connection checks this often, and the files are read at most this often. */
    private static final Duration INTERVAL = Duration.ofSeconds(2);

    private record Trust(List<X509CRL> lists, List<X509Certificate> cas) {}

    private final RevocationList revoked;
    private final Supplier<List<X509Certificate>> caFile;
    private final Supplier<Trust> trust;

    /** @param cas the contents of the CA file; empty if there is none */
    TrustMonitor(RevocationList revoked, Supplier<List<X509Certificate>> cas) {
        this.revoked = revoked;
        this.caFile = cas;
        this.trust = Suppliers.memoizeWithExpiration(() -> new Trust(listsOf(revoked), cas.get()), INTERVAL);
    }

    /** An unreadable file closes nothing, because it may be half written. It refuses all new connections. */
    private static List<X509CRL> listsOf(RevocationList revoked) {
        try {
            return revoked.read().lists();
        } catch (IOException unreadable) {
            return List.of();
        }
    }

    /**
     * Checks the server of a new socket after its handshake, resumed or not, and then monitors it. gRPC adds its TLS handler
     * late, so this looks for the handler when the server's first bytes arrive.
     */
    void addOutbound(Channel socket) {
        List<X509Certificate> cas = caFile.get();
        socket.pipeline().addFirst(new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext context, Object bytes) {
                SslHandler tls = socket.pipeline().get(SslHandler.class);
                if (tls != null) {
                    socket.pipeline().remove(this);
                    tls.handshakeFuture().addListener(done -> {
                        if (done.isSuccess()) {
                            admit(socket, tls.engine().getSession(), cas);
                        }
                    });
                }
                context.fireChannelRead(bytes);
            }
        });
    }

    private void admit(Channel socket, SSLSession session, List<X509Certificate> cas) {
        try {
            X509Certificate[] chain = ClientCertificates.chainOf(session);
            revoked.check(chain, cas);
            add(socket, chain, cas);
        } catch (CertificateException refused) {
            socket.pipeline().fireExceptionCaught(new SSLHandshakeException(refused.getMessage(), refused));
            close(socket);
        }
    }

    /** From the head of the pipeline: gRPC's handler would let the open streams finish. Call it on the event loop. */
    static void close(Channel connection) {
        if (connection.isOpen()) {
            var _ = connection.pipeline().firstContext().close();
        }
    }

    /** Monitors a connection, until it closes, whose handshake has verified this chain against these CAs. */
    void add(Channel connection, X509Certificate[] chain, List<X509Certificate> cas) {
        long millis = INTERVAL.toMillis();
        Future<?> checks = connection
                .eventLoop()
                .scheduleWithFixedDelay(new Check(connection, chain, cas), millis, millis, TimeUnit.MILLISECONDS);
        connection.closeFuture().addListener(closed -> checks.cancel(false));
    }

    private final class Check implements Runnable {
        private final Channel connection;
        private final X509Certificate[] chain;
        private List<X509Certificate> cas;

        /** The lists of the latest check. Only a change of the files repeats it, so that expiry closes nothing. */
        private List<X509CRL> lists = List.of();

        Check(Channel connection, X509Certificate[] chain, List<X509Certificate> cas) {
            this.connection = connection;
            this.chain = chain;
            this.cas = cas;
        }

        @Override
        public void run() {
            Trust now = trust.get();
            if (now.lists().equals(lists) && now.cas().equals(cas)) {
                return;
            }
            try {
                revoked.check(now.lists(), chain, now.cas());
                if (!now.cas().equals(cas) && hasLostIssuer(now.cas())) {
                    throw new CertificateException("its CA was removed from the CA file");
                }
                lists = now.lists();
                cas = now.cas();
            } catch (CertificateException withdrawn) {
                LOG.warn(
                        "closing a connection whose certificate is no longer trusted remote-addr={} error={}",
                        connection.remoteAddress(),
                        withdrawn.getMessage());
                close(connection);
            }
        }

        private boolean hasLostIssuer(List<X509Certificate> remaining) {
            Instant now = Instant.now();
            return cas.stream()
                            .filter(ca -> !remaining.contains(ca)
                                    && ca.getNotAfter().toInstant().isAfter(now))
                            .anyMatch(removed -> ChainVerifier.descendsFrom(removed, chain))
                    && remaining.stream().noneMatch(ca -> ChainVerifier.descendsFrom(ca, chain));
        }
    }
}
