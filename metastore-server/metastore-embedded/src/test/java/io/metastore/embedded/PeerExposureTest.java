package io.metastore.embedded;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.internal.setup.Flags;
import io.metastore.embedded.internal.setup.PeerExposure;
import io.metastore.embedded.testing.Ports;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
class PeerExposureTest {
    @ParameterizedTest
    @ValueSource(
            strings = {
                "--initial-cluster=a=http://127.0.0.1:1,b=http://10.0.0.2:1",
                "--initial-cluster=a=http://store_0.svc:1",
                "--listen-peer-urls=http://0.0.0.0:1",
                "--listen-peer-urls=https://10.0.0.1:1 --peer-auto-tls",
                "--listen-peer-urls=http://10.0.0.1:1 --peer-trusted-ca-file=ca"
            })
    void peerUrlThatAnyHostCouldUseIsRefused(String flags) {
        assertThatThrownBy(() -> PeerExposure.check(Flags.parse(flags.split(" ", -1))))
                .hasMessageContaining(".peerSecret(secret)");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "--initial-cluster=a=http://127.0.0.9:1,b=http://localhost:2,c=http://[::1]:3",
                "--listen-peer-urls=https://10.0.0.1:1 --peer-trusted-ca-file=ca",
                "--listen-peer-urls=http://10.0.0.1:1 --peer-secret-file=s"
            })
    void loopbackAndAuthenticatedPeerUrlsAreAccepted(String flags) {
        assertThatCode(() -> PeerExposure.check(Flags.parse(flags.split(" ", -1))))
                .doesNotThrowAnyException();
    }

    @Test
    void builderNeedsASecretOrTheOptOut() {
        assertThatThrownBy(exposed()::startAsync)
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("0.0.0.0:");
        exposed().peerSecret("s".repeat(32)).start().close();
        exposed().allowPlaintextPeers().start().close();
    }

    private static MetaStore.Builder exposed() {
        URI own = Ports.freeUrl();
        return MetaStore.inMemory()
                .cluster("a", Map.of("a", own))
                .flags("--listen-peer-urls=http://0.0.0.0:" + own.getPort(), "--membership-checks=false");
    }
}
