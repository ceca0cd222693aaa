package io.metastore.server.internal.net.peer;

import io.metastore.server.config.value.TlsConfig;
import io.metastore.server.internal.net.tls.PeerClientTls;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Creates peer dialers for tests. */
final class TestDialers {

    private static final ClusterKey KEY = ClusterKey.random(1);

    private TestDialers() {}

    /** Returns an exchange that has the same key as all others from here. */
    static KeyExchange sharedKey() {
        return new KeyExchange(KEY, key -> {});
    }

    /** Returns a dialer without TLS. */
    static PeerDialer plain() {
        try {
            return new PeerDialer(PeerClientTls.load(TlsConfig.NONE), null);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
