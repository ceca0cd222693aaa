package io.metastore.server.internal.net.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.metastore.api.peer.MembersResponse;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.MemberRemoveRequest;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.server.config.Flag;
import io.metastore.server.config.Listener;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.services.grpc.EmbeddedMember;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
@Tag("long")
class SoleMemberTest {
    private final URI url = URI.create("http://127.0.0.1:" + FreePorts.next());
    private final URI callerUrl = URI.create("http://127.0.0.1:" + FreePorts.next());

    private final KeyExchange keys =
            new KeyExchange(ClusterKey.random(System.currentTimeMillis() + 3_600_000), key -> {});

    @Test
    void peerPortServesOnlyAnAddedMember(@TempDir Path directory) throws Exception {
        Map<Flag, String> flags =
                Map.of(Flag.LISTEN_PEER_URLS, url.toString(), Flag.INITIAL_ADVERTISE_PEER_URLS, url.toString());
        try (EmbeddedMember member = EmbeddedMember.start(directory, StorageEngine.MEMORY, flags)) {
            ResponseHeader ids = TestClient.of(member.channel()).status().getHeader();
            try (PeerNetwork stranger = caller(1, ids, FreePorts.next())) {
                assertThat(stranger.connect(0).awaitReachable(ids.getMemberId(), 1_500))
                        .isFalse();
            }

            long id = ClusterGrpc.newBlockingStub(member.channel())
                    .memberAdd(Requests.addMember(callerUrl.toString(), true))
                    .getMember()
                    .getID();

            try (PeerNetwork impostor = caller(id, ids, FreePorts.next())) {
                assertThat(Eventually.holds(Duration.ofMillis(500), () -> impostor.isConnected(ids.getMemberId())))
                        .as("a server with the added member's ID and URL, but at another port")
                        .isFalse();
            }
            try (PeerNetwork added = caller(id, ids, callerUrl.getPort())) {
                Eventually.await(
                        Duration.ofSeconds(20),
                        () -> "a connection",
                        () -> added.connectedFor(ids.getMemberId()) != null);
            }

            // A member that this one does not know yet has the key too.
            try (PeerNetwork unknown = caller(1, ids, FreePorts.next())) {
                Eventually.await(
                        Duration.ofSeconds(20),
                        () -> "a connection",
                        () -> unknown.connectedFor(ids.getMemberId()) != null);
                var unused = ClusterGrpc.newBlockingStub(member.channel())
                        .memberRemove(MemberRemoveRequest.newBuilder().setID(id).build());
                Eventually.await(
                        Duration.ofSeconds(20), () -> "its end", () -> unknown.connectedFor(ids.getMemberId()) == null);
            }
        }
    }

    private PeerNetwork caller(long id, ResponseHeader callee, int port) throws IOException {
        var settings = new PeerNetwork.Settings(
                callee.getClusterId(),
                id,
                List.of(callerUrl),
                List.of(new Listener(new InetSocketAddress("127.0.0.1", port), true, false, Listener.Traffic.GRPC)),
                null,
                TestDialers.plain(),
                keys,
                1 << 20,
                "test-",
                Duration.ofSeconds(1),
                reporter -> {});
        PeerNetwork network = PeerNetwork.start(settings, new ClusterView() {
            @Override
            public boolean wasRemoved(long member) {
                return false;
            }

            @Override
            public MembersResponse members() {
                return MembersResponse.getDefaultInstance();
            }
        });
        network.suggest(callee.getMemberId(), List.of(url));
        return network;
    }
}
