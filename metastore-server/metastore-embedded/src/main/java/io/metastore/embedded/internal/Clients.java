package io.metastore.embedded.internal;

import static java.util.Objects.requireNonNull;

import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.embedded.internal.keys.Namespace;
import io.metastore.embedded.internal.work.WorkGroup;
import io.metastore.internal.remote.Invoker;
import io.metastore.internal.remote.Router;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Connects the library's other packages to the implementations of the client. */
public final class Clients {
    private Clients() {}

    public static MetaStoreClient inProcess(ClientRuntime runtime, Router router) {
        Rpc rpc = new Rpc(runtime, new Invoker(router, runtime.timer(), null, ClientRuntime.DEFAULT_TIMEOUT));
        return new BlockingClient(Session.open(rpc, Namespace.NONE), ClientRuntime.DEFAULT_LOCK_TTL);
    }

    /** Returns the client's runtime, or null if the application implements that client. */
    public static @Nullable ClientRuntime runtimeOf(AsyncMetaStoreClient client) {
        return client instanceof AsyncClient own ? own.runtime() : null;
    }

    /** Puts the future workers and periodic tasks of a client's whole member or connection into a group. */
    public static void setWorkGroup(MetaStoreClient client, WorkGroup group) {
        requireNonNull(runtimeOf(client.async())).setWorkGroup(group);
    }

    /** Returns the group for workers or a periodic task that the calling thread creates, or null if they run on their own. */
    public static @Nullable WorkGroup workGroupOf(AsyncMetaStoreClient client) {
        WorkGroup starting = WorkGroup.ofThread();
        ClientRuntime runtime = runtimeOf(client);
        return starting != null || runtime == null ? starting : runtime.workGroup();
    }

    /** Takes a lock that MetaStore grants in a full store too. If the application implements the client, it is an ordinary lock. */
    public static CompletableFuture<Lock> lockInFullStore(AsyncMetaStoreClient client, String name) {
        return client instanceof AsyncClient own ? own.reservedLock(name) : client.lock(name);
    }
}
