package io.metastore.server.internal.net.peer;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.primitives.Ints;
import io.metastore.api.peer.MembersResponse;
import io.metastore.raft.PeerTransport;
import io.metastore.server.config.Listener;
import io.metastore.server.config.LogConfig;
import io.metastore.server.config.value.AllowedNames;
import io.metastore.server.config.value.TlsConfig;
import io.metastore.server.internal.net.tls.PeerClientTls;
import io.metastore.server.internal.net.tls.TestCa;
import io.metastore.server.internal.process.logging.LogSetup;
import io.metastore.server.internal.process.logging.TestLogging;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.FreePorts;
import io.metastore.server.process.TcpProxy;
import io.netty.buffer.Unpooled;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocket;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Peer connections through proxies, slow links and firewalls. */
@Timeout(60)
@Tag("long")
class PeerConnectionsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);
    private static final long CALLER = 1;
    private static final long CALLEE = 2;

    /** Once the dialer sends this text, the proxy drops its further bytes but keeps the connection open. */
    private static final String STALL = "stall-this-connection";

    private final List<AutoCloseable> resources = new ArrayList<>();
    private final int calleePort = FreePorts.next();
    private PeerDialer dialer = TestDialers.plain();
    private PeerNetwork callee;

    @BeforeEach
    void startCallee() throws IOException {
        callee = start(CALLEE, calleePort);
        callee.handle("echo", (from, body, reply) -> reply.answered(body));
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable resource : resources) {
            resource.close();
        }
    }

    private PeerNetwork start(long id, int port) throws IOException {
        var listener = new Listener(new InetSocketAddress("127.0.0.1", port), true, false, Listener.Traffic.GRPC);
        var settings = new PeerNetwork.Settings(
                1,
                id,
                List.of(urlOf(port)),
                List.of(listener),
                null,
                dialer,
                TestDialers.sharedKey(),
                8 << 20,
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
                return MembersResponse.newBuilder()
                        .addMembers(io.metastore.api.rpc.Member.newBuilder().setID(id))
                        .build();
            }
        });
        resources.add(network);
        return network;
    }

    private static URI urlOf(int port) {
        return URI.create("http://127.0.0.1:" + port);
    }

    /** @param hidesOffer disables the private HTTP/2 setting, as an HTTP/2 proxy does */
    private TcpProxy relay(ServerSocket socket, boolean hidesOffer) throws IOException {
        TcpProxy relay = new TcpProxy(socket, 0, calleePort, _ -> {
            AtomicBoolean stalled = new AtomicBoolean();
            return chunk -> {
                int offer = Preface.OFFER.length;
                if (hidesOffer && Arrays.equals(Arrays.copyOf(chunk, offer), Preface.OFFER)) {
                    chunk[offer - 1] = 0;
                }
                stalled.compareAndSet(false, new String(chunk, US_ASCII).contains(STALL));
                return !stalled.get();
            };
        });
        resources.add(relay);
        return relay;
    }

    /** The callee does not dial back, which would announce its direct URL. */
    private PeerNetwork connect(URI url) throws IOException {
        int port = FreePorts.next();
        callee.block(Set.of(urlOf(port)));
        PeerNetwork caller = start(CALLER, port);
        caller.setMembers(Map.of(CALLEE, List.of(url)));
        Eventually.await(TIMEOUT, () -> "a connection", () -> caller.connectedFor(CALLEE) != null);
        return caller;
    }

    private static void assertEchoes(PeerNetwork caller, int bytes) throws Exception {
        byte[] body = new byte[bytes];
        new Random(bytes).nextBytes(body);
        assertThat(caller.callWithEntries(CALLEE, "echo", body, TIMEOUT).get()).isEqualTo(body);
    }

    @ParameterizedTest
    @CsvSource({"false,true", "false,false", "true,true"})
    void replacesASilentConnectionWhileTheOtherIsBusy(boolean grpc, boolean entries) throws Exception {
        TcpProxy relay = relay(new ServerSocket(), grpc);
        PeerNetwork caller = connect(urlOf(relay.port()));
        byte[] stall = STALL.getBytes(US_ASCII);
        Duration never = Duration.ofDays(1);

        var lost = entries
                ? caller.callWithEntries(CALLEE, "echo", stall, never)
                : caller.call(CALLEE, "echo", stall, never);

        Eventually.await(TIMEOUT, () -> "the request to fail", () -> {
            var unused = entries
                    ? caller.call(CALLEE, "echo", Frame.EMPTY, never)
                    : caller.callWithEntries(CALLEE, "echo", Frame.EMPTY, never);
            return lost.isDone();
        });
        assertThatThrownBy(lost::get).hasMessageContaining("peer stopped responding");
        Eventually.await(TIMEOUT, () -> "a new connection", () -> caller.connectedFor(CALLEE) != null);
        assertEchoes(caller, 1);
    }

    @Test
    void slowLinkAndSlowHandlerKeepTheirConnections() throws Exception {
        CompletableFuture<PeerTransport.Reply> held = new CompletableFuture<>();
        callee.handle("hold", (from, body, reply) -> held.complete(reply));
        TcpProxy relay = relay(new ServerSocket(), false);
        PeerNetwork caller = connect(urlOf(relay.port()));
        var slow = caller.call(CALLEE, "hold", Frame.EMPTY, TIMEOUT);

        relay.limitRequestsTo(28_500);
        assertEchoes(caller, 100_000);

        held.get().answeredLazily(Frame.EMPTY);
        assertThat(slow.get()).isEmpty();
        assertThat(caller.traffic().get(CALLEE).disconnects()).isZero();
    }

    @Test
    void fallsBackToGrpcWhenOnlyHttp2IsServed() throws Exception {
        TcpProxy relay = relay(new ServerSocket(), true);

        assertEchoes(connect(urlOf(relay.port())), 5 << 20);

        assertThat(relay.accepted()).as("the offer and two gRPC connections").isGreaterThanOrEqualTo(3);
        assertThat(PeerDiscovery.askUntil(dialer, List.of(urlOf(relay.port())), any -> true, TIMEOUT, failure -> {}))
                .isPresent();
    }

    @Test
    void worksThroughATlsTerminatorWithoutAlpn(@TempDir Path directory) throws Exception {
        TestCa ca = new TestCa(directory, "peers");
        var issued = ca.issue("proxy");
        var tls = (JdkSslContext) SslContextBuilder.forServer(
                        issued.certificate().toFile(), issued.key().toFile())
                .sslProvider(SslProvider.JDK)
                .build();
        URI url = URI.create("https://"
                + relay(tls.context().getServerSocketFactory().createServerSocket(), false)
                        .endpoint());
        dialer = new PeerDialer(
                PeerClientTls.load(new TlsConfig(
                        null,
                        null,
                        null,
                        ca.certificate(),
                        false,
                        null,
                        new AllowedNames(List.of(), List.of(), List.of()),
                        false,
                        List.of(),
                        List.of("TLSv1.3"),
                        false)),
                null);

        assertEchoes(connect(url), 1 << 20);
        assertThat(PeerDiscovery.askUntil(dialer, List.of(url), any -> true, TIMEOUT, failure -> {}))
                .isPresent();
    }

    @Test
    void leavesAnHttp2ProxyWhoseCertificateIsRevoked(@TempDir Path directory) throws Exception {
        TestCa ca = new TestCa(directory, "peers");
        var issued = ca.issue("proxy");
        var tls = (JdkSslContext) SslContextBuilder.forServer(
                        issued.certificate().toFile(), issued.key().toFile())
                .sslProvider(SslProvider.JDK)
                .build();
        var socket = (SSLServerSocket) tls.context().getServerSocketFactory().createServerSocket();
        SSLParameters http2 = socket.getSSLParameters();
        http2.setApplicationProtocols(new String[] {"h2"});
        socket.setSSLParameters(http2);
        TcpProxy relay = relay(socket, true);
        Path list = directory.resolve("list");
        ca.revoke(list);
        var config = new TlsConfig(
                null,
                null,
                null,
                ca.certificate(),
                false,
                list,
                AllowedNames.ANY,
                false,
                List.of(),
                List.of("TLSv1.3"),
                false);
        dialer = new PeerDialer(PeerClientTls.load(config), null);
        PeerNetwork caller = connect(URI.create("https://" + relay.endpoint()));
        assertEchoes(caller, 1);

        ca.revoke(list, issued);

        Eventually.await(TIMEOUT, () -> "the connection closes", () -> caller.connectedFor(CALLEE) == null);
    }

    @Test
    void logNamesAnHttp1Proxy(@TempDir Path directory) throws Exception {
        Path log = directory.resolve("log");
        LogSetup.apply(new LogConfig("info", LogConfig.Format.JSON, List.of(log.toString()), Optional.empty()));
        try (ServerSocket proxy = new ServerSocket(0, 8, InetAddress.getLoopbackAddress())) {
            callee.suggest(CALLER, List.of(urlOf(proxy.getLocalPort())));
            try (Socket socket = proxy.accept()) {
                socket.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(US_ASCII));

                Eventually.await(
                        TIMEOUT, () -> "the cause", () -> Files.readString(log).contains("HTTP/1.1 proxy"));
            }
        } finally {
            TestLogging.restore();
        }
    }

    @Test
    void rejectsRequestsAndLargeFramesBeforeTheHandshake() throws Exception {
        Map<String, Frame> cases = Map.of(
                "unexpected peer message",
                new Frame(Frame.REQUEST, 1, "echo", Frame.EMPTY),
                "exceeds the limit",
                Frame.of(Frame.HELLO, 0, new byte[1 << 20]),
                "malformed peer headers",
                Frame.of(Frame.HELLO, 0, Frame.EMPTY));
        for (var each : cases.entrySet()) {
            try (Socket socket = new Socket("127.0.0.1", calleePort)) {
                socket.getOutputStream().write(Preface.OFFER);
                socket.getOutputStream().write(each.getValue().head(false));

                assertThat(new String(socket.getInputStream().readAllBytes(), US_ASCII))
                        .startsWith("MSP1")
                        .contains(each.getKey());
            }
        }
    }

    /** Accepts a handshake as a build without the cluster key does. */
    private static Socket acceptWithoutKey(ServerSocket server) throws IOException {
        Socket socket = server.accept();
        socket.getOutputStream().write(Ints.toByteArray(Preface.ACCEPT));
        socket.getOutputStream().write(Frame.of(Frame.HELLO, 0, Frame.EMPTY).head(false));
        return socket;
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "\nmetastore-history=committed,a,1,0,0\nmetastore-applied-index=5"})
    void refusesAnOlderBuildAndNamesTheStep(String headers, @TempDir Path directory) throws Exception {
        String step = "older than e43afdd2; stop all members, upgrade them, and start them again";
        Path log = directory.resolve("log");
        LogSetup.apply(new LogConfig("info", LogConfig.Format.JSON, List.of(log.toString()), Optional.empty()));
        try {
            Frame response = greet(headers);

            assertThat(response.type()).isEqualTo(Frame.CLOSE);
            assertThat(new String(response.body(), US_ASCII)).contains("Unless it is still starting", step);
            Eventually.await(
                    TIMEOUT, () -> "the step", () -> Files.readString(log).contains(step));
        } finally {
            TestLogging.restore();
        }
    }

    @Test
    void closesItsOwnConnectionToAnOlderBuild() throws Exception {
        try (ServerSocket oldBuild = new ServerSocket(0, 2, InetAddress.getLoopbackAddress())) {
            callee.setMembers(Map.of(CALLER, List.of(urlOf(oldBuild.getLocalPort()))));

            for (int attempts = 0; attempts < 2; attempts++) {
                try (Socket connection = acceptWithoutKey(oldBuild)) {
                    assertThat(connection.getInputStream().readAllBytes()).startsWith(Preface.OFFER);
                }
            }

            assertThat(callee.traffic().get(CALLER).disconnects())
                    .as("it was never up")
                    .isZero();
        }
    }

    @Test
    void logSaysThatAPeerCannotConnectToThisMember(@TempDir Path directory) throws Exception {
        Path log = directory.resolve("log");
        LogSetup.apply(new LogConfig("info", LogConfig.Format.JSON, List.of(log.toString()), Optional.empty()));
        try {
            int port = FreePorts.next();
            start(CALLER, port).block(Set.of(urlOf(calleePort)));
            callee.setMembers(Map.of(CALLER, List.of(urlOf(port))));

            Eventually.await(
                    TIMEOUT.plusSeconds(5),
                    () -> "the warning",
                    () -> Files.readString(log).contains("cannot connect to this member"));
        } finally {
            TestLogging.restore();
        }
    }

    @Test
    void callerThatPosesAsAnOlderBuildClosesNoLinkToACurrentOne() throws Exception {
        int port = FreePorts.next();
        start(CALLER, port).block(Set.of(urlOf(calleePort)));
        callee.setMembers(Map.of(CALLER, List.of(urlOf(port))));
        Eventually.await(TIMEOUT, () -> "a connection", () -> callee.connectedFor(CALLER) != null);

        var unused = greet("");

        assertThat(callee.traffic().get(CALLER).disconnects()).isZero();
    }

    /** Sends the headers of every build and the given ones to the callee, and returns its first frame. */
    private Frame greet(String moreHeaders) throws IOException {
        String headers = "metastore-cluster-id=1\nmetastore-from=1\nmetastore-to=2\nmetastore-from-urls="
                + urlOf(FreePorts.next()) + moreHeaders;
        Frame hello = Frame.of(Frame.HELLO, 0, headers.getBytes(US_ASCII));
        try (Socket socket = new Socket("127.0.0.1", calleePort)) {
            socket.getOutputStream().write(Preface.OFFER);
            socket.getOutputStream().write(hello.head(false));
            socket.getOutputStream().write(hello.body());
            socket.getInputStream().skipNBytes(Integer.BYTES);
            FrameReader reader = new FrameReader();
            Frame response = null;
            while (response == null) {
                byte[] next = socket.getInputStream().readNBytes(1);
                assertThat(next).as("the rest of the frame").isNotEmpty();
                response = reader.read(Unpooled.wrappedBuffer(next), PeerListener.MAX_HANDSHAKE_BYTES);
            }
            return response;
        }
    }

    @Test
    void reportsAPeerDownOnlyWhenItsOwnConnectionsHaveClosedToo() throws Exception {
        PeerNetwork caller = connect(urlOf(calleePort));
        CompletableFuture<Long> down = new CompletableFuture<>();
        callee.listen(CALLEE, new PeerTransport.Service() {
            @Override
            public void handle(String from, String method, byte[] body, PeerTransport.Reply reply) {
                reply.answered(body);
            }

            @Override
            public void disconnected(String from) {}

            @Override
            public void memberDown(long member) {
                down.complete(member);
            }
        });
        callee.setMembers(Map.of(CALLER, List.of(URI.create("https://127.0.0.1:" + FreePorts.next()))));
        Eventually.await(
                TIMEOUT, () -> "refusals", () -> callee.traffic().get(CALLER).sendFailures() >= 2);
        assertThat(down).isNotDone();

        caller.close();

        assertThat(down.get()).isEqualTo(CALLER);
    }
}
