package io.metastore.server.internal.net.tls;

import com.google.common.base.Suppliers;
import io.metastore.internal.tls.ChainVerifier;
import io.netty.channel.Channel;
import java.io.IOException;
import java.math.BigInteger;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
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

    private record Trust(Set<BigInteger> revoked, List<X509Certificate> cas) {}

    private final Supplier<Trust> trust;

    /** @param cas the contents of the CA file; empty if there is none */
    TrustMonitor(RevocationList revoked, Supplier<List<X509Certificate>> cas) {
        trust = Suppliers.memoizeWithExpiration(() -> new Trust(serialsOf(revoked), cas.get()), INTERVAL);
    }

    /** An unreadable list closes nothing, because it may be half written. It refuses all new connections. */
    private static Set<BigInteger> serialsOf(RevocationList revoked) {
        try {
            return revoked.read();
        } catch (IOException unreadable) {
            return Set.of();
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

        Check(Channel connection, X509Certificate[] chain, List<X509Certificate> cas) {
            this.connection = connection;
            this.chain = chain;
            this.cas = cas;
        }

        @Override
        public void run() {
            Trust now = trust.get();
            try {
                RevocationList.check(now.revoked(), chain);
                if (!now.cas().equals(cas) && hasLostIssuer(now.cas())) {
                    throw new CertificateException("its CA was removed from the CA file");
                }
                cas = now.cas();
            } catch (CertificateException withdrawn) {
                LOG.warn(
                        "closing a connection whose certificate is no longer trusted remote-addr={} error={}",
                        connection.remoteAddress(),
                        withdrawn.getMessage());
                // From the head of the pipeline: gRPC's handler would let the open streams finish.
                connection.pipeline().firstContext().close();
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
