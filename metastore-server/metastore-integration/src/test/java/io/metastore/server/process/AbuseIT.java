package io.metastore.server.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.ListenableFuture;
import com.google.protobuf.ByteString;
import com.sun.management.UnixOperatingSystemMXBean;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.Status.Code;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.StatusResponse;
import io.metastore.api.rpc.TxnRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.ProcFs;
import io.metastore.server.config.value.AuthConfig;
import io.metastore.server.internal.base.auth.TokenOptions;
import io.metastore.server.internal.net.tls.TestCa;
import io.metastore.server.internal.net.tls.TestCa.Issued;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Abuses the client port of a three-member cluster's leader in several ways while another client puts and gets. The
 * leader must keep serving that client, stay leader and release all resources afterwards. Prints the client's latency
 * and the memory use.
 *
 * <p>A normal build runs a tenth of each load. {@code -Dslow} runs the full load, waits for the member's timeouts and
 * checks latencies.
 *
 * <p>The full load needs 20,000 file descriptors. The floods come from 127.0.0.1, so the per-address limits do not
 * apply.
 */
@Tag("quiet")
@Isolated("It measures how another client is served")
@Timeout(value = 12, unit = TimeUnit.MINUTES)
class AbuseIT {
    private static final boolean FULL = System.getProperty("slow") != null;
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Duration RECOVERY = FULL ? Duration.ofSeconds(10) : TIMEOUT;
    private static final int PROBES = FULL ? 200 : 20;
    private static final int IN_FLIGHT = 16;
    /** Allows 1 GiB of heap, 1 GiB of buffers, and 512 MiB for the storage engine and the JVM itself. */
    private static final long MAX_RESIDENT_BYTES = 2_560L << 20;
    /** The tolerance in the socket count, because peer connections open and close during the test. */
    private static final int SPARE_SOCKETS = 4;

    private static final String PASSWORD = "the-right-password";
    private static final String WRONG_PASSWORD = "a-wrong-password";
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    @TempDir
    Path directory;

    private ProcessCluster cluster;
    private ProcessMember member;
    private ManagedChannel channel;
    private Path privateKey;
    private long idleSockets;
    private final List<Socket> sockets = new ArrayList<>();
    private final List<ManagedChannel> watchChannels = new ArrayList<>();
    /** The well-behaved client's credentials, set once it has logged in. */
    private final Metadata credentials = new Metadata();

    /** Runs one kind of abuse to completion. */
    private interface Abuse {
        void run(int times) throws Exception;
    }

    @BeforeAll
    static void needsProc() {
        ProcFs.assumeMounted();
    }

    @BeforeEach
    void start() {
        Issued server = new TestCa(directory, "ca").issue("server");
        privateKey = server.key();
        Program program = Binaries.metastore()
                .withEnvironment("METASTORE_HEAP", "1g")
                .withFlags("--cert-file=" + server.certificate(), "--key-file=" + privateKey)
                .withFlags("--auth-token=" + tokenOptions());
        cluster = new ProcessCluster(program, directory, 3);
        cluster.members().forEach(ProcessMember::withTlsAndPlaintext);
        cluster.start();
        member = cluster.members().stream()
                .filter(each -> TestClient.of(each).leads())
                .findAny()
                .orElseThrow();
        channel = member.channel();
    }

    @AfterEach
    void tearDown() {
        release();
        if (channel != null) {
            channel.shutdownNow();
        }
        cluster.close();
    }

    @Test
    void abuseDoesNotStarveOtherClients() throws Exception {
        long term = statusAsRoot().getRaftTerm();
        idleSockets = openSockets();

        assertServesDuring(0, "baseline", none -> {});
        connections();
        http();
        frames();
        requests();
        logins();
        assertServesDuring(0, "final baseline", none -> {});

        assertThat(statusAsRoot().getRaftTerm()).as("Raft term").isEqualTo(term);
        assertNoSecretsLeaked();
    }

    private void connections() throws Exception {
        assertServesDuring(capByDescriptorLimit(10_000), "idle connections", times -> open(times, ""));
        byte[] hello = HostileBytes.clientHello();
        assertServesDuring(1_000, "unfinished TLS handshakes", times -> {
            // The member closes each connection after 10 s, so reopen them repeatedly for a minute.
            for (int round = 0; round < (FULL ? 6 : 1); round++) {
                release();
                send(times, hello);
                awaitTimeouts();
            }
        });
    }

    private void http() throws Exception {
        assertServesDuring(500, "unfinished HTTP requests", times -> {
            open(times, "GET /health HTTP/1.1\r\nX-Slow: ");
            awaitTimeouts();
        });
        assertServesDuring(
                50, "MB of headers", times -> open(times, "GET /health HTTP/1.1\r\nX-Long: " + "x".repeat(1_000_000)));
        String unfinished = "POST /v3/kv/put HTTP/1.1\r\nHost: x\r\nContent-Length: 9000000\r\n\r\n{\"key\":\""
                + "A".repeat(8_000_000);
        assertServesDuring(100, "puts over HTTP that stop after 8 MB", times -> open(times, unfinished));
        byte[] frame = HostileBytes.unfinishedWebSocketFrame();
        assertServesDuring(200, "WebSocket frames that stop after 8 MB", times -> {
            for (int i = 0; i < times; i++) {
                Socket socket = send(HostileBytes.webSocketUpgrade());
                assertThat(socket.getInputStream().readNBytes(12))
                        .asString(US_ASCII)
                        .endsWith("101");
                send(socket, frame);
            }
        });
        assertServesDuring(5_000, "unread responses of 700 KB", times -> {
            kv().put(Requests.put("abc", new byte[525_000])).get();
            open(times / 100, range("{\"key\":\"YWJj\"}").repeat(100));
        });
        assertServesDuring(900, "requests of malformed JSON", times -> {
            for (String json : List.of("{\"key\":", "{\"key\":\"*\"}", "[".repeat(100_000))) {
                open(times / 3, range(json));
            }
            assertAllResponsesHaveStatus("400");
        });
        assertServesDuring(300, "requests with unknown fields", times -> {
            open(times, range("{\"key\":\"YQ==\"" + ",\"unknown\":[{}]".repeat(1_000) + "}"));
            assertAllResponsesHaveStatus("200");
        });
    }

    private void assertAllResponsesHaveStatus(String status) throws IOException {
        for (Socket socket : sockets) {
            assertThat(socket.getInputStream().readNBytes(12))
                    .asString(US_ASCII)
                    .endsWith(status);
        }
    }

    private void frames() throws Exception {
        assertServesDuring(
                1_000, "puts over gRPC that stop after 5 MB", times -> send(times / 2, HostileBytes.unfinishedPuts(2)));
        assertServesDuring(100_000, "pings", times -> awaitClosed(send(HostileBytes.pings(times))));
        assertServesDuring(50, "MB of headers over HTTP/2", times -> {
            for (int i = 0; i < times; i++) {
                awaitClosed(send(HostileBytes.continuations(1_000)));
            }
        });
        assertServesDuring(1_000_000, "open calls on one connection", times -> send(HostileBytes.openCalls(times)));
        // Use five connections, because the member closes one that has more than 20,000 resets.
        assertServesDuring(100_000, "calls that are reset", times -> send(5, HostileBytes.resets(times / 5)));
        assertServesDuring(
                0,
                "25,000 resets on one connection, which is closed",
                none -> awaitClosed(send(HostileBytes.resets(25_000))));
    }

    private void requests() throws Exception {
        assertServesDuring(
                50,
                "requests that grow to 16 MiB when decompressed",
                times -> calls(times, Code.RESOURCE_EXHAUSTED, this::bomb));
        assertServesDuring(200, "values of 1.5 MB", times -> calls(times, Code.OK, this::largePut));
        assertServesDuring(200, "transactions of 128 ranges", times -> {
            fill();
            calls(times, Code.OK, this::ranges);
        });
        assertServesDuring(50_000, "watches of the key that the other client puts", this::watch);
        assertServesDuring(200, "MB for a watcher that never reads", times -> {
            watchWithoutReading("unread");
            calls(times, Code.OK, () -> kv().put(Requests.put("unread", new byte[1_000_000])));
        });
    }

    private void logins() throws Exception {
        AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(channel);
        auth.userAdd(Requests.addUser("root", PASSWORD));
        auth.userGrantRole(Requests.grantRole("root", "root"));
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        credentials.put(
                TOKEN,
                auth.authenticate(Requests.authenticate("root", PASSWORD)).getToken());

        // Each password check takes tens of milliseconds of CPU time.
        assertServesDuring(200, "wrong passwords at once", times -> {
            List<ListenableFuture<?>> logins = new ArrayList<>();
            for (int i = 0; i < times; i++) {
                logins.add(AuthGrpc.newFutureStub(channel)
                        .authenticate(Requests.authenticate("root", WRONG_PASSWORD + i)));
            }
            assertThat(codesOf(logins)).containsOnly(Code.INVALID_ARGUMENT);
        });
        String forged = credentials.get(TOKEN).replaceFirst("[^.]{20}$", "A".repeat(20));
        assertServesDuring(10_000, "forged tokens", times -> calls(times, Code.UNAUTHENTICATED, () -> putWith(forged)));

        String fresh = tokenOfRoot(Instant.now());
        calls(1, Code.OK, () -> putWith(fresh));
        String expired = tokenOfRoot(Instant.now().minus(Duration.ofHours(1)));
        assertServesDuring(
                10_000, "expired tokens", times -> calls(times, Code.UNAUTHENTICATED, () -> putWith(expired)));
    }

    private String tokenOptions() {
        return "jwt,sign-method=ES256,priv-key=" + privateKey;
    }

    /** Returns a root token issued at the given time, with an auth revision no older than the members'. */
    private String tokenOfRoot(Instant issued) throws TokenOptions.InvalidOptionsException {
        return new TokenOptions(Duration::parse)
                .tokens(
                        new AuthConfig(tokenOptions(), Duration.ZERO, 0, false, true),
                        System::nanoTime,
                        InstantSource.fixed(issued))
                .issue("root", Integer.MAX_VALUE);
    }

    private ListenableFuture<?> putWith(String token) {
        Metadata headers = new Metadata();
        headers.put(TOKEN, token);
        return kv().withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .put(Requests.put("by-token", new byte[1]));
    }

    /** @param fullCount the number of repetitions in a full run; 0 if the abuse has no count */
    private void assertServesDuring(int fullCount, String description, Abuse abuse) throws Exception {
        int times = FULL ? fullCount : fullCount / 10;
        String name = times == 0 ? description : String.format(Locale.ROOT, "%,d %s", times, description);
        Probe probe = new Probe(member.channel(), credentials);
        try (probe) {
            abuse.run(times);
            probe.awaitMore(PROBES);
        }
        long resident = residentBytes();
        long released = System.nanoTime();
        release();
        Eventually.await(RECOVERY, () -> "the member recovers from " + name, this::isBackToNormal);
        long recovery = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - released);

        System.out.printf("%-55s %s, %d MiB, recovered in %d ms%n", name, probe, resident >> 20, recovery);
        assertThat(member.log()).as(name).doesNotContain("MemoryError");
        assertThat(resident).as(name).isLessThan(MAX_RESIDENT_BYTES);
        assertThat(probe.failures()).as(name).isEmpty();
        if (FULL) {
            assertThat(probe.millis(0.99)).as(name).isLessThan(1_000);
            assertThat(recovery).as(name).isLessThan(RECOVERY.toMillis());
        }
    }

    /** Whether the abuse's connections are closed and a new client is served (promptly, in a full run). */
    private boolean isBackToNormal() {
        if (openSockets() > idleSockets + SPARE_SOCKETS) {
            return false;
        }
        try (Probe probe = new Probe(member.channel(), credentials).awaitMore(PROBES / 2)) {
            return probe.failures().isEmpty() && (!FULL || probe.millis(0.9) < 25);
        }
    }

    /** Closing a member additionally scans for secrets that have a recognizable format. */
    private void assertNoSecretsLeaked() throws IOException {
        cluster.close();
        String token = credentials.get(TOKEN);
        List<String> secrets = List.of(
                PASSWORD,
                WRONG_PASSWORD,
                token.substring(token.lastIndexOf('.') + 1),
                Files.readAllLines(privateKey).get(2));
        for (ProcessMember each : cluster.members()) {
            assertThat(each.log()).doesNotContain(secrets).doesNotContain(Probe.VALUE);
            assertThat(Leaks.inFiles(each.dataDir(), secrets)).isEmpty();
            assertThat(Leaks.inFiles(each.dataDir(), List.of(Probe.VALUE)))
                    .as("the scan finds a stored value")
                    .isNotEmpty();
        }
    }

    private StatusResponse statusAsRoot() {
        return TestClient.of(
                        ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(credentials)))
                .within(TIMEOUT)
                .status();
    }

    private long openSockets() {
        try (Stream<Path> descriptors = Files.list(Path.of("/proc", Long.toString(member.pid()), "fd"))) {
            return descriptors.filter(AbuseIT::isSocket).count();
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static boolean isSocket(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).toString().startsWith("socket:");
        } catch (IOException closed) {
            return false;
        }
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

    /** Caps the count by the file descriptor limit. The member has the same limit and gives clients just over half. */
    private static int capByDescriptorLimit(int connections) {
        if (!(ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean system)) {
            return connections;
        }
        long limit = system.getMaxFileDescriptorCount() / 2;
        if (limit >= connections) {
            return connections;
        }
        System.out.printf(
                "%d connections instead of %d: a process may have %d file descriptors (ulimit -Hn)%n",
                limit, connections, system.getMaxFileDescriptorCount());
        return (int) limit;
    }

    private void open(int connections, String beginning) throws IOException {
        send(connections, beginning.getBytes(US_ASCII));
    }

    private void send(int connections, byte[] bytes) throws IOException {
        for (int i = 0; i < connections; i++) {
            send(bytes);
        }
    }

    /** Sends the bytes on a new connection and leaves it open. */
    private Socket send(byte[] bytes) throws IOException {
        String endpoint = member.endpoint();
        int colon = endpoint.lastIndexOf(':');
        Socket socket = new Socket(endpoint.substring(0, colon), Integer.parseInt(endpoint.substring(colon + 1)));
        sockets.add(socket);
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        send(socket, bytes);
        return socket;
    }

    private static void send(Socket socket, byte[] bytes) {
        try {
            socket.getOutputStream().write(bytes);
        } catch (IOException cutOff) {
            // The member closed the connection.
        }
    }

    private static String range(String json) {
        return "POST /v3/kv/range HTTP/1.1\r\nHost: x\r\nContent-Length: " + json.length() + "\r\n\r\n" + json;
    }

    /** Waits until the member has closed all sockets. A short run does not wait. */
    private void awaitTimeouts() throws IOException {
        for (Socket socket : FULL ? sockets : List.<Socket>of()) {
            awaitClosed(socket);
        }
    }

    /** Waits until the member closes the socket. */
    private static void awaitClosed(Socket socket) throws IOException {
        try {
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (SocketException reset) {
            // The member closed the socket with unread data. A timeout throws a different exception.
        }
    }

    private void release() {
        for (Socket socket : sockets) {
            try {
                socket.close();
            } catch (IOException gone) {
                // The socket is being discarded anyway.
            }
        }
        sockets.clear();
        watchChannels.forEach(ManagedChannel::shutdownNow);
        watchChannels.clear();
    }

    // ---- calls

    private void calls(int number, Code expected, Supplier<ListenableFuture<?>> call) throws Exception {
        for (int left = number; left > 0; left -= IN_FLIGHT) {
            assertThat(codesOf(Stream.generate(call)
                            .limit(Math.min(left, IN_FLIGHT))
                            .toList()))
                    .containsOnly(expected);
        }
    }

    private static List<Code> codesOf(List<? extends ListenableFuture<?>> calls) throws Exception {
        List<Code> codes = new ArrayList<>();
        for (ListenableFuture<?> call : calls) {
            try {
                call.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
                codes.add(Code.OK);
            } catch (ExecutionException refused) {
                codes.add(Status.fromThrowable(refused).getCode());
            }
        }
        return codes;
    }

    private KVGrpc.KVFutureStub kv() {
        return KVGrpc.newFutureStub(channel).withDeadlineAfter(TIMEOUT);
    }

    private ListenableFuture<?> bomb() {
        return kv().withCompression("gzip").put(Requests.put("bomb", new byte[16 << 20]));
    }

    private ListenableFuture<?> largePut() {
        return kv().put(Requests.put("large", new byte[1_500_000]));
    }

    private void fill() throws Exception {
        for (int from = 0; from < 1_000; from += 100) {
            TxnRequest.Builder txn = TxnRequest.newBuilder();
            for (int i = from; i < from + 100; i++) {
                txn.addSuccess(Requests.op(Requests.put("r/" + i, new byte[10])));
            }
            kv().txn(txn.build()).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        }
    }

    /** Each range covers a thousand keys, for a response of about 5 MB. */
    private ListenableFuture<?> ranges() {
        TxnRequest.Builder txn = TxnRequest.newBuilder();
        for (int i = 0; i < 128; i++) {
            txn.addSuccess(Requests.op(Requests.range("r/", "r0")));
        }
        return kv().txn(txn.build());
    }

    /** Spreads the watches evenly over five streams that read every response. */
    private void watch(int watches) {
        WatchRequest create = Requests.watch(WatchCreateRequest.newBuilder().setKey(Probe.KEY));
        AtomicInteger created = new AtomicInteger();
        for (int stream = 0; stream < 5; stream++) {
            ManagedChannel dedicated = member.channel();
            watchChannels.add(dedicated);
            StreamObserver<WatchRequest> requests = WatchGrpc.newStub(dedicated).watch(new StreamObserver<>() {
                @Override
                public void onNext(WatchResponse response) {
                    if (response.getCreated()) {
                        created.incrementAndGet();
                    }
                }

                @Override
                public void onError(Throwable failure) {}

                @Override
                public void onCompleted() {}
            });
            for (int i = 0; i < watches / 5; i++) {
                requests.onNext(create);
            }
        }
        // Each create response is queued after the events of all earlier watches.
        Eventually.await(
                TIMEOUT.multipliedBy(4),
                () -> watches + " watches, there are " + created,
                () -> created.get() == watches);
    }

    /** Creates a watch and reads only its create response. */
    private void watchWithoutReading(String key) throws Exception {
        ManagedChannel dedicated = member.channel();
        watchChannels.add(dedicated);
        CompletableFuture<WatchResponse> created = new CompletableFuture<>();
        ClientCall<WatchRequest, WatchResponse> call =
                dedicated.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(WatchResponse response) {
                        created.complete(response);
                    }
                },
                new Metadata());
        call.request(1);
        call.sendMessage(Requests.watch(WatchCreateRequest.newBuilder().setKey(ByteString.copyFromUtf8(key))));
        assertThat(created.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS).getCreated())
                .isTrue();
    }
}
