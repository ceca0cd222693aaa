package io.metastore.server.internal.services.grpc;

import static io.metastore.server.internal.services.grpc.auth.AuthFixture.ROOT_PASSWORD;
import static io.metastore.server.internal.services.grpc.auth.AuthFixture.failure;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThatCode;

import io.grpc.Attributes;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseRevokeRequest;
import io.metastore.server.config.Flag;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.services.grpc.auth.AuthFixture;
import io.metastore.server.process.Eventually;
import io.metastore.server.process.Requests;
import io.metastore.server.process.TestClient;
import io.metastore.storage.internal.Refusal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the limits on clients. Other loopback addresses stand in for other machines. */
@Timeout(60)
@Tag("long")
class ClientBoundsTest {
    private static final String LOCALHOST = "127.0.0.1";
    private static final String ONE = "127.0.0.2";
    private static final String OTHER = "127.0.0.3";
    private static final String TOO_MANY = "etcdserver: too many requests";
    private static final String WRONG = "authentication failed";

    @TempDir
    Path directory;

    private EmbeddedMember member;
    private final List<AutoCloseable> opened = new ArrayList<>();

    private void start(Flag flag, int bound) throws Exception {
        member = EmbeddedMember.start(
                directory, StorageEngine.MEMORY, Map.of(flag, Integer.toString(bound), Flag.BCRYPT_COST, "4"));
        opened.add(member);
    }

    @AfterEach
    void close() throws Exception {
        for (int i = opened.size() - 1; i >= 0; i--) {
            opened.get(i).close();
        }
    }

    @Test
    void connectionsPerAddressAreLimited() throws Exception {
        needOtherAddresses();
        start(Flag.MAX_CONNECTIONS_PER_ADDRESS, 2);
        Socket first = connect(ONE);
        assertThat(List.of(first, connect(ONE))).allMatch(ClientBoundsTest::isServed);

        assertThat(List.of(connect(ONE), connect(ONE))).noneMatch(ClientBoundsTest::isServed);

        assertThat(List.of(connect(OTHER), connect(LOCALHOST), connect(LOCALHOST), connect(LOCALHOST)))
                .allMatch(ClientBoundsTest::isServed);
        first.close();
        Eventually.await(Duration.ofSeconds(30), () -> "another connection is accepted", () -> isServed(connect(ONE)));
        assertThat(isServed(connect(ONE))).isFalse();
    }

    @Test
    void numberOfLeasesIsLimited() throws Exception {
        start(Flag.MAX_LEASES, 2);
        grant(1);
        grant(2);

        assertThat(failure(() -> grant(3)))
                .isEqualTo("RESOURCE_EXHAUSTED: too many leases: the limit is 2 (--max-leases)");

        var unused = LeaseGrpc.newBlockingStub(member.channel())
                .leaseRevoke(LeaseRevokeRequest.newBuilder().setID(1).build());
        assertThat(failure(() -> grant(3))).isEqualTo("OK");
    }

    @Test
    void zeroMeansUnlimited() throws Exception {
        start(Flag.MAX_LEASES, 0);
        assertThat(failure(() -> grant(1))).isEqualTo("OK");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void passwordGuessingIsRateLimited(boolean overGateway) throws Exception {
        needOtherAddresses();
        start(Flag.MAX_WRONG_PASSWORDS, 3);
        new AuthFixture(member.channel()).setUp().enable();
        Function<String, String> guesser = overGateway ? gatewayLogins(ONE) : logins(ONE);
        long refusedBefore = Refusal.WRONG_PASSWORDS.count();

        List<String> responses =
                IntStream.range(0, 50).mapToObj(i -> guesser.apply("guess" + i)).toList();

        assertThat(responses.subList(0, 3)).allMatch(response -> response.contains(WRONG));
        assertThat(responses).anyMatch(response -> response.contains(TOO_MANY));
        assertThat(responses)
                .filteredOn(response -> response.contains(TOO_MANY))
                .hasSize((int) (Refusal.WRONG_PASSWORDS.count() - refusedBefore));
        assertThat(logins(OTHER).apply(ROOT_PASSWORD)).isEqualTo("OK");
        assertThat(gatewayLogins(OTHER).apply(ROOT_PASSWORD)).contains("\"token\"");
        Function<String, String> later = logins(ONE);
        Eventually.await(
                Duration.ofSeconds(30),
                () -> "the login backoff expires",
                () -> later.apply(ROOT_PASSWORD).equals("OK"));
    }

    @Test
    void rejectedPasswordWorksOnceItIsSet() throws Exception {
        needOtherAddresses();
        start(Flag.MAX_WRONG_PASSWORDS, 3);
        AuthFixture users = new AuthFixture(member.channel()).setUp().enable();
        Function<String, String> early = logins(ONE);
        for (int i = 0; i < 20; i++) {
            assertThat(early.apply("next")).contains(WRONG);
        }

        users.auth().userChangePassword(Requests.changePassword("root", "next"));

        assertThat(early.apply("next")).isEqualTo("OK");
    }

    private static void needOtherAddresses() {
        assumeThatCode(() -> new ServerSocket(0, 1, InetAddress.getByName(ONE)).close())
                .as("all of 127.0.0.0/8 is local, as on Linux")
                .doesNotThrowAnyException();
    }

    private void grant(long id) {
        TestClient.of(member.channel()).grant(id, 600);
    }

    private InetSocketAddress endpoint() {
        URI url = URI.create("http://" + member.server().clientEndpoints().get(0));
        return new InetSocketAddress(url.getHost(), url.getPort());
    }

    private Socket connect(String from) {
        try {
            Socket socket = new Socket();
            opened.add(socket);
            socket.bind(new InetSocketAddress(from, 0));
            socket.connect(endpoint());
            socket.setSoTimeout(30_000);
            return socket;
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private static boolean isServed(Socket socket) {
        try {
            socket.getOutputStream().write("GET /version HTTP/1.1\r\nHost: x\r\n\r\n".getBytes(US_ASCII));
            return socket.getInputStream().read() == 'H';
        } catch (SocketException reset) {
            return false;
        } catch (IOException timeout) {
            throw new UncheckedIOException(timeout);
        }
    }

    /** Returns a function from a password to the result of logging in as root. */
    private Function<String, String> logins(String from) {
        ManagedChannel channel = NettyChannelBuilder.forAddress(endpoint())
                .usePlaintext()
                .localSocketPicker(new NettyChannelBuilder.LocalSocketPicker() {
                    @Override
                    public SocketAddress createSocketAddress(SocketAddress remote, Attributes attributes) {
                        return new InetSocketAddress(from, 0);
                    }
                })
                .build();
        opened.add(channel::shutdownNow);
        return password -> failure(() -> new AuthFixture(channel).token("root", password));
    }

    /** Logs in through the gateway, as a client that claims to be local. */
    private Function<String, String> gatewayLogins(String from) {
        return password -> {
            String body = "{\"name\":\"root\",\"password\":\"%s\"}".formatted(password);
            String request = "POST /v3/auth/authenticate HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n"
                    + "Grpc-Metadata-Metastore-Origin: gateway 127.0.0.1:1\r\n"
                    + "Content-Length: " + body.length() + "\r\n\r\n" + body;
            try (Socket socket = connect(from)) {
                socket.getOutputStream().write(request.getBytes(US_ASCII));
                return new String(socket.getInputStream().readAllBytes(), US_ASCII);
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        };
    }
}
