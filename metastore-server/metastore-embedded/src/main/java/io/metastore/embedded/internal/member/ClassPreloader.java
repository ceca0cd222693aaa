package io.metastore.embedded.internal.member;

import io.grpc.inprocess.InProcessChannelBuilder;
import io.metastore.api.rpc.AuthGrpc;
import io.metastore.api.rpc.ClusterGrpc;
import io.metastore.api.rpc.ElectionGrpc;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.LeaseGrpc;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.raft.RaftNode;
import io.netty.channel.epoll.Epoll;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/** Class loading dominates the first start in a JVM. This loads the classes of its late phases on another core. */
final class ClassPreloader {
    private static final AtomicBoolean STARTED = new AtomicBoolean();

    private ClassPreloader() {}

    static void startOnce(boolean listens) {
        if (Runtime.getRuntime().availableProcessors() > 1 && STARTED.compareAndSet(false, true)) {
            Thread.ofPlatform().daemon().name("metastore-preload").start(() -> load(listens));
        }
    }

    private static void load(boolean listens) {
        if (listens) {
            var unusedNativeLibrary = Epoll.isAvailable();
        }
        // Reflection links a class without initializing it, so this cannot deadlock with the starting thread.
        for (Class<?> root : List.of(
                RaftNode.class,
                com.alipay.sofa.jraft.core.NodeImpl.class,
                InProcessChannelBuilder.class,
                KVGrpc.KVBlockingStub.class,
                LeaseGrpc.LeaseBlockingStub.class,
                AuthGrpc.AuthBlockingStub.class,
                ClusterGrpc.ClusterBlockingStub.class,
                MaintenanceGrpc.MaintenanceBlockingStub.class,
                ElectionGrpc.ElectionBlockingStub.class)) {
            for (Method method : root.getDeclaredMethods()) {
                link(method.getReturnType());
                Stream.of(method.getParameterTypes()).forEach(ClassPreloader::link);
            }
        }
    }

    private static void link(Class<?> type) {
        var _ = type.getConstructors();
    }
}
