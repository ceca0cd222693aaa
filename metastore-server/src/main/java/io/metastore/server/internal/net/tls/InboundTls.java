package io.metastore.server.internal.net.tls;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.ImmediateExecutor;
import java.net.SocketAddress;
import java.security.cert.CertificateException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** The TLS of a listener: from certificate files, or from a shared secret. Thread-safe. */
public interface InboundTls {

    /**
     * Creates the handler of a new connection.
     *
     * @param hello the bytes received so far, which begin the ClientHello; they are not consumed
     */
    default SslHandler newHandler(Channel channel, ByteBuf hello) {
        return newHandler(channel, hello, ImmediateExecutor.INSTANCE);
    }

    /** Like {@link #newHandler(Channel, ByteBuf)}, with an executor for the costly steps of the handshake. */
    SslHandler newHandler(Channel channel, ByteBuf hello, Executor tasks);

    /** Whether every client must present a trusted certificate. */
    boolean verifiesClients();

    /**
     * Checks the client certificate after the handshake. This also covers resumed sessions, whose handshake verifies no
     * certificate. The connection is closed if the certificate later loses its trust.
     *
     * @return the user that the certificate names by its common name or URI; null if there is none
     * @throws CertificateException if the connection must be closed
     */
    @Nullable
    String checkClient(Channel channel, SSLSession session) throws CertificateException;

    /** Describes the verified certificate of a client for the audit log; null if there is none. It grants no access. */
    default @Nullable String describeClient(SSLSession session) {
        return null;
    }

    /**
     * Checks that the client certificate matches the remote address, if so configured. Fails with a
     * {@link CertificateException} if the connection must be closed.
     */
    default CompletableFuture<Void> checkAddress(SSLSession session, SocketAddress caller) {
        return CompletableFuture.completedFuture(null);
    }
}
