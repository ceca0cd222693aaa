package io.metastore.server.internal.net.peer;

import io.metastore.server.config.value.TlsConfig;
import io.metastore.server.internal.net.tls.PeerClientTls;
import java.io.IOException;
import java.io.UncheckedIOException;

/** Creates peer dialers for tests. */
final class TestDialers {

    private TestDialers() {}

    /** Returns a dialer without TLS. */
    static PeerDialer plain() {
        try {
            return new PeerDialer(PeerClientTls.load(TlsConfig.NONE));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
