package io.metastore.embedded.internal;

import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.embedded.internal.keys.Namespace;
import io.metastore.embedded.internal.work.WorkGroup;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.Invoker;
import io.metastore.internal.remote.Router;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Connects the library's other packages to the implementations of the client. */
public final class Clients {
    /** Stands behind every mock, so that an application's test can create recipes on one. */
    private static final class Unconnected {
        static final MetaStoreClient CLIENT = inProcess(new ClientRuntime(), () -> {
            throw CallException.unavailable("the client is a mock", CallException.Stage.NOT_SENT);
        });
    }

    private Clients() {}

    public static MetaStoreClient inProcess(ClientRuntime runtime, Router router) {
        Rpc rpc = new Rpc(runtime, new Invoker(router, runtime.timer(), null, ClientRuntime.DEFAULT_TIMEOUT));
        return new BlockingClient(Session.open(rpc, Namespace.NONE), ClientRuntime.DEFAULT_LOCK_TTL);
    }

    /**
     * Returns the library's client behind a decorator, or an unconnected one for a mock. A recipe calls this once, and passes the
     * result to the other methods.
     */
    @SuppressWarnings("ReferenceEquality") // a mock may not support equals
    public static MetaStoreClient unwrap(MetaStoreClient client) {
        MetaStoreClient target;
        try {
            target = client.unwrap();
        } catch (RuntimeException | AssertionError failure) {
            if (isGeneratedMock(client) || !hasState(client)) {
                return Unconnected.CLIENT;
            }
            throw failure;
        }
        if (target != null && isSpringProxy(target)) {
            target = target.withNamespace("")
                    .unwrap(); // the proxy returns itself in place of its target, but not of a view
        }
        if (target instanceof BlockingClient) {
            return target;
        }
        if (target == null || (target != client && isGeneratedMock(target)) || !hasState(target)) {
            return Unconnected.CLIENT;
        }
        throw new IllegalArgumentException("a recipe cannot use the decorator "
                + client.getClass().getName()
                + ": it and each decorator inside it must override unwrap() to return delegate.unwrap()");
    }

    private static boolean isSpringProxy(MetaStoreClient client) {
        return Stream.of(client.getClass().getInterfaces())
                .anyMatch(type -> type.getName().equals("org.springframework.aop.SpringProxy"));
    }

    /** Mockito and MockK generate a class that has no class file. */
    private static boolean isGeneratedMock(MetaStoreClient client) {
        Class<?> type = client.getClass();
        return !Proxy.isProxyClass(type)
                && !isSpringProxy(client)
                && type.getResource("/" + type.getName().replace('.', '/') + ".class") == null;
    }

    /** A JDK proxy or a class of the application can be a mock too, but only a decorator has a connection state. */
    private static boolean hasState(MetaStoreClient client) {
        try {
            return client.connectionState() != null;
        } catch (UnsupportedOperationException | AssertionError unexpectedCall) {
            return false;
        }
    }

    public static Session sessionOf(MetaStoreClient unwrapped) {
        return ((BlockingClient) unwrapped).session();
    }

    /** Puts the future recipes of a client's whole member or connection into a group. */
    public static void setWorkGroup(MetaStoreClient unwrapped, WorkGroup group) {
        sessionOf(unwrapped).runtime().setWorkGroup(group);
    }

    /** Returns the group for a recipe that the calling thread creates, or null if it runs on its own. */
    public static @Nullable WorkGroup workGroupOf(MetaStoreClient unwrapped) {
        WorkGroup starting = WorkGroup.ofThread();
        return starting != null ? starting : sessionOf(unwrapped).runtime().workGroup();
    }

    /** Takes a lock that MetaStore grants in a full store too. */
    public static CompletableFuture<Lock> lockInFullStore(MetaStoreClient unwrapped, String name) {
        return ((BlockingClient) unwrapped).async().reservedLock(name);
    }
}
