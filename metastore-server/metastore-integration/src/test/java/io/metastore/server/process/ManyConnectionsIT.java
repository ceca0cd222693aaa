package io.metastore.server.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.metastore.api.rpc.DefragmentRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A member survives as many connections as its file descriptor limit, and serves new clients after they close. */
@Timeout(120)
class ManyConnectionsIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int DESCRIPTORS = 512;
    /** The HTTP/2 preface with empty settings, after which a client may stay connected without requests. */
    private static final byte[] HTTP2_PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0".getBytes(US_ASCII);

    @TempDir
    Path directory;

    private final List<Socket> sockets = new ArrayList<>();

    @Test
    void connectionsLeaveFileDescriptorsForLogAndState() throws Exception {
        Program limited = Binaries.metastore().withFileDescriptors(DESCRIPTORS);
        try (ProcessMember member = new ProcessMember(limited, directory.resolve("data")).start()) {
            ManagedChannel before = member.channel();
            TestClient.of(before).waitingForReady().within(TIMEOUT).put("k", new byte[10_000]);

            fill(member, URI.create(member.clientUrl()).getPort());
            fill(member, member.peerPort());

            for (int i = 0; i < 5; i++) {
                TestClient.of(before).waitingForReady().within(TIMEOUT).put("k", new byte[10_000]);
                defragment(before); // writes files
            }
            before.shutdownNow();

            close();
            ManagedChannel after = member.channel();
            TestClient.of(after).waitingForReady().within(TIMEOUT).put("k", new byte[10_000]);
            after.shutdownNow();
            assertThat(member.isAlive()).isTrue();
        } finally {
            close();
        }
    }

    /** Opens connections until the member logs that it accepts no more. */
    private void fill(ProcessMember member, int port) throws IOException {
        for (int i = 0; i < DESCRIPTORS; i++) {
            Socket socket = new Socket("127.0.0.1", port);
            sockets.add(socket);
            socket.getOutputStream().write(HTTP2_PREFACE);
        }
        Eventually.await(
                TIMEOUT,
                () -> "connections to port %d wait; log tail:%n%s".formatted(port, member.logTail()),
                () -> member.logOfThisStart()
                        .lines()
                        .anyMatch(line -> line.contains("too many connections") && line.contains(":" + port)));
    }

    private void close() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        sockets.clear();
    }

    private static void defragment(ManagedChannel channel) {
        var unused = MaintenanceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(TIMEOUT)
                .defragment(DefragmentRequest.getDefaultInstance());
    }
}
