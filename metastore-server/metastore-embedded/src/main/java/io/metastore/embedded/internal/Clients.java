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
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Connects the library's other packages to the implementations of the client. */
public final class Clients {
    /** Stands behind every mock, so that an application's test can create recipes on one. */
    private static final class Unconnected {
        static final BlockingClient CLIENT = (BlockingClient) inProcess(new ClientRuntime(), () -> {
            throw CallException.unavailable("the client is a mock", CallException.Stage.NOT_SENT);
        });
    }

    private Clients() {}

    public static MetaStoreClient inProcess(ClientRuntime runtime, Router router) {
        Rpc rpc = new Rpc(runtime, new Invoker(router, runtime.timer(), null, ClientRuntime.DEFAULT_TIMEOUT));
        return new BlockingClient(Session.open(rpc, Namespace.NONE), ClientRuntime.DEFAULT_LOCK_TTL);
    }

    /** Returns the session behind a client or its decorator. */
    public static Session sessionOf(MetaStoreClient client) {
        return unwrap(client).session();
    }

    /** Puts the future workers and periodic tasks of a client's whole member or connection into a group. */
    public static void setWorkGroup(MetaStoreClient client, WorkGroup group) {
        sessionOf(client).runtime().setWorkGroup(group);
    }

    /** Returns the group for workers or a periodic task that the calling thread creates, or null if they run on their own. */
    public static @Nullable WorkGroup workGroupOf(MetaStoreClient client) {
        WorkGroup starting = WorkGroup.ofThread();
        return starting != null ? starting : sessionOf(client).runtime().workGroup();
    }

    /** Takes a lock that MetaStore grants in a full store too. */
    public static CompletableFuture<Lock> lockInFullStore(MetaStoreClient client, String name) {
        return unwrap(client).async().reservedLock(name);
    }

    private static BlockingClient unwrap(MetaStoreClient client) {
        MetaStoreClient target;
        try {
            target = client.unwrap();
        } catch (RuntimeException strictMock) {
            target = client;
        }
        return target instanceof BlockingClient own ? own : Unconnected.CLIENT;
    }
}
