package io.metastore.server.internal.services.grpc.wire;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ForwardingServerCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.metastore.server.config.ServerConfig.StorageEngine;
import io.metastore.server.internal.base.metrics.Scrape;
import io.metastore.server.internal.net.transport.GrpcNegotiation;
import io.metastore.server.internal.net.transport.ProtocolDetector;
import io.metastore.server.internal.net.transport.RejectedConnections;
import io.metastore.server.internal.services.grpc.EmbeddedMember;
import io.metastore.server.internal.services.grpc.watch.WatchCall;
import io.metastore.server.process.TestClient;
import io.metastore.storage.mvcc.ResponseBody;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests response batching with a grpc-java client over loopback. */
@Timeout(60)
@Tag("long")
class ResponseBatchTest {
    private static final MethodDescriptor.Marshaller<ByteString> BYTES = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(ByteString message) {
            return message.newInput();
        }

        @Override
        public ByteString parse(InputStream stream) {
            try {
                return ByteString.readFrom(stream);
            } catch (IOException malformed) {
                throw new UncheckedIOException(malformed);
            }
        }
    };

    /** The messages that a client received, and the number of sends. */
    private record Exchange(List<ByteString> received, int sends) {}

    private static <R> MethodDescriptor<ByteString, R> method(MethodDescriptor.Marshaller<R> replies) {
        return MethodDescriptor.newBuilder(BYTES, replies)
                .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
                .setFullMethodName("test.Batches/Read")
                .build();
    }

    private static Exchange exchange(List<ByteString> messages, String encoding) throws IOException {
        AtomicInteger sends = new AtomicInteger();
        ServerCallHandler<ByteString, EncodedResponse> handler = (call, headers) -> {
            call.setCompression(encoding);
            call.request(1);
            return new ServerCall.Listener<ByteString>() {
                @Override
                public void onHalfClose() {
                    call.sendHeaders(new Metadata());
                    ResponseBatch batch = new ResponseBatch(counted(call, sends));
                    for (ByteString message : messages) {
                        batch.add(new EncodedResponse(message.toByteArray(), ResponseBody.EMPTY));
                    }
                    batch.send();
                    call.close(Status.OK, new Metadata());
                }
            };
        };
        ProtocolDetector.Offer offer = new ProtocolDetector.Offer(true, null, null, new RejectedConnections("client"));
        Server server = NettyServerBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                        InternalNettyServerCredentials.create(
                                new GrpcNegotiation(offer, (accepted, http2) -> {}, Duration.ZERO)))
                .directExecutor()
                .addService(ServerServiceDefinition.builder("test.Batches")
                        .addMethod(method(EncodedResponse.MARSHALLER), handler)
                        .build())
                .build()
                .start();
        ManagedChannel channel = NettyChannelBuilder.forAddress(
                        server.getListenSockets().get(0))
                .usePlaintext()
                .build();
        try {
            List<ByteString> received = new ArrayList<>();
            ClientCalls.blockingServerStreamingCall(channel, method(BYTES), CallOptions.DEFAULT, ByteString.EMPTY)
                    .forEachRemaining(received::add);
            return new Exchange(received, sends.get());
        } finally {
            channel.shutdownNow();
            server.shutdownNow();
        }
    }

    private static ServerCall<ByteString, EncodedResponse> counted(
            ServerCall<ByteString, EncodedResponse> call, AtomicInteger sends) {
        return new ForwardingServerCall.SimpleForwardingServerCall<ByteString, EncodedResponse>(call) {
            @Override
            public void sendMessage(EncodedResponse message) {
                sends.incrementAndGet();
                super.sendMessage(message);
            }
        };
    }

    /** Returns distinct messages of the given sizes. */
    private static List<ByteString> messages(List<Integer> sizes) {
        List<ByteString> messages = new ArrayList<>();
        for (int size : sizes) {
            byte[] bytes = new byte[size];
            for (int i = 0; i < size; i++) {
                bytes[i] = (byte) (31 * messages.size() + i);
            }
            messages.add(ByteString.copyFrom(bytes));
        }
        return messages;
    }

    static Stream<List<Integer>> sizes() {
        int frame = ResponseBatch.MAX_BYTES;
        int prefix = ResponseBatch.PREFIX_BYTES;
        int rest = frame - prefix - 100 - prefix; // fills a frame together with a 100-byte message
        return Stream.of(
                List.of(),
                List.of(0),
                List.of(0, 0, 0),
                List.of(0, 10, 0),
                List.of(4_091, 1, 4_091, 4_092, 4_096, 0),
                List.of(100, rest, 1),
                List.of(100, rest + 1, 1),
                List.of(100, rest - prefix, 0, 1),
                List.of(100, rest - prefix, 1, 1),
                List.of(frame - prefix - 1, 1, frame - prefix, 1, frame - prefix + 1, 1),
                List.of(10, 20_000, 10, 10, 2 << 20, 10, 10),
                Collections.nCopies(3_000, 115));
    }

    @ParameterizedTest(name = "{index}")
    @MethodSource("sizes")
    void clientReceivesEachMessageUnchanged(List<Integer> sizes) throws Exception {
        List<ByteString> messages = messages(sizes);

        assertThat(exchange(messages, "identity").received).isEqualTo(messages);
    }

    /**
     * A failure means that this gRPC version uses its buffers differently from what {@link ResponseBatch} documents.
     */
    @Test
    void smallMessagesAreBatchedIntoFrames() throws Exception {
        int perFrame = ResponseBatch.MAX_BYTES / (ResponseBatch.PREFIX_BYTES + 115);

        assertThat(exchange(messages(Collections.nCopies(10 * perFrame, 115)), "identity").sends)
                .isEqualTo(10);
    }

    /** This holds even if gRPC requests the same buffer size as without compression. */
    @Test
    void compressedMessagesAreSentOneByOne() throws Exception {
        List<ByteString> messages = messages(List.of(4_091, 10, 0, 300, 4_091, 5_000));

        assertThat(exchange(messages, "gzip")).isEqualTo(new Exchange(messages, messages.size()));
    }

    @Test
    void eachEventOfAStreamIsCountedAsAMessage(@TempDir Path directory) throws Exception {
        int watches = 300;
        try (EmbeddedMember member = EmbeddedMember.start(directory, StorageEngine.MEMORY)) {
            String endpoint = member.server().clientEndpoints().get(0);
            ManagedChannel channel = member.connect();
            try {
                WatchCall call = WatchCall.open(channel);
                for (int i = 0; i < watches; i++) {
                    call.create("a");
                }
                for (int i = 0; i < watches; i++) {
                    assertThat(call.next().getCreated()).isTrue();
                }
                Scrape before = Scrape.of(endpoint);
                TestClient.of(channel).put("a");
                Set<Long> notified = new HashSet<>();
                for (int i = 0; i < watches; i++) {
                    notified.add(call.next().getWatchId());
                }

                assertThat(notified).hasSize(watches);
                assertThat(Scrape.of(endpoint)
                                .grown(
                                        "grpc_server_msg_sent_total{grpc_method=\"Watch\","
                                                + "grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"}",
                                        before))
                        .isEqualTo(watches);
            } finally {
                channel.shutdownNow();
            }
        }
    }
}
