package io.metastore.internal.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.PutRequest;
import io.metastore.server.MetaStoreServer;
import io.metastore.server.config.Flag;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class CommandClientTest {
    private static final PutRequest PUT =
            PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k")).build();

    @TempDir
    Path directory;

    @Test
    void failoverToAnotherClusterWritesNothing() throws Exception {
        try (MetaStoreServer a = start("a");
                MetaStoreServer b = start("b");
                CommandClient direct = connect(urlOf(a));
                CommandClient client = connect(urlOf(a) + "," + urlOf(b))) {
            boolean usesA = client.call(KVGrpc.getPutMethod(), PUT).getHeader().getClusterId()
                    == direct.call(KVGrpc.getPutMethod(), PUT).getHeader().getClusterId();
            (usesA ? a : b).close();

            try (CommandClient other = connect(urlOf(usesA ? b : a))) {
                long before = put(other);
                assertThatThrownBy(() -> put(client)).hasMessageContaining("now lead to cluster");
                assertThat(put(other)).isEqualTo(before + 1);
            }
        }
    }

    @Test
    void longCallOutlivesTheRoutersConnection() throws Exception {
        try (MetaStoreServer member = start("a");
                CommandClient client = connect(urlOf(member))) {
            Channel shared = client.invoker().router().route().channel();

            long revision = BlockingCall.invokeLong(client.invoker(), (route, channel) -> {
                ((ManagedChannel) shared).shutdownNow();
                return KVGrpc.newBlockingStub(channel).put(PUT).getHeader().getRevision();
            });

            assertThat(revision).isEqualTo(2);
        }
    }

    @Test
    void longCallFailsIfTheMemberIsSilent() throws Exception {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
                CallTimer timer = new CallTimer(Thread::new)) {
            Route shared = new Route() {
                @Override
                public Channel channel() {
                    throw new AssertionError("the shared connection is used");
                }

                @Override
                public ManagedChannel openSpareChannel() {
                    return NettyChannelBuilder.forAddress(silent.getLocalSocketAddress())
                            .usePlaintext()
                            .build();
                }
            };
            Invoker invoker = new Invoker(() -> shared, timer, null, Duration.ofMillis(100));

            assertThatThrownBy(() -> BlockingCall.invokeLong(
                            invoker,
                            (route, channel) -> KVGrpc.newBlockingStub(channel).put(PUT)))
                    .hasMessage("no response within 100 ms");
        }
    }

    private static long put(CommandClient client) throws Exception {
        return client.call(KVGrpc.getPutMethod(), PUT).getHeader().getRevision();
    }

    private MetaStoreServer start(String name) throws Exception {
        return MetaStoreServer.builder()
                .dataDir(directory.resolve(name))
                .option(Flag.STORAGE_ENGINE, "memory")
                .build()
                .start();
    }

    private static String urlOf(MetaStoreServer member) {
        return member.clientEndpoints().get(0);
    }

    private static CommandClient connect(String endpoints) throws Exception {
        return CommandClient.connect(Endpoint.parseList(endpoints, false), ClientTls.ofPem(null, null, null), null);
    }
}
