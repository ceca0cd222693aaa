package io.metastore.server.process;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.metastore.api.rpc.AuthEnableRequest;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.LeaseKeepAliveRequest;
import io.metastore.api.rpc.LeaseKeepAliveResponse;
import io.metastore.api.rpc.PutRequest;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.server.internal.net.tls.TestCa;
import io.metastore.server.internal.net.tls.TestCa.Issued;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Beside misbehaving clients of the same address, another client keeps its lease, logs in, and passes health checks on new
 * connections. The members have mutual TLS, auth and 256 MiB. {@code -Dslow} uses a short TTL and short timeouts.
 */
@Tag("quiet")
@Isolated("It checks how another client is served")
@Timeout(value = 5, unit = TimeUnit.MINUTES)
class BystanderIT {
    /** The lease's TTL, and the timeout of logins and health checks. */
    private static final int SECONDS = System.getProperty("slow") == null ? 10 : 3;

    private static final int RUN_SECONDS = 12;
    private static final String PASSWORD = "the-right-password";
    private static final Metadata.Key<String> TOKEN = Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

    @TempDir
    Path directory;

    private final List<ManagedChannel> channels = new ArrayList<>();
    private final Metadata credentials = new Metadata();
    private ProcessCluster cluster;
    private ProcessMember member;
    private SSLContext tls;
    private volatile boolean stopped;

    @BeforeEach
    void start() throws IOException {
        TestCa ca = new TestCa(directory, "ca");
        Issued issued = ca.issue("member");
        tls = ((JdkSslContext) SslContextBuilder.forClient()
                        .sslProvider(SslProvider.JDK)
                        .trustManager(ca.certificate().toFile())
                        .keyManager(issued.certificate().toFile(), issued.key().toFile())
                        .build())
                .context();
        cluster = new ProcessCluster(Binaries.metastore().withFlags("--memory-budget=268435456"), directory, 3);
        cluster.members().forEach(each -> each.withMutualTls(ca.certificate(), issued.certificate(), issued.key()));
        member = cluster.start().member(0);

        AuthGrpc.AuthBlockingStub auth = AuthGrpc.newBlockingStub(connect());
        for (String name : List.of("root", "app")) {
            auth.userAdd(Requests.addUser(name, PASSWORD));
        }
        auth.userGrantRole(Requests.grantRole("root", "root"));
        auth.authEnable(AuthEnableRequest.getDefaultInstance());
        credentials.put(
                TOKEN,
                auth.authenticate(Requests.authenticate("root", PASSWORD)).getToken());
        // The first HTTPS request loads the JDK's TLS classes on both sides.
        assertThat(get("/health", 60)).startsWith("HTTP/1.1 200");
    }

    @AfterEach
    void tearDown() {
        stopped = true;
        channels.forEach(ManagedChannel::shutdownNow);
        cluster.close();
    }

    @Test
    void connectionThatCancelsAllItsCallsHarmsNobody() throws Exception {
        KVGrpc.KVFutureStub kv = KVGrpc.newFutureStub(connectAsRoot());
        ByteString key = ByteString.copyFromUtf8("k");
        RangeRequest get = RangeRequest.newBuilder().setKey(key).build();
        CompletableFuture<Void> flood = CompletableFuture.runAsync(
                () -> {
                    while (!stopped) {
                        for (int i = 0; i < 500; i++) {
                            kv.put(PutRequest.newBuilder().setKey(key).build()).cancel(true);
                            kv.range(get).cancel(true);
                        }
                        // Bounds the client's own queue. It fails when the member closes the connection.
                        Futures.getUnchecked(Futures.successfulAsList(List.of(kv.range(get))));
                    }
                },
                task -> new Thread(task, "flood").start());

        assertBystanderIsServed();

        assertThat(flood).isNotDone();
        assertThat(get("/metrics", 60)).containsPattern("grpc_code=\"Canceled\".*} [1-9]");
    }

    @Test
    void twoHundredClientsWithWrongPasswordsHarmNobody() throws Exception {
        AtomicInteger rejected = new AtomicInteger();
        for (int i = 0; i < 200; i++) {
            guessRepeatedly(connect(), rejected);
        }
        Eventually.await(Duration.ofMinutes(2), () -> "passwords are checked", () -> rejected.get() > 20);

        assertBystanderIsServed();
    }

    private void guessRepeatedly(Channel channel, AtomicInteger rejected) {
        ListenableFuture<?> guess = AuthGrpc.newFutureStub(channel)
                .authenticate(Requests.authenticate("app", UUID.randomUUID().toString()));
        guess.addListener(
                () -> {
                    try {
                        Futures.getDone(guess);
                    } catch (ExecutionException failure) {
                        rejected.addAndGet(
                                Status.fromThrowable(failure).getCode() == Status.Code.INVALID_ARGUMENT ? 1 : 0);
                    }
                    if (!stopped) {
                        guessRepeatedly(channel, rejected);
                    }
                },
                CompletableFuture.delayedExecutor(10, TimeUnit.MILLISECONDS, MoreExecutors.directExecutor()));
    }

    private void assertBystanderIsServed() throws Exception {
        Channel channel = connectAsRoot();
        long lease = TestClient.of(channel).grant(0, SECONDS);
        BlockingQueue<Long> ttls = new LinkedBlockingQueue<>();
        StreamObserver<LeaseKeepAliveRequest> renewals = LeaseGrpc.newStub(channel)
                .leaseKeepAlive(new StreamObserver<>() {
                    @Override
                    public void onNext(LeaseKeepAliveResponse response) {
                        ttls.add(response.getTTL());
                    }

                    @Override
                    public void onError(Throwable failure) {
                        ttls.add(-1L);
                    }

                    @Override
                    public void onCompleted() {}
                });
        List<Callable<?>> checks = List.of(
                () -> assertThat(get("/health")).startsWith("HTTP/1.1 200"),
                () -> assertThat(get("/readyz")).startsWith("HTTP/1.1 200"),
                () -> AuthGrpc.newBlockingStub(channel)
                        .withDeadlineAfter(SECONDS, TimeUnit.SECONDS)
                        .authenticate(Requests.authenticate("root", PASSWORD)));
        LongSummaryStatistics millis = new LongSummaryStatistics();
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(RUN_SECONDS);
        while (System.nanoTime() - end < 0) {
            for (var check : checks) {
                long start = System.nanoTime();
                check.call();
                millis.accept(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
                renewals.onNext(LeaseKeepAliveRequest.newBuilder().setID(lease).build());
                assertThat(ttls.poll(SECONDS, TimeUnit.SECONDS))
                        .as("the renewed TTL")
                        .isEqualTo(SECONDS);
            }
        }
        System.out.println("milliseconds per check: " + millis);
    }

    private String get(String path) throws IOException {
        return get(path, SECONDS);
    }

    private String get(String path, int seconds) throws IOException {
        try (Socket socket = tls.getSocketFactory()
                .createSocket("127.0.0.1", URI.create(member.clientUrl()).getPort())) {
            socket.setSoTimeout(seconds * 1000);
            socket.getOutputStream()
                    .write(("GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n")
                            .getBytes(US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), US_ASCII);
        }
    }

    private ManagedChannel connect() {
        ManagedChannel channel = member.channel();
        channels.add(channel);
        return channel;
    }

    private Channel connectAsRoot() {
        return ClientInterceptors.intercept(connect(), MetadataUtils.newAttachHeadersInterceptor(credentials));
    }
}
