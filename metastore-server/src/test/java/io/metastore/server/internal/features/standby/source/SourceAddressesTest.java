package io.metastore.server.internal.features.standby.source;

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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
class SourceAddressesTest {
    @TempDir
    Path dataDir;

    @Test
    void refusedConnectionIsNoSignOfLife() throws IOException {
        assertThat(finding(FreePorts.next())).isEmpty();
    }

    /** Linux drops connection requests while the accept queue is full, as a partition does. */
    @Test
    @EnabledOnOs(OS.LINUX)
    void silentSourceIsReportedAsUnchecked() throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            for (int queued = 0; queued < 2; queued++) {
                assertThat(finding(listener.getLocalPort()).orElseThrow()).contains("accepts connections");
            }
            assertThat(finding(listener.getLocalPort()).orElseThrow()).contains("is silent");
        }
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void peerPortIsProbedUnlessItIsTheStandbysOwn() throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            String peer = "http://127.0.0.1:" + listener.getLocalPort();
            SourceAddresses addresses = new SourceAddresses(dataDir, List.of("http://127.0.0.1:" + FreePorts.next()));
            Files.createDirectory(dataDir.resolve("member"));
            addresses.confirm(List.of(Member.newBuilder().addPeerURLs(peer).build()));
            Scope scope = new Scope(() -> {});

            assertThat(addresses.probe(List.of(peer.replace("127.0.0.1", "localhost")), scope))
                    .isEmpty();
            for (int queued = 0; queued < 2; queued++) {
                assertThat(addresses.probe(List.of(), scope)).containsExactly(peer + " accepts connections");
            }
            assertThat(addresses.probe(List.of(), scope))
                    .singleElement()
                    .asString()
                    .startsWith(peer + " is silent");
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

            assertThat(finding(listed)).contains(url + " accepts connections");
        }
    }

    private Optional<String> finding(int port) throws IOException {
        return new SourceAddresses(dataDir, List.of("http://127.0.0.1:" + port))
                .probe(List.of(), new Scope(() -> {})).stream().findFirst();
    }
}
