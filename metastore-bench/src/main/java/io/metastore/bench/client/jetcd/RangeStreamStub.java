package io.metastore.bench.client.jetcd;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.RangeRequest;
import io.etcd.jetcd.api.RangeResponse;
import io.etcd.jetcd.api.ResponseOp;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import io.metastore.bench.client.Request;
import java.net.InetSocketAddress;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A plain grpc-java stub for RangeStream, which jetcd lacks. It connects on first use. */
final class RangeStreamStub implements AutoCloseable {
    /** ResponseOp stands in for RangeStreamResponse: both have a RangeResponse as field 1. */
    private static final MethodDescriptor<RangeRequest, ResponseOp> METHOD = MethodDescriptor.newBuilder(
                    ProtoUtils.marshaller(RangeRequest.getDefaultInstance()),
                    ProtoUtils.marshaller(ResponseOp.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.SERVER_STREAMING)
            .setFullMethodName("etcdserverpb.KV/RangeStream")
            .build();

    private final ManagedChannel channel;

    RangeStreamStub(String host, int port) {
        channel = NettyChannelBuilder.forAddress(new InetSocketAddress(host, port))
                .usePlaintext()
                .maxInboundMessageSize(Integer.MAX_VALUE)
                .build();
    }

    void read(Request.RangeStream stream, Consumer<RangeResponse> chunks) {
        RangeRequest request = RangeRequest.newBuilder()
                .setKey(ByteString.copyFrom(stream.key()))
                .setRangeEnd(ByteString.copyFrom(stream.end()))
                .build();
        ClientCalls.blockingServerStreamingCall(
                        channel, METHOD, CallOptions.DEFAULT.withDeadlineAfter(5, TimeUnit.MINUTES), request)
                .forEachRemaining(chunk -> chunks.accept(chunk.getResponseRange()));
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
