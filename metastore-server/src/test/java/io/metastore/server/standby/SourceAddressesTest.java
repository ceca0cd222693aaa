package io.metastore.server.standby;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.rpc.Member;
import io.metastore.server.process.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class SourceAddressesTest {
    @TempDir
    Path dataDir;

    @Test
    void refusedConnectionIsNoSignOfLife() throws IOException {
        assertThat(signOfLife(FreePorts.next())).isEmpty();
    }

    /** Linux drops connection requests while the accept queue is full, as a partition does. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void silentSourceMayBeRunning() throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            for (int queued = 0; queued < 2; queued++) {
                assertThat(signOfLife(listener.getLocalPort()).orElseThrow()).contains("accepts connections");
            }
            assertThat(signOfLife(listener.getLocalPort()).orElseThrow()).contains("is silent");
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void peerPortCountsUnlessItIsSilentOrTheStandbysOwn() throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            String peer = "http://127.0.0.1:" + listener.getLocalPort();
            SourceAddresses addresses = new SourceAddresses(dataDir, List.of("http://127.0.0.1:" + FreePorts.next()));
            Files.createDirectory(dataDir.resolve("member"));
            addresses.confirm(List.of(Member.newBuilder().addPeerURLs(peer).build()));
            Scope scope = new Scope(() -> {});

            assertThat(addresses.signOfLife(List.of(peer.replace("127.0.0.1", "localhost")), scope))
                    .isEmpty();
            for (int queued = 0; queued < 2; queued++) {
                assertThat(addresses.signOfLife(List.of(), scope).orElseThrow())
                        .isEqualTo(peer + " accepts connections");
            }
            assertThat(addresses.signOfLife(List.of(), scope)).isEmpty();
        }
    }

    @Test
    void unlistedClientUrlIsProbed() throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            String url = "http://127.0.0.1:" + listener.getLocalPort();
            int listed = FreePorts.next();
            Files.createDirectory(dataDir.resolve("member"));
            new SourceAddresses(dataDir, List.of("http://127.0.0.1:" + listed))
                    .confirm(List.of(Member.newBuilder().addClientURLs(url).build()));

            assertThat(signOfLife(listed)).contains(url + " accepts connections");
        }
    }

    private Optional<String> signOfLife(int port) throws IOException {
        return new SourceAddresses(dataDir, List.of("http://127.0.0.1:" + port))
                .signOfLife(List.of(), new Scope(() -> {}));
    }
}
