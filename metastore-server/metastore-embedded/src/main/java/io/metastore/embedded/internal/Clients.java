package io.metastore.embedded.internal;

import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.embedded.internal.keys.Namespace;
import io.metastore.internal.remote.Invoker;
import io.metastore.internal.remote.Router;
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
}
