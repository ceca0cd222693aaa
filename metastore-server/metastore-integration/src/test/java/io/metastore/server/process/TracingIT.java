package io.metastore.server.process;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.TlsServerCredentials;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ServerCalls;
import io.metastore.server.internal.net.tls.TestCa;
import io.metastore.server.internal.services.grpc.wire.RawBytes;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerDomainSocketChannel;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnixDomainSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the tracing flags on the distribution, whose OpenTelemetry is not on the class path. */
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class TracingIT {
    private static final String SERVICE = "opentelemetry.proto.collector.trace.v1.TraceService";
    private static final String TRACE = "4bf92f3577b34da6a3ce929d0e0e4736";

    @TempDir
    Path directory;

    /** Each export request, with one character for each byte. */
    private final BlockingQueue<String> exports = new LinkedBlockingQueue<>();

    private volatile boolean responds = true;
    private Server collector;

    @BeforeEach
    void startCollector() throws IOException {
        serve(NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0)));
    }

    private void serve(NettyServerBuilder builder) throws IOException {
        MethodDescriptor<byte[], byte[]> export = MethodDescriptor.newBuilder(RawBytes.MARSHALLER, RawBytes.MARSHALLER)
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(SERVICE + "/Export")
                .build();
        collector = builder.addService(ServerServiceDefinition.builder(SERVICE)
                        .addMethod(export, ServerCalls.asyncUnaryCall((request, response) -> {
                            exports.add(new String(request, ISO_8859_1));
                            if (responds) {
                                response.onNext(new byte[0]);
                                response.onCompleted();
                            }
                        }))
                        .build())
                .build()
                .start();
    }

    @AfterEach
    void stopCollector() {
        collector.shutdownNow();
    }

    @Test
    void disabledTracingLoadsNoneOfItsClasses() throws Exception {
        Path classes = directory.resolve("classes");
        try (ProcessMember member = start(program().withJavaOption("-Xlog:class+load:file=" + classes))) {
            put(member, "k");
            assertThat(member.stop()).isZero();
        }
        assertThat(Files.readAllLines(classes))
                .anyMatch(line -> line.contains("UnaryCalls"))
                .noneMatch(line -> line.contains("opentelemetry") || line.contains("features.tracing"));
    }

    @Test
    void defaultRateExportsOnlyTheCallsThatTheCallerSampled() throws Exception {
        try (ProcessMember member = start(program()
                .withFlags(
                        "--enable-distributed-tracing",
                        "--distributed-tracing-service-name=my-store",
                        "--distributed-tracing-instance-id=my-member"))) {
            put(member, "unsampled");
            HttpClient.newHttpClient()
                    .send(
                            HttpRequest.newBuilder(URI.create(member.clientUrl() + "/v3/kv/range"))
                                    .version(HttpClient.Version.HTTP_1_1)
                                    .header("traceparent", "00-" + TRACE + "-00f067aa0ba902b7-01")
                                    .POST(HttpRequest.BodyPublishers.ofString("{\"key\":\"aw==\"}"))
                                    .build(),
                            HttpResponse.BodyHandlers.discarding());

            assertThat(exportsUntil("etcdserverpb.KV/Range"))
                    .contains(new String(HexFormat.of().parseHex(TRACE), ISO_8859_1), "my-store", "my-member")
                    .doesNotContain("unsampled");
        }
    }

    @Test
    void environmentSetsMutualTlsTheResourceAndTheLimits() throws Exception {
        TestCa ca = new TestCa(directory, "ca");
        TestCa.Issued server = ca.issue("collector");
        TestCa.Issued client = ca.issue("member");
        collector.shutdownNow();
        serve(NettyServerBuilder.forAddress(
                new InetSocketAddress("127.0.0.1", 0),
                TlsServerCredentials.newBuilder()
                        .keyManager(server.certificate().toFile(), server.key().toFile())
                        .trustManager(ca.certificate().toFile())
                        .clientAuth(TlsServerCredentials.ClientAuth.REQUIRE)
                        .build()));
        try (ProcessMember member = start(program()
                .withFlags("--enable-distributed-tracing", "--distributed-tracing-sampling-rate=1000000")
                .withEnvironment(
                        "OTEL_EXPORTER_OTLP_CERTIFICATE", ca.certificate().toString())
                .withEnvironment(
                        "OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE",
                        client.certificate().toString())
                .withEnvironment("OTEL_EXPORTER_OTLP_CLIENT_KEY", client.key().toString())
                .withEnvironment("OTEL_RESOURCE_ATTRIBUTES", "site=north%20hall,service.name=overridden")
                .withEnvironment("OTEL_ATTRIBUTE_VALUE_LENGTH_LIMIT", "7")
                .withEnvironment("OTEL_TRACES_SAMPLER", "always_off"))) {
            put(member, "sampled-and-cut");

            assertThat(exportsUntil("sampled")).contains("north hall").doesNotContain("overridden", "-and-cut");
            assertThat(member.log()).containsPattern("ignores these environment variables.*OTEL_TRACES_SAMPLER");
        }
    }

    @Test
    void exportsToAUnixSocket() throws Exception {
        Path socket = directory.resolve("otlp");
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        collector.shutdownNow();
        serve(NettyServerBuilder.forAddress(UnixDomainSocketAddress.of(socket))
                .channelType(NioServerDomainSocketChannel.class)
                .bossEventLoopGroup(loop)
                .workerEventLoopGroup(loop));
        try (ProcessMember member = start(Binaries.metastore()
                .withFlags(
                        "--enable-distributed-tracing",
                        "--distributed-tracing-address=unix://" + socket,
                        "--distributed-tracing-sampling-rate=1000000"))) {
            put(member, "sampled");

            exportsUntil("sampled");
            assertThat(member.log()).doesNotContain("channel option");
        } finally {
            collector.shutdownNow(); // it could wait forever for a loop that has stopped
            loop.shutdownGracefully(0, 1, TimeUnit.SECONDS);
        }
    }

    @Test
    void memberServesAndStopsWhileAnExportIsUnanswered() throws Exception {
        responds = false;
        try (ProcessMember member = start(
                program().withFlags("--enable-distributed-tracing", "--distributed-tracing-sampling-rate=1000000"))) {
            put(member, "sampled");
            exportsUntil("sampled");

            put(member, "k");
            assertThat(member.stop()).isZero();
        }
    }

    @Test
    void malformedAddressOnlyLogsAWarning() {
        try (ProcessMember member = start(Binaries.metastore()
                .withFlags("--enable-distributed-tracing", "--distributed-tracing-address=no address"))) {
            put(member, "k");
            assertThat(member.log()).contains("--distributed-tracing-address must be host:port");
        }
    }

    private Program program() {
        return Binaries.metastore().withFlags("--distributed-tracing-address=127.0.0.1:" + collector.getPort());
    }

    private ProcessMember start(Program program) {
        return new ProcessMember(program, directory.resolve("data")).start();
    }

    private String exportsUntil(String text) throws InterruptedException {
        StringBuilder all = new StringBuilder();
        while (all.indexOf(text) < 0) {
            all.append(exports.take());
        }
        return all.toString();
    }

    private static void put(ProcessMember member, String key) {
        TestClient.of(member.channel()).waitingForReady().put(key);
    }
}
