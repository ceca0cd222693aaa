package io.metastore.server.internal.services.grpc.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ForwardingServerCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.metastore.api.rpc.HashKVRequest;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.SnapshotRequest;
import io.metastore.api.rpc.SnapshotResponse;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.services.grpc.EmbeddedMember;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import io.metastore.storage.backup.SnapshotStatus;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.engine.MemoryEngine;
import io.metastore.storage.mvcc.MvccConfig;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Maintenance.Snapshot as clients see it. */
@Timeout(60)
@Tag("long")
class SnapshotStreamTest {
    private static final int PART_BYTES = 256 << 10;
    private static final int KEYS = 100;
    private static final int VALUE_BYTES = 50_000;

    @TempDir
    private Path directory;

    private EmbeddedMember member;
    private MaintenanceGrpc.MaintenanceBlockingStub maintenance;

    @BeforeEach
    void startMember() throws Exception {
        member = EmbeddedMember.start(directory.resolve("data"), StorageEngine.ROCKSDB);
        maintenance = MaintenanceGrpc.newBlockingStub(member.channel());
        for (int i = 0; i < KEYS; i++) {
            put("k" + i);
        }
    }

    @AfterEach
    void stopMember() {
        member.close();
    }

    @Test
    void sendsADatabaseInChunksAndThenItsChecksum() throws Exception {
        List<SnapshotResponse> parts = new ArrayList<>();
        maintenance.snapshot(SnapshotRequest.getDefaultInstance()).forEachRemaining(parts::add);

        SnapshotResponse last = parts.remove(parts.size() - 1);
        ByteArrayOutputStream database = new ByteArrayOutputStream();
        long total = parts.get(0).getRemainingBytes() + PART_BYTES;
        for (SnapshotResponse part : parts) {
            part.getBlob().writeTo(database);
            assertThat(part.getRemainingBytes()).isEqualTo(total - database.size());
            assertThat(part.getVersion()).isEqualTo("3.7.0");
            assertThat(part.hasHeader()).isFalse();
        }
        assertThat(parts.subList(0, parts.size() - 1))
                .allSatisfy(part -> assertThat(part.getBlob().size()).isEqualTo(PART_BYTES));
        assertThat(last.getRemainingBytes()).isZero();
        assertThat(last.getBlob().toByteArray())
                .isEqualTo(MessageDigest.getInstance("SHA-256").digest(database.toByteArray()));
        assertThat(database.size() % 512).isZero();

        Path file = Files.write(directory.resolve("snapshot.db"), database.toByteArray());
        try (BoltFile opened = BoltFile.open(file)) {
            SnapshotStatus status = SnapshotStatus.of(opened);
            assertThat(status.totalKeys()).isEqualTo(KEYS);
            assertThat(status.revision()).isEqualTo(KEYS + 1);
        }
    }

    /** Over the network, the chunks share one array. */
    @Test
    void checksumMatchesTheBytesSentOverTheNetwork() throws Exception {
        ManagedChannel network = member.connect();
        try {
            MessageDigest digest = MessageDigest.getInstance("SHA-256");
            var parts = MaintenanceGrpc.newBlockingStub(network).snapshot(SnapshotRequest.getDefaultInstance());
            SnapshotResponse part = parts.next();
            while (parts.hasNext()) {
                digest.update(part.getBlob().toByteArray());
                part = parts.next();
            }

            assertThat(part.getBlob().toByteArray()).isEqualTo(digest.digest());
        } finally {
            network.shutdownNow();
        }
    }

    @Test
    void stalledClientDoesNotBlockOthers() throws Exception {
        CountDownLatch begun = new CountDownLatch(1);
        ClientCall<SnapshotRequest, SnapshotResponse> stalled =
                member.channel().newCall(MaintenanceGrpc.getSnapshotMethod(), CallOptions.DEFAULT);
        stalled.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(SnapshotResponse part) {
                        begun.countDown();
                    }
                },
                new Metadata());
        stalled.sendMessage(SnapshotRequest.getDefaultInstance());
        stalled.halfClose();
        stalled.request(1);
        assertThat(begun.await(30, TimeUnit.SECONDS)).isTrue();

        put("meanwhile");
        assertThat(maintenance.hashKV(HashKVRequest.getDefaultInstance()).getHashRevision())
                .isEqualTo(KEYS + 2);
        long bytes = 0;
        for (var rest = maintenance.snapshot(SnapshotRequest.getDefaultInstance()); rest.hasNext(); ) {
            bytes += rest.next().getBlob().size();
        }
        assertThat(bytes).isGreaterThan(KEYS * VALUE_BYTES);

        stalled.cancel("has seen enough", null);
        assertThat(maintenance.hashKV(HashKVRequest.getDefaultInstance()).getHashRevision())
                .isEqualTo(KEYS + 2);
    }

    /** Fails as gRPC does when it has no direct memory for a message. */
    private static final class FullMemory implements ServerInterceptor {
        @Override
        public <Q, R> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            return next.startCall(
                    new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
                        @Override
                        public void sendMessage(R message) {
                            close(Status.CANCELLED, new Metadata());
                            throw new OutOfMemoryError("no room for a buffer");
                        }
                    },
                    headers);
        }
    }

    /** The snapshot thread must survive, because the member depends on it. */
    @Test
    void outOfMemoryForAChunkFailsOnlyItsSnapshot() throws Exception {
        StateMachine state = StateMachine.open(new MemoryEngine(), MvccConfig.DEFAULT);
        try (SnapshotOf service = new SnapshotOf(state, new FullMemory(), false)) {
            var parts = service.parts();
            assertThatThrownBy(parts::hasNext).hasMessageContaining("CANCELLED");

            Eventually.await(Duration.ofSeconds(10), () -> "the backup is closed", () -> state.openBackups() == 0);
        } finally {
            state.close();
        }
    }

    /** Retains sent messages without copying them, unlike a network transport. */
    private static final class Kept implements ServerInterceptor {
        private final Queue<SnapshotResponse> parts = new ConcurrentLinkedQueue<>();

        @Override
        public <Q, R> ServerCall.Listener<Q> interceptCall(
                ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
            return next.startCall(
                    new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
                        @Override
                        public void sendMessage(R message) {
                            parts.add((SnapshotResponse) message);
                            super.sendMessage(message);
                        }
                    },
                    headers);
        }

        /** Returns the number of distinct full-size chunks and of all full-size chunks, after sending. */
        private List<Integer> contentsAndParts() {
            List<ByteString> full = parts.stream()
                    .map(SnapshotResponse::getBlob)
                    .filter(blob -> blob.size() == PART_BYTES)
                    .toList();
            return List.of(new HashSet<>(full).size(), full.size());
        }
    }

    @Test
    void chunksShareOneArrayIfTheTransportCopiesThem() throws Exception {
        StateMachine state = stateOf(5);
        Kept copied = new Kept();
        Kept handedOver = new Kept();
        try (SnapshotOf one = new SnapshotOf(state, copied, true);
                SnapshotOf other = new SnapshotOf(state, handedOver, false)) {
            one.parts().forEachRemaining(part -> {});
            other.parts().forEachRemaining(part -> {});
        } finally {
            state.close();
        }

        assertThat(copied.contentsAndParts()).isEqualTo(List.of(1, 5));
        assertThat(handedOver.contentsAndParts()).isEqualTo(List.of(5, 5));
    }

    @Test
    void readAheadForASlowClientIsBounded() throws Exception {
        StateMachine state = stateOf(20);
        Kept sent = new Kept();
        try (SnapshotOf service = new SnapshotOf(state, sent, false)) {
            ClientCall<SnapshotRequest, SnapshotResponse> slow =
                    service.channel.newCall(MaintenanceGrpc.getSnapshotMethod(), CallOptions.DEFAULT);
            slow.start(new ClientCall.Listener<>() {}, new Metadata());
            slow.sendMessage(SnapshotRequest.getDefaultInstance());
            slow.halfClose();
            slow.request(1);

            assertThat(sent.parts).hasSize(2);
            slow.cancel("has seen enough", null);
        } finally {
            state.close();
        }
    }

    /** Returns a state whose snapshot has the given number of full chunks and a shorter one. */
    private static StateMachine stateOf(int parts) {
        byte[] value = new byte[parts * PART_BYTES];
        new Random(1).nextBytes(value);
        PutRequest put = Requests.put("k", value);
        StateMachine state = StateMachine.open(new MemoryEngine(), MvccConfig.DEFAULT);
        state.apply(new Command.Put(put), 1, 1);
        state.commit(1, 1);
        return state;
    }

    /** A service that only sends a state's snapshot, on the thread of the client that requests chunks. */
    private static final class SnapshotOf implements AutoCloseable {
        private static final AtomicInteger NUMBER = new AtomicInteger();

        private final Server server;
        private final ManagedChannel channel;

        SnapshotOf(StateMachine state, ServerInterceptor interceptor, boolean transportCopies) throws IOException {
            String name = "snapshot-stream-test-" + NUMBER.incrementAndGet();
            server = InProcessServerBuilder.forName(name)
                    .directExecutor()
                    .intercept(interceptor)
                    .addService(new MaintenanceGrpc.MaintenanceImplBase() {
                        @Override
                        public void snapshot(SnapshotRequest request, StreamObserver<SnapshotResponse> client) {
                            var call = (ServerCallStreamObserver<SnapshotResponse>) client;
                            SnapshotDigest digest = new SnapshotDigest(Runnable::run, state::appliedIndex);
                            new SnapshotStream(
                                            () -> state.backup("3.7.0"),
                                            "3.7.0",
                                            Runnable::run,
                                            call,
                                            digest,
                                            transportCopies)
                                    .start(CompletableFuture.completedFuture(true));
                        }
                    })
                    .build()
                    .start();
            channel = InProcessChannelBuilder.forName(name).build();
        }

        Iterator<SnapshotResponse> parts() {
            return MaintenanceGrpc.newBlockingStub(channel).snapshot(SnapshotRequest.getDefaultInstance());
        }

        @Override
        public void close() {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    /** Writes more data than the transport buffers. */
    private void put(String key) {
        TestClient.of(member.channel()).put(key, new byte[VALUE_BYTES]);
    }
}
