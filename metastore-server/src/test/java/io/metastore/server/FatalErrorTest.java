package io.metastore.server;

import static com.google.protobuf.ByteString.copyFromUtf8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.member.startup.Closer;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.net.SocketException;
import java.net.URI;
import java.nio.channels.ClosedChannelException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An embedded member after a fatal error. */
@Timeout(120)
@Tag("long")
class FatalErrorTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final ByteString KEY = copyFromUtf8("k");
    private static final PutRequest PUT = PutRequest.newBuilder().setKey(KEY).build();
    private static final RangeRequest GET =
            RangeRequest.newBuilder().setKey(KEY).setSerializable(true).build();

    private final Exception cause = new IOException("disk failed");
    private final Closer closer = new Closer();

    @TempDir
    Path directory;

    @AfterEach
    void closeAll() {
        closer.close();
    }

    @Test
    void startThatAFatalErrorEndsThrowsThatError() {
        String own = "http://127.0.0.1:" + FreePorts.next();
        MetaStoreServer server = closer.register(builder("m")
                .option(Flag.LISTEN_PEER_URLS, own)
                .option(Flag.INITIAL_ADVERTISE_PEER_URLS, own)
                .option(Flag.INITIAL_CLUSTER, "m=" + own + ",absent=http://127.0.0.1:" + FreePorts.next())
                .build());
        CompletableFuture<MetaStoreServer> started = server.startAsync();
        Eventually.await(TIMEOUT, () -> "the start has begun", () -> Files.exists(directory.resolve("m")));

        server.failed("a thread has died", cause);

        assertThatThrownBy(started::get)
                .cause()
                .hasMessageContaining("disk failed")
                .cause()
                .isSameAs(cause);
    }

    @Test
    void everyRouteRejectsCallsBeforeTheShutdownBegins() throws Exception {
        String metrics = "http://127.0.0.1:" + FreePorts.next();
        MetaStoreServer server = start(builder("m").option(Flag.LISTEN_METRICS_URLS, metrics));
        String endpoint = server.clientEndpoints().get(0);
        ManagedChannel socket =
                NettyChannelBuilder.forTarget(endpoint).usePlaintext().build();
        closer.register(socket::shutdownNow);
        List<ThrowingCallable> calls = new ArrayList<>();
        List<ThrowingCallable> openWatches = new ArrayList<>();
        for (ManagedChannel channel : List.of(socket, channel(server))) {
            calls.add(() -> KVGrpc.newBlockingStub(channel).put(PUT));
            calls.add(() -> KVGrpc.newBlockingStub(channel).range(GET));
            calls.add(() -> TestClient.of(channel).status());
            var watch = WatchGrpc.newBlockingV2Stub(channel).watch();
            watch.write(Requests.watch(WatchCreateRequest.newBuilder().setKey(KEY)));
            assertThat(watch.read().getCreated()).isTrue();
            openWatches.add(watch::read);
        }
        List<String> urls =
                List.of("http://" + endpoint + "/health", "http://" + endpoint + "/livez", metrics + "/readyz");
        for (String url : urls) {
            assertThat(httpGet(url)).isNotEmpty();
        }

        synchronized (server) { // blocks the shutdown
            server.failed("injected", cause);

            calls.forEach(FatalErrorTest::assertUnavailable);
            for (String url : urls) {
                assertThatThrownBy(() -> httpGet(url), url).isInstanceOf(SocketException.class);
            }
        }

        assertThatThrownBy(server.whenTerminated()::get).hasCause(cause);
        calls.forEach(FatalErrorTest::assertUnavailable);
        openWatches.forEach(FatalErrorTest::assertUnavailable);
    }

    @Test
    void fatalErrorDuringAnOrderlyShutdownRejectsCalls() throws Exception {
        MetaStoreServer server = start(builder("m"));
        var kv = KVGrpc.newBlockingStub(channel(server));
        Thread closing = new Thread(server::close);

        synchronized (server) { // blocks the shutdown
            closing.start();
            Eventually.await(TIMEOUT, () -> "close() has begun", () -> closing.getState() == Thread.State.BLOCKED);
            server.failed("injected", cause);

            assertUnavailable(() -> kv.range(GET));
        }
        closing.join();
    }

    @Test
    void handlerIsCalledOnceAndDataSurvives() throws Exception {
        List<String> reported = new CopyOnWriteArrayList<>();
        MetaStoreServer server = start(builder("m").onFatal((what, failure) -> reported.add(what)));
        var unused = KVGrpc.newBlockingStub(channel(server)).put(PUT);

        server.failed("first", cause);
        server.failed("second", new IllegalStateException());
        Eventually.await(TIMEOUT, () -> "the handler is called", () -> !reported.isEmpty());

        // Nobody has called close(), yet the data directory is free.
        assertThat(KVGrpc.newBlockingStub(channel(start(builder("m"))))
                        .range(GET)
                        .getCount())
                .isEqualTo(1);
        assertThat(reported).containsExactly("first");
    }

    @Test
    void handlerCanCloseTheServerAfterAReadFindsCorruption() throws Exception {
        byte[] value = new byte[256 << 10];
        new Random(1).nextBytes(value);
        try (MetaStoreServer first = start(builder("m"))) {
            var unused = KVGrpc.newBlockingStub(channel(first))
                    .put(PUT.toBuilder().setValue(ByteString.copyFrom(value)).build());
            // Startup reads and caches the newest record, so the record to corrupt must not be the newest.
            unused = KVGrpc.newBlockingStub(channel(first))
                    .put(PUT.toBuilder().setKey(copyFromUtf8("z")).build());
        }
        AtomicReference<MetaStoreServer> server = new AtomicReference<>();
        CompletableFuture<String> closedInHandler = new CompletableFuture<>();
        server.set(start(builder("m").onFatal((what, failure) -> {
            server.get().close();
            closedInHandler.complete(what);
        })));
        ManagedChannel channel = channel(server.get());
        flipBitInBlobFiles();

        assertThatThrownBy(() -> KVGrpc.newBlockingStub(channel).range(GET)).isInstanceOf(StatusRuntimeException.class);

        assertUnavailable(() -> KVGrpc.newBlockingStub(channel).put(PUT));
        assertThat(closedInHandler).succeedsWithin(TIMEOUT).isEqualTo("the state is damaged");
        assertThat(server.get().whenTerminated()).isCompletedExceptionally();
        flipBitInBlobFiles();
        var repaired = KVGrpc.newBlockingStub(channel(start(builder("m"))));
        assertThat(repaired.range(GET).getKvs(0).getValue().toByteArray()).isEqualTo(value);
    }

    @Test
    void failedLeaderIsReplaced() throws Exception {
        List<MetaStoreServer> members = startThreeMembers();
        MetaStoreServer leader = awaitLeader(members);

        leader.failed("injected", cause);

        members.remove(leader);
        var successor = KVGrpc.newBlockingStub(channel(awaitLeader(members)));
        assertThat(Eventually.answer(TIMEOUT, () -> successor.put(PUT))
                        .getHeader()
                        .getRevision())
                .isGreaterThan(1);
    }

    private List<MetaStoreServer> startThreeMembers() throws Exception {
        List<String> urls = Stream.generate(() -> "http://127.0.0.1:" + FreePorts.next())
                .limit(3)
                .toList();
        List<FutureTask<MetaStoreServer>> starts = new ArrayList<>();
        for (int i = 0; i < urls.size(); i++) {
            MetaStoreServer server = closer.register(builder("m" + i)
                    .engine(StorageEngine.MEMORY)
                    .option(Flag.LISTEN_PEER_URLS, urls.get(i))
                    .option(Flag.INITIAL_ADVERTISE_PEER_URLS, urls.get(i))
                    .option(Flag.INITIAL_CLUSTER, "m0=%s,m1=%s,m2=%s".formatted(urls.get(0), urls.get(1), urls.get(2)))
                    .build());
            starts.add(new FutureTask<>(server::start));
            new Thread(starts.get(i)).start();
        }
        List<MetaStoreServer> members = new ArrayList<>();
        for (FutureTask<MetaStoreServer> start : starts) {
            members.add(start.get());
        }
        return members;
    }

    private MetaStoreServer awaitLeader(List<MetaStoreServer> members) throws Exception {
        return Eventually.answer(
                TIMEOUT,
                () -> members.stream().filter(this::isLeader).findFirst().orElseThrow());
    }

    private boolean isLeader(MetaStoreServer member) {
        return TestClient.of(channel(member)).leads();
    }

    private void flipBitInBlobFiles() throws IOException {
        try (Stream<Path> files = Files.walk(directory.resolve("m/member/state"))) {
            for (Path blob :
                    files.filter(file -> file.toString().endsWith(".blob")).toList()) {
                try (RandomAccessFile file = new RandomAccessFile(blob.toFile(), "rw")) {
                    file.seek(file.length() / 2);
                    int original = file.read();
                    file.seek(file.length() / 2);
                    file.write(original ^ 1);
                }
            }
        }
    }

    private MetaStoreServer.Builder builder(String name) {
        return MetaStoreServer.builder()
                .name(name)
                .dataDir(directory.resolve(name))
                .option(Flag.UNSAFE_NO_FSYNC, "true");
    }

    private MetaStoreServer start(MetaStoreServer.Builder builder) throws Exception {
        return closer.register(builder.build()).start();
    }

    private ManagedChannel channel(MetaStoreServer server) {
        ManagedChannel channel = server.channel();
        closer.register(channel::shutdownNow);
        return channel;
    }

    private static byte[] httpGet(String url) throws IOException {
        try (InputStream body = URI.create(url).toURL().openStream()) {
            return body.readAllBytes();
        }
    }

    /**
     * grpc-java reports UNKNOWN instead if the connection closes while it writes its preface, or if an in-process
     * server terminates between the creation of a stream and its start.
     */
    private static void assertUnavailable(ThrowingCallable call) {
        assertThatThrownBy(call)
                .satisfiesAnyOf(
                        failure -> assertThat(Status.fromThrowable(failure).getCode())
                                .isEqualTo(Status.Code.UNAVAILABLE),
                        failure -> assertThat(failure).hasCauseInstanceOf(ClosedChannelException.class),
                        failure -> assertThat(failure).hasMessage("'executor' must not be null."));
    }
}
