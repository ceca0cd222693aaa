package io.metastore.server.internal.features.tracing.otel;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.google.protobuf.Any;
import com.google.rpc.RetryInfo;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.ServerCalls;
import io.metastore.server.internal.services.grpc.wire.RawBytes;
import io.opentelemetry.sdk.trace.ReadableSpan;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.SpanProcessor;
import io.opentelemetry.sdk.trace.data.SpanData;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

@Timeout(60)
@Tag("long")
class OtlpCollectorTest {
    private static final String SERVICE = "opentelemetry.proto.collector.trace.v1.TraceService";
    private static final List<SpanData> BATCH = List.of(((ReadableSpan) SdkTracerProvider.builder()
                    .addSpanProcessor(SimpleSpanProcessor.create(SpanExporter.composite()))
                    .build()
                    .get("test")
                    .spanBuilder("my-span")
                    .startSpan())
            .toSpanData());

    private final Queue<StatusRuntimeException> refusals = new ConcurrentLinkedQueue<>();
    private final BlockingQueue<String> requests = new LinkedBlockingQueue<>();
    private volatile Metadata headers;
    private volatile byte[] response = {};
    private Server server;

    @BeforeEach
    void startCollector() throws IOException {
        MethodDescriptor<byte[], byte[]> export = MethodDescriptor.newBuilder(RawBytes.MARSHALLER, RawBytes.MARSHALLER)
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(SERVICE + "/Export")
                .build();
        ServerCallHandler<byte[], byte[]> handler = ServerCalls.asyncUnaryCall((request, client) -> {
            requests.add(new String(request, ISO_8859_1));
            StatusRuntimeException refusal = refusals.poll();
            if (refusal == null) {
                client.onNext(response);
                client.onCompleted();
            } else {
                client.onError(refusal);
            }
        });
        server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .addService(ServerServiceDefinition.builder(SERVICE)
                        .addMethod(export, (call, received) -> {
                            headers = received;
                            return handler.startCall(call, received);
                        })
                        .build())
                .build()
                .start();
    }

    @AfterEach
    void stopCollector() {
        server.shutdownNow();
    }

    @Test
    void refusedBatchIsSentAgain() throws IOException {
        refusals.add(Status.UNAVAILABLE.asRuntimeException());
        refusals.add(throttled(0));

        assertThat(export(Map.of())).isEqualTo(Collector.Rejection.NONE);

        assertThat(requests).hasSize(3).allMatch(request -> request.contains("my-span"));
    }

    @ParameterizedTest
    @EnumSource(Status.Code.class)
    void onlyTheSpecifiedCodesAreRetryable(Status.Code code) {
        List<String> retryable =
                List.of("CANCELLED", "DEADLINE_EXCEEDED", "ABORTED", "OUT_OF_RANGE", "UNAVAILABLE", "DATA_LOSS");

        assertThat(OtlpResponses.retryDelay(code.toStatus().asRuntimeException())
                        .isPresent())
                .isEqualTo(retryable.contains(code.name()));
    }

    @Test
    void permanentErrorIsNotRetried() {
        refusals.add(Status.INVALID_ARGUMENT.withDescription("bad span").asRuntimeException());

        assertThatThrownBy(() -> export(Map.of())).hasMessage("INVALID_ARGUMENT: bad span");
        assertThat(requests).hasSize(1);
    }

    @Test
    void timeoutEndsALongerThrottleWithoutAnotherAttempt() {
        refusals.add(throttled(3600));

        assertThat(OtlpResponses.retryDelay(throttled(3600))).contains(Duration.ofHours(1));
        assertThatThrownBy(() -> export(Map.of("OTEL_EXPORTER_OTLP_TIMEOUT", "700")))
                .isInstanceOf(IOException.class);
        assertThat(requests).hasSizeLessThan(2);
    }

    @Test
    void closeEndsTheWaitForARetry() throws Exception {
        refusals.add(throttled(3600));
        Collector collector =
                connect(Map.of("OTEL_EXPORTER_OTLP_TIMEOUT", "600000", "OTEL_BSP_EXPORT_TIMEOUT", "600000"));
        CompletableFuture<Void> failed = CompletableFuture.runAsync(
                () -> assertThatThrownBy(() -> collector.export(BATCH)).isInstanceOf(IOException.class));
        requests.take();

        collector.close();

        failed.get();
    }

    @Test
    void partialSuccessIsReportedAndNotRetried() throws IOException {
        response = HexFormat.of().parseHex("0a07" + "0801" + "1203" + "6f6c64");

        assertThat(export(Map.of())).isEqualTo(new Collector.Rejection(1, "old"));
        assertThat(requests).hasSize(1);
    }

    @Test
    void headersAndCompressionFollowTheEnvironment() throws IOException {
        export(Map.of(
                "OTEL_EXPORTER_OTLP_HEADERS", "overridden=1",
                "OTEL_EXPORTER_OTLP_TRACES_HEADERS",
                        "Authorization = Basic%20a+b== ,invalid,bad key=1,escape=%z,tenant=t",
                "OTEL_EXPORTER_OTLP_COMPRESSION", "gzip"));

        assertThat(header("authorization")).isEqualTo("Basic a+b==");
        assertThat(header("tenant")).isEqualTo("t");
        assertThat(header("grpc-encoding")).isEqualTo("gzip");
        assertThat(headers.keys()).doesNotContain("overridden", "invalid", "escape");
        assertThat(requests.remove()).contains("my-span");
    }

    @Test
    void unusableCaFileNeverFallsBackToPlaintext() {
        assertThatThrownBy(() -> connect(Map.of("OTEL_EXPORTER_OTLP_CERTIFICATE", "no-such-file")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContainingAll("OTEL_EXPORTER_OTLP_CERTIFICATE", "no-such-file");
    }

    @ParameterizedTest
    @CsvSource({"INSECURE, false", "TRACES_INSECURE, FALSE", "INSECURE, no", "ENDPOINT, https://other:4317"})
    void requestForTlsSendsNothingToAPlaintextCollector(String setting, String value) {
        assertThatThrownBy(() ->
                        export(Map.of("OTEL_EXPORTER_OTLP_" + setting, value, "OTEL_EXPORTER_OTLP_TIMEOUT", "300")))
                .isInstanceOf(IOException.class);
        assertThat(requests).isEmpty();
        assertThat(CollectorSettings.from(new OtelEnvironment(Map.of("OTEL_EXPORTER_OTLP_" + setting, value)))
                        .tls())
                .isNotNull();
    }

    @ParameterizedTest
    @CsvSource({"INSECURE, true", "ENDPOINT, http://other:4317"})
    void requestForPlaintextIsServed(String setting, String value) throws IOException {
        export(Map.of("OTEL_EXPORTER_OTLP_" + setting, value));

        assertThat(requests).hasSize(1);
    }

    @ParameterizedTest
    @CsvSource({"CLIENT_KEY", "TRACES_CLIENT_CERTIFICATE"})
    void halfAKeyPairIsRefused(String setting) {
        assertThatThrownBy(() -> connect(Map.of("OTEL_EXPORTER_OTLP_" + setting, "file")))
                .hasMessageContaining("half a key pair");
    }

    @Test
    void warningInAPartialSuccessIsLoggedOnce() throws Exception {
        response = HexFormat.of().parseHex("0a05" + "1203" + "6f6c64");
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        Logger logger = (Logger) LoggerFactory.getLogger(SpanExport.class);
        log.start();
        logger.addAppender(log);
        SpanExport export = new SpanExport(connect(Map.of()));
        SpanProcessor queue = export.start(new SpanExport.Settings(10, 1, Duration.ofMillis(10)));
        try {

            for (int i = 0; i < 3; i++) {
                SdkTracerProvider.builder()
                        .addSpanProcessor(queue)
                        .build()
                        .get("test")
                        .spanBuilder("span")
                        .startSpan()
                        .end();
                requests.take();
            }
        } finally {
            export.stop(queue);
            logger.detachAppender(log);
        }

        assertThat(log.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .containsExactly("the trace collector sent a warning message=\"old\"");
    }

    @Test
    void invalidNumbersKeepTheirDefaultsAndUnusedVariablesAreNamed() {
        OtelEnvironment environment = new OtelEnvironment(Map.of(
                "OTEL_BSP_MAX_QUEUE_SIZE", "100",
                "OTEL_BSP_SCHEDULE_DELAY", "5s",
                "OTEL_EXPORTER_OTLP_TIMEOUT", "0",
                "OTEL_EXPORTER_OTLP_CERTIFICATE", " ",
                "OTEL_EXPORTER_OTLP_ENDPOINT", "http://other:4317",
                "OTEL_SERVICE_NAME", "other",
                "PATH", "/bin"));

        assertThat(SpanExport.Settings.from(environment))
                .isEqualTo(new SpanExport.Settings(100, 100, Duration.ofSeconds(1)));
        assertThat(CollectorSettings.from(environment).timeout()).hasSeconds(10);
        assertThat(environment.unread()).containsExactly("OTEL_EXPORTER_OTLP_ENDPOINT", "OTEL_SERVICE_NAME");
    }

    private String header(String name) {
        return headers.get(Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER));
    }

    private static StatusRuntimeException throttled(long seconds) {
        RetryInfo.Builder retry = RetryInfo.newBuilder();
        retry.getRetryDelayBuilder().setSeconds(seconds);
        return StatusProto.toStatusRuntimeException(com.google.rpc.Status.newBuilder()
                .setCode(Status.Code.RESOURCE_EXHAUSTED.value())
                .addDetails(Any.pack(retry.build()))
                .build());
    }

    private Collector.Rejection export(Map<String, String> environment) throws IOException {
        try (Collector collector = connect(environment)) {
            return collector.export(BATCH);
        }
    }

    private Collector connect(Map<String, String> environment) {
        return new OtlpCollector(
                "127.0.0.1:" + server.getPort(), CollectorSettings.from(new OtelEnvironment(environment)), Thread::new);
    }
}
