package io.metastore.embedded.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.metastore.embedded.Checks;
import io.metastore.embedded.MetaStore;
import io.metastore.embedded.testing.MetaStoreTest;
import io.metastore.server.process.TcpProxy;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2HeadersFrame;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** While etcd 3.5 stops, its TLS port completes calls with an empty HTTP response. */
class StoppingEtcdTest {
    private static final String PUT = "/etcdserverpb.KV/Put";
    private static final String TXN = "/etcdserverpb.KV/Txn";

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final List<String> requests = new CopyOnWriteArrayList<>();

    @AfterEach
    void stop() {
        loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).syncUninterruptibly();
    }

    @Test
    @MetaStoreTest
    void readIsRepeatedAndWriteIsNot(URI restarted) throws Exception {
        try (TcpProxy relay = new TcpProxy(serve(Set.of(PUT, TXN)::contains, new DefaultHttp2Headers().status("200")));
                RemoteClient client = MetaStore.connect(relay.endpoint())) {
            assertThatThrownBy(() -> client.put("k", "v")).isInstanceOf(OutcomeUnknownException.class);
            assertThat(requests).containsOnlyOnce(PUT);
            CompletableFuture<TxnResult> read = client.async().commit(Txn.of(Op.get("k")));
            Checks.await(() -> read.isDone() || Collections.frequency(requests, TXN) > 1);

            relay.redirect(restarted);
            relay.disconnect();

            assertThat(read.get().get("k")).isEmpty();
        }
    }

    @Test
    @MetaStoreTest
    void callsWaitIfTheFirstProbeGetsTheEmptyResponse(URI restarted) throws Exception {
        try (TcpProxy relay = new TcpProxy(serve(path -> true, new DefaultHttp2Headers().status("200")));
                RemoteClient client = MetaStore.connect(relay.endpoint())) {
            Checks.await(() -> client.connectionState() == ConnectionState.DISCONNECTED);
            CompletableFuture<Long> write = client.async().put("k", "v");

            relay.redirect(restarted);

            assertThat(write.get()).isPositive();
        }
    }

    @Test
    void webServerIsStillRejected() {
        URI web = serve(path -> true, new DefaultHttp2Headers().status("200").set("content-type", "text/html"));
        try (RemoteClient client = MetaStore.connect(web.toString())) {
            assertThatThrownBy(() -> client.get("k"))
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("not an etcd client port");
        }
    }

    /** Sends the response to the selected methods, and an ordinary gRPC error to the others, which passes the client's probes. */
    private URI serve(Predicate<String> isSelected, Http2Headers response) {
        Http2Headers rejection = new DefaultHttp2Headers()
                .status("200")
                .set("content-type", "application/grpc")
                .set("grpc-status", "3");
        Channel listener = new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .childHandler(new ChannelInitializer<>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        channel.pipeline()
                                .addLast(Http2FrameCodecBuilder.forServer().build());
                        channel.pipeline().addLast(new SimpleChannelInboundHandler<Http2HeadersFrame>() {
                            @Override
                            protected void channelRead0(ChannelHandlerContext context, Http2HeadersFrame request) {
                                String path = request.headers().path().toString();
                                requests.add(path);
                                Http2Headers headers = isSelected.test(path) ? response : rejection;
                                context.writeAndFlush(
                                        new DefaultHttp2HeadersFrame(headers, true).stream(request.stream()));
                            }
                        });
                    }
                })
                .bind("127.0.0.1", 0)
                .syncUninterruptibly()
                .channel();
        return URI.create("http://127.0.0.1:" + ((InetSocketAddress) listener.localAddress()).getPort());
    }
}
