package io.metastore.server.transport;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.process.Eventually;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Calls of a method that takes nothing in and never answers. */
@Timeout(60)
class StreamMemoryLimiterTest {
    private static final int COUNTED = 10 * StreamMemoryLimiter.CALLS_TOGETHER;
    private static final int ALLOWED = StreamMemoryLimiter.CALLS_TOGETHER + COUNTED;
    private static final long BYTES_OF_ONE_ADDRESS = (long) COUNTED * StreamMemoryLimiter.CALL_BYTES;

    private final InetSocketAddress loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    private final AddressBudget budget = new AddressBudget(2 * BYTES_OF_ONE_ADDRESS);
    private final Semaphore begun = new Semaphore(0);
    private final List<ManagedChannel> channels = new ArrayList<>();
    private Server server;

    private record Call(ClientCall<WatchRequest, WatchResponse> stream, CompletableFuture<Status> end) {}

    @BeforeEach
    void start() throws IOException {
        ProtocolDetector.Offer offer = new ProtocolDetector.Offer(true, null, null, new RejectedConnections("client"));
        server = NettyServerBuilder.forAddress(
                        loopback,
                        InternalNettyServerCredentials.create(new GrpcNegotiation(offer, budget, Duration.ZERO)))
                .directExecutor()
                .addService(ServerServiceDefinition.builder(WatchGrpc.SERVICE_NAME)
                        .addMethod(WatchGrpc.getWatchMethod(), (call, headers) -> {
                            begun.release();
                            return new ServerCall.Listener<>() {};
                        })
                        .build())
                .build()
                .start();
    }

    @AfterEach
    void stop() {
        channels.forEach(ManagedChannel::shutdownNow);
        server.shutdownNow();
    }

    @Test
    void connectionWithOneCallTooManyIsClosedAndLeavesItsRoom() throws Exception {
        ManagedChannel flooding = connect();
        Call first = begin(flooding, ALLOWED).get(0);
        assertThat(first.end).isNotDone();

        begin(flooding);

        assertThat(first.end.get().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        awaitAllRoom();
    }

    @Test
    void clientWithFewCallsIsServedWhileAnotherHoldsAllTheRoom() throws Exception {
        List<Call> many = begin(connect(), ALLOWED);
        List<Call> few = begin(connect(), StreamMemoryLimiter.CALLS_TOGETHER);

        Call oneTooMany =
                begin(connect(), StreamMemoryLimiter.CALLS_TOGETHER + 1).get(0);

        assertThat(oneTooMany.end.get().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(many).noneMatch(call -> call.end.isDone());
        assertThat(few).noneMatch(call -> call.end.isDone());
    }

    @Test
    void callsThatEndLeaveTheirRoom() throws Exception {
        List<Call> calls = begin(connect(), ALLOWED);
        assertThat(budget.take(loopback, 1)).isFalse();

        calls.forEach(call -> call.stream.cancel("enough", null));

        awaitAllRoom();
    }

    @Test
    void whatIsSentAheadCounts() throws Exception {
        WatchRequest request = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(ByteString.copyFrom(new byte[900_000])))
                .build();
        List<Call> calls = begin(connect(), StreamMemoryLimiter.CALLS_TOGETHER);

        calls.forEach(call -> call.stream.sendMessage(request));

        assertThat(calls.get(0).end.get().getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        awaitAllRoom();
    }

    private void awaitAllRoom() {
        Eventually.await(
                Duration.ofSeconds(30), () -> "all is given back", () -> budget.take(loopback, BYTES_OF_ONE_ADDRESS));
        assertThat(budget.take(loopback, 1)).as("no more than was taken").isFalse();
    }

    private ManagedChannel connect() {
        ManagedChannel channel = NettyChannelBuilder.forAddress(
                        new InetSocketAddress(loopback.getAddress(), server.getPort()))
                .usePlaintext()
                .disableRetry()
                .build();
        channels.add(channel);
        return channel;
    }

    /** Returns when the server has them. */
    private List<Call> begin(ManagedChannel channel, int number) throws InterruptedException {
        List<Call> calls = new ArrayList<>();
        for (int i = 0; i < number; i++) {
            calls.add(begin(channel));
        }
        begun.acquire(number);
        return calls;
    }

    private static Call begin(ManagedChannel channel) {
        Call call =
                new Call(channel.newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT), new CompletableFuture<>());
        call.stream.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        call.end.complete(status);
                    }
                },
                new Metadata());
        return call;
    }
}
