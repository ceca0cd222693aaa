package io.metastore.raft;

import com.alipay.sofa.jraft.option.RpcOptions;
import com.alipay.sofa.jraft.rpc.RaftRpcFactory;
import com.alipay.sofa.jraft.rpc.RpcClient;
import com.alipay.sofa.jraft.rpc.RpcResponseFactory;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.util.Endpoint;
import com.alipay.sofa.jraft.util.JRaftServiceLoader;
import com.alipay.sofa.jraft.util.SPI;
import io.metastore.raft.internal.rpc.MemberNodeOptions;
import io.metastore.raft.internal.rpc.TransportRpcClient;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Routes the RPCs of MetaStore's nodes through {@link PeerTransport}. jraft has one factory per class loader, so all other
 * users of jraft are passed to the factory that they would have had without MetaStore.
 */
@SPI(name = "metastore", priority = Integer.MAX_VALUE)
public final class TransportRpcFactory implements RaftRpcFactory {
    /** jraft passes the helper for a node's options to {@link #createRpcClient}. This one marks our nodes. */
    private static final class MemberMarker implements ConfigHelper<RpcClient> {
        @Override
        public void config(RpcClient client) {}
    }

    /** Loaded lazily, because the lookup also instantiates the enclosing class. Empty in the shaded jar. */
    private static final class Host {
        static final Optional<RaftRpcFactory> FACTORY = JRaftServiceLoader.load(RaftRpcFactory.class).sort().stream()
                .filter(factory -> !(factory instanceof TransportRpcFactory))
                .findFirst();

        static RaftRpcFactory require() {
            return FACTORY.orElseThrow(() -> new UnsupportedOperationException(
                    "jraft has no other RaftRpcFactory; a fat jar must merge META-INF/services"));
        }
    }

    @Override
    public @Nullable ConfigHelper<RpcClient> defaultJRaftClientConfigHelper(RpcOptions options) {
        return options instanceof MemberNodeOptions
                ? new MemberMarker()
                : Host.require().defaultJRaftClientConfigHelper(options);
    }

    @Override
    public RpcClient createRpcClient(@Nullable ConfigHelper<RpcClient> config) {
        return config instanceof MemberMarker
                ? new TransportRpcClient()
                : Host.require().createRpcClient(config);
    }

    @Override
    public @Nullable ConfigHelper<RpcServer> defaultJRaftServerConfigHelper(RpcOptions options) {
        return Host.require().defaultJRaftServerConfigHelper(options);
    }

    @Override
    public RpcServer createRpcServer(Endpoint endpoint, @Nullable ConfigHelper<RpcServer> config) {
        return Host.require().createRpcServer(endpoint, config);
    }

    @Override
    public void registerProtobufSerializer(String className, Object... args) {
        Host.FACTORY.ifPresent(factory -> factory.registerProtobufSerializer(className, args));
    }

    @Override
    public RpcResponseFactory getRpcResponseFactory() {
        return Host.FACTORY.map(RaftRpcFactory::getRpcResponseFactory).orElse(DEFAULT);
    }

    @Override
    public boolean isReplicatorPipelineEnabled() {
        return Host.FACTORY.isEmpty() || Host.FACTORY.get().isReplicatorPipelineEnabled();
    }

    @Override
    public void ensurePipeline() {
        Host.FACTORY.ifPresent(RaftRpcFactory::ensurePipeline);
    }
}
