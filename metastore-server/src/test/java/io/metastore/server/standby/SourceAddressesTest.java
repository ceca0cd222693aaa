package io.metastore.server.standby;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.server.process.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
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
    void refusedConnectionProvesTheSourceLost() {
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

    private Optional<String> signOfLife(int port) {
        return new SourceAddresses(dataDir, List.of("http://127.0.0.1:" + port)).signOfLife(new Scope(() -> {}));
    }
}
