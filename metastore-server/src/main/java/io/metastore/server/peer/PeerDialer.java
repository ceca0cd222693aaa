package io.metastore.server.peer;

import io.grpc.netty.NettyChannelBuilder;
import io.metastore.server.config.HostPort;
import io.metastore.server.tls.PeerClientTls;
import java.net.URI;

/**
 * How members are called: with TLS where the URL says https, else in plain text. Each channel takes the certificates as they
 * are when it is made, and verifies that of the other side against the host of the URL.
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

    @SuppressWarnings("deprecation") // the other way is to register a lookup for the whole program
    private static NettyChannelBuilder byLookup(HostPort address) {
        return NettyChannelBuilder.forTarget("host:///").nameResolverFactory(new HostLookup.Of(address));
    }
}
