package io.metastore.embedded.internal;

import com.google.common.collect.Comparators;
import io.metastore.embedded.internal.calls.ClientMetrics;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.embedded.internal.keys.KvCalls;
import io.metastore.embedded.internal.keys.Namespace;
import io.metastore.embedded.internal.leases.Leases;
import io.metastore.embedded.internal.locks.Locks;
import io.metastore.embedded.internal.transactions.Transactions;
import io.metastore.embedded.internal.watches.WatchGroups;
import io.metastore.embedded.internal.watches.Watches;
import io.metastore.embedded.metrics.MetricsSink.Kind;
import io.metastore.internal.remote.Invoker;
import java.util.Map;
import java.util.function.DoubleSupplier;

/** What a client works with. A stream carries one token, so each login has its own. Views with another timeout or namespace share them. */
public record Session(KvCalls kv, WatchGroups watchGroups, Leases leases, Transactions transactions) {
    static Session open(Rpc rpc, Namespace namespace) {
        Invoker streams = rpc.invoker().withTimeout(Comparators.max(rpc.timeout(), ClientRuntime.DEFAULT_TIMEOUT));
        WatchGroups watches = new WatchGroups(rpc.runtime(), streams);
        Leases leases = new Leases(rpc.runtime(), streams);
        return new Session(new KvCalls(rpc, namespace), watches, leases, new Transactions(rpc.runtime(), leases));
    }

    Session with(KvCalls view) {
        return new Session(view, watchGroups, leases, transactions);
    }

    public ClientRuntime runtime() {
        return kv.rpc().runtime();
    }

    /** Publishes a series if the client has metrics, and returns the action that removes it. */
    public Runnable addMeter(
            Kind kind, String name, String description, Map<String, String> tags, DoubleSupplier value) {
        ClientMetrics metrics = runtime().metrics();
        return metrics == null ? () -> {} : metrics.register(kind, name, description, tags, value);
    }

    public Watches watches() {
        return new Watches(kv, watchGroups);
    }

    Locks locks() {
        return new Locks(watches(), leases);
    }
}
