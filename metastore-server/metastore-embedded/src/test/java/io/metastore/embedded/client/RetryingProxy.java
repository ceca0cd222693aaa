package io.metastore.embedded.client;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.HandlerRegistry;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** A gRPC proxy that repeats a call of the KV service after UNAVAILABLE, as a service mesh does by default. */
final class RetryingProxy implements AutoCloseable {
    private static final int RETRIES = 2;
    private static final Duration PAUSE = Duration.ofMillis(25);

    private static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] message) {
            return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream message) {
            try {
                return message.readAllBytes();
            } catch (IOException failure) {
                throw new UncheckedIOException(failure);
            }
        }
    };

    private final ManagedChannel upstream;
    private final Server server;
    private final AtomicInteger repeatedTransactions = new AtomicInteger();

    RetryingProxy(String member) throws IOException {
        upstream = Grpc.newChannelBuilder(member, InsecureChannelCredentials.create())
                .build();
        server = NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
                .permitKeepAliveTime(1, TimeUnit.SECONDS)
                .permitKeepAliveWithoutCalls(true)
                .fallbackHandlerRegistry(new HandlerRegistry() {
                    @Override
                    public ServerMethodDefinition<?, ?> lookupMethod(String name, String authority) {
                        return ServerMethodDefinition.create(
                                MethodDescriptor.newBuilder(BYTES, BYTES)
                                        .setFullMethodName(name)
                                        .setType(MethodDescriptor.MethodType.UNKNOWN)
                                        .build(),
                                (call, headers) -> {
                                    call.request(Integer.MAX_VALUE);
                                    return name.startsWith("etcdserverpb.KV/")
                                            ? retrying(call, headers)
                                            : forwarding(call, headers);
                                });
                    }
                })
                .build()
                .start();
    }

    String endpoint() {
        return "127.0.0.1:" + server.getPort();
    }

    int repeatedTransactions() {
        return repeatedTransactions.get();
    }

    private ServerCall.Listener<byte[]> retrying(ServerCall<byte[], byte[]> call, Metadata headers) {
        Channel channel = ClientInterceptors.intercept(upstream, MetadataUtils.newAttachHeadersInterceptor(headers));
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(byte[] request) {
                for (int left = RETRIES; ; left--) {
                    try {
                        byte[] response = ClientCalls.blockingUnaryCall(
                                channel, call.getMethodDescriptor(), CallOptions.DEFAULT, request);
                        call.sendHeaders(new Metadata());
                        call.sendMessage(response);
                        call.close(Status.OK, new Metadata());
                        return;
                    } catch (StatusRuntimeException failure) {
                        Status status = asProxy(failure.getStatus());
                        if (left == 0 || status.getCode() != Status.Code.UNAVAILABLE) {
                            call.close(status, new Metadata());
                            return;
                        }
                        repeatedTransactions.addAndGet(
                                call.getMethodDescriptor().getFullMethodName().endsWith("/Txn") ? 1 : 0);
                        upstream.resetConnectBackoff();
                        Uninterruptibles.sleepUninterruptibly(PAUSE);
                    }
                }
            }
        };
    }

    /** Only a failure of the proxy's own connection has a cause. gRPC gives some of them other codes than a mesh does. */
    private static Status asProxy(Status upstream) {
        return upstream.getCause() == null ? upstream : Status.UNAVAILABLE.withDescription("upstream connect error");
    }

    private ServerCall.Listener<byte[]> forwarding(ServerCall<byte[], byte[]> call, Metadata headers) {
        upstream.resetConnectBackoff();
        ClientCall<byte[], byte[]> forwarded = upstream.newCall(call.getMethodDescriptor(), CallOptions.DEFAULT);
        forwarded.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onHeaders(Metadata received) {
                        call.sendHeaders(received);
                    }

                    @Override
                    public void onMessage(byte[] message) {
                        call.sendMessage(message);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        call.close(asProxy(status), trailers);
                    }
                },
                headers);
        forwarded.request(Integer.MAX_VALUE);
        return new ServerCall.Listener<>() {
            @Override
            public void onMessage(byte[] message) {
                forwarded.sendMessage(message);
            }

            @Override
            public void onHalfClose() {
                forwarded.halfClose();
            }

            @Override
            public void onCancel() {
                forwarded.cancel("the client has left", null);
            }
        };
    }

    @Override
    public void close() {
        server.shutdownNow();
        upstream.shutdownNow();
    }
}
