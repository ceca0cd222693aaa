package io.metastore.server.peer;

import io.grpc.netty.NettyChannelBuilder;
import io.metastore.server.config.HostPort;
import io.metastore.server.tls.PeerClientTls;
import java.net.URI;

/**
 * Opens channels to peers: TLS for https URLs, otherwise plaintext. Each channel uses the certificates current at its
 * creation and verifies the peer's against the URL's host.
 */
public final class PeerDialer {
    private final PeerClientTls tls;

    public PeerDialer(PeerClientTls tls) {
        this.tls = tls;
    }

    NettyChannelBuilder channelTo(URI url) {
        NettyChannelBuilder builder = (url.getHost() == null
                        ? byLookup(HostPort.of(url).orElseThrow())
                        : NettyChannelBuilder.forAddress(url.getHost(), url.getPort()))
                .disableRetry();
        return "https".equals(url.getScheme())
                ? builder.useTransportSecurity().sslContext(tls.context())
                : builder.usePlaintext();
    }

    @SuppressWarnings("deprecation") // the alternative is to register a JVM-wide resolver
    private static NettyChannelBuilder byLookup(HostPort address) {
        return NettyChannelBuilder.forTarget("host:///").nameResolverFactory(new HostLookup.Of(address));
    }
}
