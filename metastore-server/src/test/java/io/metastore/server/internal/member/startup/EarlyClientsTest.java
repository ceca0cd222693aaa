package io.metastore.server.internal.member.startup;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.internal.tls.PeerSecrets;
import io.metastore.server.MemberControl;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import io.metastore.server.config.Options;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Clients that connect while a member starts. */
@Timeout(120)
@Tag("long")
class EarlyClientsTest {
    private static final PeerSecrets SECRET = PeerSecrets.parse("s3".repeat(16));

    @TempDir
    Path directory;

    @TempDir
    Path leaderDirectory;

    private final int clientPort = FreePorts.next();
    private final int peerPort = FreePorts.next();
    private final CompletableFuture<Void> closing = new CompletableFuture<>();

    /** Holding its monitor pauses a start after the peer port opens. */
    private final InjectedFaults faults = new InjectedFaults();

    @Test
    void soleMemberServesAConnectionMadeDuringItsStartOrRestart() throws Exception {
        for (int start = 0; start < 2; start++) {
            Future<RunningMember> starting;
            Socket client;
            synchronized (faults) {
                starting = start("", "new");
                awaitPeerPort();
                client = new Socket(InetAddress.getLoopbackAddress(), clientPort);
                client.setSoTimeout(60_000);
                client.getOutputStream()
                        .write("POST /v3/cluster/member/list HTTP/1.0\r\nContent-Length: 2\r\n\r\n{}"
                                .getBytes(US_ASCII));
                assertThat(starting).isNotDone();
            }
            try (client) {
                assertThat(new String(client.getInputStream().readAllBytes(), US_ASCII))
                        .contains("200 OK", url(peerPort));
            } finally {
                starting.get().close();
            }
            assertThat(connects(clientPort)).isFalse();
        }
    }

    @Test
    void emptyMemberAcceptsConnectionsOnlyWhileNoPeerServes() throws Exception {
        String leaderUrl = url(FreePorts.next());
        // This leader has not opted in to automatic joins, so the member keeps waiting.
        Future<RunningMember> starting = start(",leader=" + leaderUrl, "auto");
        try (MetaStoreServer leader = MetaStoreServer.builder()
                .name("leader")
                .dataDir(leaderDirectory)
                .option(Flag.LISTEN_PEER_URLS, leaderUrl)
                .option(Flag.INITIAL_ADVERTISE_PEER_URLS, leaderUrl)
                .option(Flag.MEMBERSHIP_CHECKS, "false")
                .build()) {
            new MemberControl(leader).setPeerSecrets(SECRET);
            Eventually.await(Duration.ofSeconds(60), () -> "the client port accepts", () -> connects(clientPort));

            leader.start();

            Eventually.await(Duration.ofSeconds(60), () -> "the client port refuses", () -> !connects(clientPort));
            assertThat(starting).isNotDone();
        } finally {
            closing.complete(null);
            assertThatThrownBy(starting::get).hasCauseInstanceOf(StartException.class);
        }
    }

    @Test
    void failedStartClosesTheClientPort() throws Exception {
        try (ServerSocket busy = new ServerSocket(peerPort, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(start("", "new")::get).hasMessageContaining(":" + busy.getLocalPort());
        }

        assertThat(connects(clientPort)).isFalse();
    }

    private Future<RunningMember> start(String otherMembers, String state) throws Exception {
        ServerConfig config = ServerConfig.from(Options.of(Map.of(
                Flag.DATA_DIR, directory.toString(),
                Flag.LISTEN_CLIENT_URLS, url(clientPort),
                Flag.ADVERTISE_CLIENT_URLS, url(clientPort),
                Flag.LISTEN_PEER_URLS, url(peerPort),
                Flag.INITIAL_ADVERTISE_PEER_URLS, url(peerPort),
                Flag.INITIAL_CLUSTER_STATE, state,
                Flag.INITIAL_CLUSTER, "default=" + url(peerPort) + otherMembers)));
        FutureTask<RunningMember> starting = new FutureTask<>(() -> RunningMember.start(
                config,
                new HostHooks(
                        (what, cause) -> {},
                        () -> {},
                        closing,
                        faults,
                        null,
                        null,
                        null,
                        state.equals("auto") ? SECRET : null)));
        new Thread(starting, "start").start();
        return starting;
    }

    private void awaitPeerPort() throws Exception {
        Eventually.await(Duration.ofSeconds(60), () -> "the peer port is open", () -> connects(peerPort));
    }

    private static String url(int port) {
        return "http://127.0.0.1:" + port;
    }

    private static boolean connects(int port) {
        try {
            new Socket(InetAddress.getLoopbackAddress(), port).close();
            return true;
        } catch (IOException refused) {
            return false;
        }
    }
}
