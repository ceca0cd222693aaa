package io.metastore.server.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import com.sun.management.UnixOperatingSystemMXBean;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.AuthUserAddRequest;
import io.metastore.api.rpc.AuthUserGrantRoleRequest;
import io.metastore.api.rpc.AuthenticateRequest;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RequestOp;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.tls.TestCa;
import io.metastore.server.tls.TestCa.Issued;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.management.ManagementFactory;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * What anybody who reaches the port can do to a member, one thing after the other, while another client puts and gets: that one is
 * served all along, and the member leads on. Prints how it was served, and the memory.
 */
@Isolated("It measures how another client is served")
@Tag("slow")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class AbuseIT {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final int PROBES = 200;
    private static final int IN_FLIGHT = 16;
    /** The heap of 1 GiB, as much again for buffers, and half of it for the engine and the JVM itself. */
    private static final long MAX_RESIDENT_BYTES = 2_560L << 20;

    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    @TempDir
    Path directory;

    private ProcessMember member;
    private ManagedChannel channel;
    private final List<Socket> sockets = new ArrayList<>();
    private final List<ManagedChannel> watching = new ArrayList<>();
    /** Of the other client, once it has logged in. */
    private final Metadata credentials = new Metadata();

    /** Does its worst, and returns when it has. */
    private interface Abuse {
        void run() throws Exception;
    }

    @BeforeEach
    void start() {
        Issued server = new TestCa(directory, "ca").issue("server");
        Program program = Binaries.metastore()
                .withEnvironment("METASTORE_HEAP", "1g")
                .withFlags("--cert-file=" + server.certificate(), "--key-file=" + server.key());
        member = new ProcessMember(program, directory.resolve("data"))
                .securedToo()
                .start();
        channel = member.channel();
    }

    @AfterEach
    void end() {
        release();
        channel.shutdownNow();
        member.close();
    }

    @Test
    void leavesOthersServed() throws Exception {
        long term = term();
        Map<String, Abuse> abuses = new LinkedHashMap<>();
        abuses.put("nothing", () -> {});
        int silent = affordable(10_000);
        abuses.put(silent + " connections that say nothing", () -> open(silent, ""));
        abuses.put("1,000 handshakes that are not finished", () -> {
            byte[] hello = HostileBytes.clientHello();
            for (int i = 0; i < 1_000; i++) {
                say(hello);
            }
            awaitAllClosed();
        });
        abuses.put("500 requests that do not come to their end", () -> {
            open(500, "GET /health HTTP/1.1\r\nX-Slow: ");
            awaitAllClosed();
        });
        abuses.put("50 MB of headers", () -> open(50, "GET /health HTTP/1.1\r\nX-Long: " + "x".repeat(1_000_000)));
        String unfinished = "POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nContent-Length: 9000000\r\n\r\n{\"key\":\""
                + "A".repeat(8_000_000);
        abuses.put("100 puts over HTTP that stop after 8 MB", () -> open(100, unfinished));
        byte[] unfinishedPuts = HostileBytes.unfinishedPuts(2);
        abuses.put("1,000 puts over gRPC that stop after 5 MB", () -> {
            for (int i = 0; i < 500; i++) {
                say(unfinishedPuts);
            }
        });
        abuses.put("100,000 pings", () -> awaitClosed(say(HostileBytes.pings(100_000))));
        abuses.put("50 MB of headers over HTTP/2", () -> {
            for (int i = 0; i < 50; i++) {
                awaitClosed(say(HostileBytes.continuations(1_000)));
            }
        });
        abuses.put("200 frames of WebSockets that stop after 8 MB", () -> {
            byte[] frame = HostileBytes.unfinishedWebSocketFrame();
            for (int i = 0; i < 200; i++) {
                Socket socket = say(HostileBytes.webSocketUpgrade());
                assertThat(socket.getInputStream().readNBytes(12))
                        .asString(US_ASCII)
                        .endsWith("101");
                say(socket, frame);
            }
        });
        abuses.put("5,000 answers of 700 KB that are not read", () -> {
            kv().put(put("abc", 525_000)).get();
            open(50, range("{\"key\":\"YWJj\"}").repeat(100));
        });
        abuses.put("900 requests of malformed JSON", () -> {
            for (String json : List.of("{\"key\":", "{\"key\":\"*\"}", "[".repeat(100_000))) {
                open(300, range(json));
            }
            for (Socket socket : sockets) {
                assertThat(socket.getInputStream().readNBytes(12))
                        .asString(US_ASCII)
                        .endsWith("400");
            }
        });
        // A connection that has more of them is closed.
        byte[] resets = HostileBytes.resets(20_000);
        abuses.put("100,000 calls that are reset", () -> {
            for (int i = 0; i < 5; i++) {
                say(resets);
            }
        });
        abuses.put("25,000 resets on one connection, which is closed", () -> {
            awaitClosed(say(HostileBytes.resets(25_000)));
        });
        abuses.put("50 requests that grow to 16 MiB when unpacked", () -> calls(50, this::bomb));
        abuses.put("200 values of 1.5 MB", () -> calls(200, this::largePut));
        abuses.put("200 transactions of 128 ranges", () -> {
            fill();
            calls(200, this::ranges);
        });
        abuses.put("50,000 watches of the key that the other client puts", () -> watch(50_000));
        abuses.put("nothing any more", () -> {});

        for (Map.Entry<String, Abuse> abuse : abuses.entrySet()) {
            assertOtherIsServed(abuse.getKey(), abuse.getValue());
        }

        assertThat(term()).as("term: nobody else was elected").isEqualTo(term);
    }

    /** Each takes some tens of milliseconds of a core to be compared. */
    @Test
    void wrongPasswordsLeaveServedWhoHasLoggedIn() throws Exception {
        AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(channel);
        auth.userAdd(AuthUserAddRequest.newBuilder()
                .setName("root")
                .setPassword("right")
                .build());
        auth.userGrantRole(AuthUserGrantRoleRequest.newBuilder()
                .setUser("root")
                .setRole("root")
                .build());
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        credentials.put(TOKEN, auth.authenticate(login("right")).getToken());

        assertOtherIsServed("200 wrong passwords at once", () -> {
            List<ListenableFuture<?>> logins = new ArrayList<>();
            for (int i = 0; i < 200; i++) {
                logins.add(AuthGrpc.newFutureStub(channel).authenticate(login("wrong" + i)));
            }
            Futures.successfulAsList(logins).get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        });
        Metadata forged = new Metadata();
        forged.put(TOKEN, "forgedforgedforg.1");
        KVGrpc.KVFutureStub forger = kv().withInterceptors(MetadataUtils.newAttachHeadersInterceptor(forged));
        assertOtherIsServed("10,000 forged tokens", () -> calls(10_000, () -> forger.put(put("forged", 1))));
    }

    private static AuthenticateRequest login(String password) {
        return AuthenticateRequest.newBuilder()
                .setName("root")
                .setPassword(password)
                .build();
    }

    private void assertOtherIsServed(String meanwhile, Abuse abuse) throws Exception {
        Probe probe = new Probe(member.channel(), credentials);
        Thread thread = new Thread(probe, "probe");
        thread.setDaemon(true);
        thread.start();
        abuse.run();
        probe.awaitMore(PROBES);
        probe.stopped = true;
        thread.join(PATIENCE.toMillis());
        long resident = residentBytes();
        release();

        System.out.printf("%-50s %s, %d MiB%n", meanwhile, probe, resident >> 20);
        assertThat(member.isAlive()).isTrue();
        assertThat(member.log()).as(meanwhile).doesNotContain("MemoryError");
        assertThat(resident).as(meanwhile).isLessThan(MAX_RESIDENT_BYTES);
        assertThat(probe.failures).as(meanwhile).isEmpty();
        assertThat(probe.p99Millis()).as(meanwhile).isLessThan(1_000);
    }

    private long term() {
        return MaintenanceGrpc.newBlockingStub(channel)
                .withDeadlineAfter(PATIENCE.toSeconds(), TimeUnit.SECONDS)
                .status(StatusRequest.getDefaultInstance())
                .getRaftTerm();
    }

    private long residentBytes() throws IOException {
        for (String line : Files.readAllLines(Path.of("/proc", Long.toString(member.pid()), "status"))) {
            if (line.startsWith("VmRSS:")) {
                return Long.parseLong(line.replaceAll("[^0-9]", "")) << 10;
            }
        }
        throw new AssertionError("no VmRSS");
    }

    // ---- connections

    /** As many as have descriptors here and in the member, which has the same limit and gives clients somewhat more than half. */
    private static int affordable(int connections) {
        if (!(ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system)) {
            return connections;
        }
        long most = system.getMaxFileDescriptorCount() / 2;
        if (most >= connections) {
            return connections;
        }
        System.out.printf(
                "%d connections instead of %d: a process may have %d file descriptors (ulimit -Hn)%n",
                most, connections, system.getMaxFileDescriptorCount());
        return (int) most;
    }

    private void open(int connections, String beginning) throws IOException {
        for (int i = 0; i < connections; i++) {
            say(beginning.getBytes(US_ASCII));
        }
    }

    /** On a connection of its own, which stays open if the member lets it. */
    private Socket say(byte[] bytes) throws IOException {
        String endpoint = member.endpoint();
        int colon = endpoint.lastIndexOf(':');
        Socket socket = new Socket(endpoint.substring(0, colon), Integer.parseInt(endpoint.substring(colon + 1)));
        sockets.add(socket);
        socket.setSoTimeout((int) PATIENCE.toMillis());
        say(socket, bytes);
        return socket;
    }

    private static void say(Socket socket, byte[] bytes) {
        try {
            socket.getOutputStream().write(bytes);
        } catch (IOException cutOff) {
            // It has heard enough.
        }
    }

    private static String range(String json) {
        return "POST /v3/kv/range HTTP/1.1\r\nHost: x\r\nContent-Length: " + json.length() + "\r\n\r\n" + json;
    }

    private void awaitAllClosed() throws IOException {
        for (Socket socket : sockets) {
            awaitClosed(socket);
        }
    }

    /** By the member. */
    private static void awaitClosed(Socket socket) throws IOException {
        try {
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (SocketException reset) {
            // It had not read all. A timeout is another exception.
        }
    }

    private void release() {
        for (Socket socket : sockets) {
            try {
                socket.close();
            } catch (IOException gone) {
                // as it should be
            }
        }
        sockets.clear();
        watching.forEach(ManagedChannel::shutdownNow);
        watching.clear();
    }

    // ---- calls

    /** What comes of them is not asked. */
    private void calls(int number, Supplier<ListenableFuture<?>> call) throws Exception {
        List<ListenableFuture<?>> inFlight = new ArrayList<>();
        for (int i = 0; i < number; i++) {
            inFlight.add(call.get());
            if (inFlight.size() == IN_FLIGHT) {
                Futures.successfulAsList(inFlight).get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
                inFlight.clear();
            }
        }
        Futures.successfulAsList(inFlight).get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }

    private KVGrpc.KVFutureStub kv() {
        return KVGrpc.newFutureStub(channel).withDeadlineAfter(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    }

    private ListenableFuture<?> bomb() {
        return kv().withCompression("gzip").put(put("bomb", 16 << 20));
    }

    private ListenableFuture<?> largePut() {
        return kv().put(put("large", 1_500_000));
    }

    private void fill() throws Exception {
        for (int from = 0; from < 1_000; from += 100) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int i = from; i < from + 100; i++) {
                txn.addSuccess(RequestOp.newBuilder().setRequestPut(put("r/" + i, 10)));
            }
            kv().txn(txn.build()).get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        }
    }

    /** Each of a thousand keys: some 5 MB of an answer. */
    private ListenableFuture<?> ranges() {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < 128; i++) {
            txn.addSuccess(RequestOp.newBuilder()
                    .setRequestRange(RangeRequest.newBuilder()
                            .setKey(ByteString.copyFromUtf8("r/"))
                            .setRangeEnd(ByteString.copyFromUtf8("r0"))));
        }
        return kv().txn(txn.build());
    }

    /** Five streams with as many watches each, which read all that they are told until the end. */
    private void watch(int watches) {
        WatchRequest create = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8("probe")))
                .build();
        AtomicInteger created = new AtomicInteger();
        for (int stream = 0; stream < 5; stream++) {
            ManagedChannel own = member.channel();
            watching.add(own);
            StreamObserver<WatchRequest> requests = WatchGrpc.newStub(own).watch(new StreamObserver<>() {
                @Override
                public void onNext(WatchResponse response) {
                    if (response.getCreated()) {
                        created.incrementAndGet();
                    }
                }

                @Override
                public void onError(Throwable ended) {}

                @Override
                public void onCompleted() {}
            });
            for (int i = 0; i < watches / 5; i++) {
                requests.onNext(create);
            }
        }
        Eventually.await(PATIENCE, () -> watches + " watches, there are " + created, () -> created.get() == watches);
    }

    private static PutRequest put(String key, int bytes) {
        return PutRequest.newBuilder()
                .setKey(ByteString.copyFromUtf8(key))
                .setValue(ByteString.copyFrom(new byte[bytes]))
                .build();
    }

    /** A client like any other: a put, a linearizable get, and again. */
    private static final class Probe implements Runnable {
        private final ManagedChannel channel;
        private final Metadata credentials;
        private final List<Long> nanos = Collections.synchronizedList(new ArrayList<>());
        private final List<String> failures = Collections.synchronizedList(new ArrayList<>());
        private volatile boolean stopped;

        Probe(ManagedChannel channel, Metadata credentials) {
            this.channel = channel;
            this.credentials = credentials;
        }

        @Override
        public void run() {
            while (!stopped) {
                call(() -> stub().put(put("probe", 100)));
                call(() -> stub().range(RangeRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8("probe"))
                        .build()));
            }
            channel.shutdownNow();
        }

        private KVGrpc.KVBlockingStub stub() {
            return KVGrpc.newBlockingStub(channel)
                    .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(credentials))
                    .withDeadlineAfter(5, TimeUnit.SECONDS);
        }

        private void call(Runnable call) {
            long start = System.nanoTime();
            try {
                call.run();
            } catch (StatusRuntimeException failure) {
                failures.add(failure.getMessage());
            }
            nanos.add(System.nanoTime() - start);
        }

        void awaitMore(int calls) {
            int wanted = nanos.size() + calls;
            Eventually.await(
                    PATIENCE, () -> wanted + " calls, there are " + nanos.size(), () -> nanos.size() >= wanted);
        }

        private long millis(double share) {
            synchronized (nanos) {
                List<Long> sorted = nanos.stream().sorted().toList();
                return TimeUnit.NANOSECONDS.toMillis(sorted.get((int) (share * (sorted.size() - 1))));
            }
        }

        long p99Millis() {
            return millis(0.99);
        }

        @Override
        public String toString() {
            return "%d calls, %d failed, p50 %d ms, p99 %d ms, longest %d ms"
                    .formatted(nanos.size(), failures.size(), millis(0.5), p99Millis(), millis(1));
        }
    }
}
