package io.metastore.server.internal.services.gateway;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.server.internal.base.memory.MemoryAccount;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.metastore.server.internal.services.grpc.wire.ResponseBudget;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelPromise;
import io.netty.channel.DefaultChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.util.concurrent.ImmediateEventExecutor;
import java.io.IOException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the memory limit for large responses to slow clients. */
@Timeout(20)
class ResponseMemoryTest {
    private static final int MIB = 1 << 20;
    private static final String TOO_MANY = "{\"code\":2,\"message\":\"etcdserver: too many requests\"}";

    private final Routes routes = Routes.ofEtcd();
    private final BlockingQueue<Runnable> loop = new LinkedBlockingQueue<>();
    private RangeResponse stored;
    private Server service;
    private ManagedChannel member;
    private Gateway.Parts parts;
    private final MemoryAccount account = new MemoryAccount(16 * MIB);

    private final Metadata responseHeaders = new Metadata();

    @BeforeEach
    void start() throws IOException {
        String name = InProcessServerBuilder.generateName();
        service = InProcessServerBuilder.forName(name)
                .directExecutor()
                .intercept(new ServerInterceptor() {
                    @Override
                    public <Q, R> ServerCall.Listener<Q> interceptCall(
                            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
                        return next.startCall(
                                new SimpleForwardingServerCall<>(call) {
                                    @Override
                                    public void sendHeaders(Metadata none) {
                                        super.sendHeaders(responseHeaders);
                                    }
                                },
                                headers);
                    }
                })
                .addService(new KVGrpc.KVImplBase() {
                    @Override
                    public void range(RangeRequest request, StreamObserver<RangeResponse> answer) {
                        answer.onNext(stored);
                        answer.onCompleted();
                    }
                })
                .build()
                .start();
        member = InProcessChannelBuilder.forName(name).directExecutor().build();
        parts = new Gateway.Parts(
                member, MIB, MIB, new BodyMemory(new MemoryAccount(MIB)), new ResponseMemory(account));
    }

    @AfterEach
    void stop() {
        member.shutdownNow();
        service.shutdownNow();
    }

    /** Reads its response only when the test triggers it. */
    private static final class Client implements ResponseSink {
        final ChannelPromise taken = new DefaultChannelPromise(new EmbeddedChannel(), ImmediateEventExecutor.INSTANCE);
        int largestBuffer = Integer.MAX_VALUE;
        String answer = "";

        @Override
        public ByteBuf buffer(int bytes) {
            if (bytes > largestBuffer) {
                throw new OutOfMemoryError("no room for a buffer of " + bytes);
            }
            return Unpooled.buffer(bytes);
        }

        @Override
        public ChannelFuture whole(int httpStatus, ByteBuf json, boolean fromService, String authenticate) {
            answer = json.toString(UTF_8);
            return taken;
        }

        @Override
        public void line(int httpStatus, ByteBuf json, boolean fromService) {
            throw new AssertionError("a line");
        }

        @Override
        public void end() {
            throw new AssertionError("unexpected end of stream");
        }

        @Override
        public boolean isWritable() {
            return true;
        }

        @Override
        public void read(boolean on) {}
    }

    private void store(int keys, int valueBytes) {
        RangeResponse.Builder response = RangeResponse.newBuilder();
        for (int i = 0; i < keys; i++) {
            response.addKvs(KeyValue.newBuilder()
                    .setKey(ByteString.copyFromUtf8("k" + i))
                    .setValue(ByteString.copyFrom(new byte[valueBytes])));
        }
        stored = response.build();
    }

    /** Starts a call. Its response has arrived once the event loop has a task. */
    private GatewayCall call(Client client) {
        GatewayCall call =
                new GatewayCall(parts, routes.at("/v3/kv/range"), CallHeaders.ofToken(null), client, loop::add);
        call.start();
        call.bodyEnd();
        return call;
    }

    private Client sendRequest() throws InterruptedException {
        Client client = new Client();
        call(client);
        loop.take().run();
        return client;
    }

    @Test
    void unreadResponsesExhaustTheMemoryLimit() throws Exception {
        store(1, 3 * MIB);
        Client slow = sendRequest();
        assertThat(slow.answer).startsWith("{\"kvs\":[{\"key\":\"azA=\",\"value\":\"AAAA");

        assertThat(sendRequest().answer).isEqualTo(TOO_MANY);
        slow.taken.trySuccess();
        assertThat(sendRequest().answer).startsWith("{\"kvs\":");
    }

    @Test
    void smallerResponseIsChargedUntilItsClientHasReadIt() throws Exception {
        store(20_000, 1);
        MemoryAccount.Share responses = account.share(MemoryUse.RESPONSES);

        Client slow = sendRequest();
        assertThat(responses.held()).isGreaterThanOrEqualTo(slow.answer.length());

        slow.taken.trySuccess();
        assertThat(responses.held()).isZero();
    }

    @Test
    void oversizedResponseIsRejectedAsInGrpcGo() throws Exception {
        String refusal =
                ".*\"grpc: trying to send message larger than max \\(\\d+ vs\\. 8388608\\); .*--memory-budget\\)\"}";
        store(1, 4 * MIB);
        assertThat(sendRequest().answer).matches(refusal);
        store(60_000, 10); // little more than a MiB, but many objects
        assertThat(sendRequest().answer).matches(refusal);
        store(1, 3 * MIB);
        assertThat(sendRequest().answer).startsWith("{\"kvs\":");
    }

    @Test
    void clientThatDisconnectsBeforeItsResponseHoldsNoMemory() throws Exception {
        store(1, 3 * MIB);
        GatewayCall call = call(new Client());
        Runnable end = loop.take();
        call.cancel();
        end.run();

        assertThat(sendRequest().answer).startsWith("{\"kvs\":");
    }

    @Test
    void lostResponseOfAnAppliedWriteIsNoRefusal() throws Exception {
        store(1, 7 * MIB);
        Client client = new Client();
        responseHeaders.put(ResponseBudget.APPLIED, "true");

        call(client);
        loop.take().run();

        assertThat(client.answer).contains(EtcdError.TIMEOUT.text());
    }

    @Test
    void responseIsRejectedIfItsJsonDoesNotFitInMemory() throws Exception {
        store(1, 3 * MIB);
        Client client = new Client();
        client.largestBuffer = MIB;
        call(client);
        loop.take().run();

        assertThat(client.answer).isEqualTo(TOO_MANY);
        assertThat(sendRequest().answer).startsWith("{\"kvs\":");
    }
}
