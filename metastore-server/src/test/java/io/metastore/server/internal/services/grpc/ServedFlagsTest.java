package io.metastore.server.internal.services.grpc;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.grpc.stub.StreamObserver;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrantRequest;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.MemberAddRequest;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.services.grpc.auth.AuthFixture;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the effect of flags that no other test sets. */
@Timeout(60)
class ServedFlagsTest {
    private static final int SETTINGS = 4;
    private static final int PING = 6;
    private static final int GO_AWAY = 7;
    private static final int MAX_CONCURRENT_STREAMS = 3;

    @TempDir
    Path directory;

    private EmbeddedMember start(Map<Flag, String> options) throws Exception {
        return start("data", options);
    }

    private EmbeddedMember start(String name, Map<Flag, String> options) throws Exception {
        return EmbeddedMember.start(directory.resolve(name), StorageEngine.MEMORY, options);
    }

    private static PutRequest put(String key, int valueBytes) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .build();
    }

    @Test
    void requestAndTransactionLimitsAreConfigurable() throws Exception {
        try (EmbeddedMember member = start(Map.of(Flag.MAX_REQUEST_BYTES, "1000", Flag.MAX_TXN_OPS, "1"))) {
            KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(member.channel());
            TxnRequest one = TxnRequest.newBuilder()
                    .addSuccess(RequestOp.newBuilder().setRequestPut(put("a", 1)))
                    .build();
            TxnRequest two = one.toBuilder()
                    .addSuccess(RequestOp.newBuilder().setRequestPut(put("b", 1)))
                    .build();

            assertThat(kv.put(put("a", 900)).getHeader().getRevision()).isEqualTo(2);
            assertThatThrownBy(() -> kv.put(put("a", 1100))).hasMessageContaining(EtcdError.REQUEST_TOO_LARGE.text());
            assertThat(kv.txn(one).getHeader().getRevision()).isEqualTo(3);
            assertThatThrownBy(() -> kv.txn(two)).hasMessageContaining(EtcdError.TOO_MANY_OPS.text());
        }
    }

    @Test
    void walDirectoryIsConfigurable() throws Exception {
        Path disk = directory.resolve("disk");
        Map<Flag, String> walDirFlags = Map.of(Flag.WAL_DIR, disk.toString());
        try (EmbeddedMember member = start(walDirFlags)) {
            KVGrpc.newBlockingStub(member.channel()).put(put("a", 1));
        }
        assertThat(disk).isNotEmptyDirectory();

        // With the memory engine, any data after a restart was replayed from the Raft log.
        try (EmbeddedMember member = start(walDirFlags)) {
            assertThat(AuthFixture.get(member.channel(), "a")).isEqualTo(1);
        }

        Files.move(disk, directory.resolve("unplugged"));
        assertThatThrownBy(() -> start(walDirFlags))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("which is missing");
    }

    @Test
    void learnerLimitIsConfigurable() throws Exception {
        try (EmbeddedMember member = start(Map.of(Flag.MAX_LEARNERS, "2"))) {
            ClusterGrpc.ClusterBlockingStub cluster = ClusterGrpc.newBlockingStub(member.channel());

            assertThat(cluster.memberAdd(learner(1)).getMembersCount()).isEqualTo(2);
            assertThat(cluster.memberAdd(learner(2)).getMembersCount()).isEqualTo(3);
            assertThatThrownBy(() -> cluster.memberAdd(learner(3)))
                    .hasMessageContaining(EtcdError.TOO_MANY_LEARNERS.text());
        }
    }

    private static MemberAddRequest learner(int port) {
        return MemberAddRequest.newBuilder()
                .addPeerURLs("http://127.0.0.1:" + port)
                .setIsLearner(true)
                .build();
    }

    /** The connection's first frame announces the limit, and clients obey it. */
    @Test
    void streamLimitPerConnectionIsConfigurable() throws Exception {
        try (EmbeddedMember member = start(Map.of(Flag.MAX_CONCURRENT_STREAMS, "7"))) {
            try (Socket socket = http2(member)) {
                DataInputStream reply = new DataInputStream(socket.getInputStream());
                int length = reply.readUnsignedShort() << 8 | reply.readUnsignedByte();
                assertThat(reply.readUnsignedByte()).isEqualTo(SETTINGS);
                reply.skipNBytes(5);
                Map<Integer, Integer> settings = new HashMap<>();
                for (int read = 0; read < length; read += 6) {
                    settings.put(reply.readUnsignedShort(), reply.readInt());
                }

                assertThat(settings).containsEntry(MAX_CONCURRENT_STREAMS, 7);
            }
        }
    }

    /** Opens a connection and sends the HTTP/2 preface. */
    private static Socket http2(EmbeddedMember member) throws IOException {
        URI address = URI.create("x://" + member.server().clientEndpoints().get(0));
        Socket socket = new Socket(address.getHost(), address.getPort());
        socket.setSoTimeout(15_000);
        socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
        socket.getOutputStream().write(new byte[] {0, 0, 0, SETTINGS, 0, 0, 0, 0, 0});
        return socket;
    }

    /** The types of all frames received until the member closes the connection. */
    private static List<Integer> frames(Socket socket) throws IOException {
        DataInputStream reply = new DataInputStream(socket.getInputStream());
        List<Integer> types = new ArrayList<>();
        try {
            while (true) {
                int length = reply.readUnsignedShort() << 8 | reply.readUnsignedByte();
                types.add(reply.readUnsignedByte());
                reply.skipNBytes(5 + length);
            }
        } catch (EOFException closed) {
            return types;
        }
    }

    @Test
    void minimumPingIntervalIsConfigurable() throws Exception {
        assertThat(responsesToTenPings(Map.of())).contains(GO_AWAY);
        assertThat(responsesToTenPings(Map.of(Flag.GRPC_KEEPALIVE_MIN_TIME, "0s")))
                .filteredOn(type -> type == PING)
                .hasSize(10);
    }

    private List<Integer> responsesToTenPings(Map<Flag, String> options) throws Exception {
        try (EmbeddedMember member = start(options);
                Socket client = http2(member)) {
            ByteBuffer pings = ByteBuffer.allocate(170);
            for (int i = 0; i < 10; i++) {
                pings.put(new byte[] {0, 0, 8, PING, 0, 0, 0, 0, 0}).putLong(i);
            }
            client.getOutputStream().write(pings.array());
            client.shutdownOutput();
            return frames(client);
        }
    }

    @Test
    void autoCompactionRunsIfEnabled() throws Exception {
        try (EmbeddedMember member = start(Map.of(Flag.AUTO_COMPACTION_RETENTION, "100ms"))) {
            KVGrpc.KVBlockingStub kv = KVGrpc.newBlockingStub(member.channel());
            kv.put(put("a", 1));
            kv.put(put("a", 2));
            RangeRequest old = RangeRequest.newBuilder()
                    .setKey(ByteString.copyFromUtf8("a"))
                    .setRevision(2)
                    .build();

            Eventually.await(
                    Duration.ofSeconds(20),
                    () -> "the first revision is compacted",
                    () -> AuthFixture.failure(() -> kv.range(old)).endsWith(EtcdError.COMPACTED.text()));
        }
    }

    /** The minimum TTL is one and a half election timeouts, rounded to whole heartbeat intervals. */
    @Test
    void minimumLeaseTtlFollowsElectionTimeoutAndHeartbeat() throws Exception {
        Map<Flag, String> slow = Map.of(Flag.HEARTBEAT_INTERVAL, "1000", Flag.ELECTION_TIMEOUT, "5000");
        try (EmbeddedMember member = start(slow)) {
            assertThat(LeaseGrpc.newBlockingStub(member.channel())
                            .leaseGrant(LeaseGrantRequest.newBuilder().setTTL(1).build())
                            .getTTL())
                    .isEqualTo(7);
        }
    }

    @Test
    void eventLoopCountIsConfigurable() throws Exception {
        try (EmbeddedMember member = start(Map.of(Flag.NAME, "loops", Flag.EVENT_LOOPS, "3"))) {
            for (int i = 0; i < 7; i++) {
                ManagedChannel channel = member.connect();
                KVGrpc.newBlockingStub(channel).put(put("a", 1));
                channel.shutdownNow();
            }

            assertThat(Thread.getAllStackTraces().keySet())
                    .filteredOn(thread -> thread.getName().startsWith("metastore-loops-grpc-io"))
                    .hasSize(3);
        }
    }

    @Test
    void membersShareAPortIfConfigured() throws Exception {
        String url = "http://127.0.0.1:" + FreePorts.next();
        Map<Flag, String> alone = Map.of(Flag.LISTEN_CLIENT_URLS, url, Flag.ADVERTISE_CLIENT_URLS, url);
        Map<Flag, String> shared = new HashMap<>(alone);
        shared.put(Flag.SOCKET_REUSE_PORT, "true");

        try (EmbeddedMember first = start("first", shared);
                EmbeddedMember second = start("second", shared)) {
            assertThat(second.server().clientEndpoints())
                    .isEqualTo(first.server().clientEndpoints());
            assertThatThrownBy(() -> start("third", alone)).isInstanceOf(StartException.class);
        }
    }

    @Test
    void reflectionIsServedIfEnabled() throws Exception {
        try (EmbeddedMember member = start(Map.of(Flag.GRPC_REFLECTION, "true"))) {
            assertThat(services(member)).contains("etcdserverpb.KV", "v3lockpb.Lock", "grpc.health.v1.Health");
        }
        try (EmbeddedMember member = start(Map.of())) {
            assertThatThrownBy(() -> services(member)).hasMessageContaining("UNIMPLEMENTED");
        }
    }

    private static List<String> services(EmbeddedMember member) throws Exception {
        CompletableFuture<ServerReflectionResponse> reply = new CompletableFuture<>();
        StreamObserver<ServerReflectionRequest> call = ServerReflectionGrpc.newStub(member.channel())
                .serverReflectionInfo(new StreamObserver<>() {
                    @Override
                    public void onNext(ServerReflectionResponse response) {
                        reply.complete(response);
                    }

                    @Override
                    public void onError(Throwable failure) {
                        reply.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {}
                });
        call.onNext(ServerReflectionRequest.newBuilder().setListServices("").build());
        return reply.get(20, TimeUnit.SECONDS).getListServicesResponse().getServiceList().stream()
                .map(ServiceResponse::getName)
                .toList();
    }
}
