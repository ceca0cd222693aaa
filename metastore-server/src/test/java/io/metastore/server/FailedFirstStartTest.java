package io.metastore.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.MemberListRequest;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.data.StartException;
import io.metastore.server.process.FreePorts;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A first start that fails must not bootstrap a cluster: the next start uses the corrected flags. */
@Timeout(120)
@Tag("long")
class FailedFirstStartTest {
    @TempDir
    Path directory;

    @ParameterizedTest
    @EnumSource(names = {"LISTEN_CLIENT_URLS", "LISTEN_CLIENT_HTTP_URLS", "LISTEN_PEER_URLS", "LISTEN_METRICS_URLS"})
    void busyPort(Flag listen) throws Exception {
        try (ServerSocket busy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertNothingBootstrapped(
                    builder().option(listen, "http://127.0.0.1:" + busy.getLocalPort()), "already in use");
        }
    }

    @Test
    void samePortForClientsAndPeers() throws Exception {
        int port = FreePorts.next();
        assertNothingBootstrapped(
                builder().clientAddress("127.0.0.1", port).option(Flag.LISTEN_PEER_URLS, "http://0.0.0.0:" + port),
                "already in use");
    }

    @Test
    void unixSocketInMissingDirectory() throws Exception {
        Path socket = directory.resolve("missing/socket");
        assertNothingBootstrapped(builder().option(Flag.LISTEN_CLIENT_URLS, "unix://" + socket), socket.toString());
    }

    @ParameterizedTest
    @CsvSource({"LISTEN_CLIENT_URLS,CERT_FILE,KEY_FILE", "LISTEN_PEER_URLS,PEER_CERT_FILE,PEER_KEY_FILE"})
    void invalidCertificate(Flag listen, Flag certificate, Flag key) throws Exception {
        String file =
                Files.writeString(directory.resolve("invalid.pem"), "not PEM").toString();
        assertNothingBootstrapped(
                builder()
                        .option(listen, "https://127.0.0.1:0")
                        .option(certificate, file)
                        .option(key, file),
                "invalid.pem");
    }

    private MetaStoreServer.Builder builder() {
        return MetaStoreServer.builder()
                .dataDir(directory.resolve("data"))
                .engine(StorageEngine.MEMORY)
                .option(Flag.UNSAFE_NO_FSYNC, "true");
    }

    private void assertNothingBootstrapped(MetaStoreServer.Builder invalid, String cause) throws Exception {
        try (MetaStoreServer first = invalid.build()) {
            assertThatThrownBy(first::start).isInstanceOf(StartException.class).hasMessageContaining(cause);
        }
        assertThat(directory.resolve("data/member")).isDirectoryNotContaining("glob:**/{identity,raft,snap}");

        String peerUrl = "http://127.0.0.1:" + FreePorts.next();
        try (MetaStoreServer second = builder()
                .option(Flag.INITIAL_ADVERTISE_PEER_URLS, peerUrl)
                .build()
                .start()) {
            ManagedChannel channel = second.channel();
            var members = ClusterGrpc.newBlockingStub(channel).memberList(MemberListRequest.getDefaultInstance());
            channel.shutdownNow();
            assertThat(members.getMembers(0).getPeerURLsList()).containsExactly(peerUrl);
        }
    }
}
