package io.metastore.embedded.internal;

import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.Lease;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.client.WatchEvent;
import io.metastore.embedded.internal.calls.ClientMetrics;
import io.metastore.embedded.internal.keys.KvCalls.Choice;
import io.metastore.embedded.metrics.MetricsSink;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;

/** The calls of a work queue that the client's interface lacks. If the application implements that interface, plain calls stand in. */
public record QueueCalls(AsyncMetaStoreClient client) {
    public CompletableFuture<Lease> grantReservedLease(Duration ttl) {
        return client instanceof AsyncClient own
                ? own.deliver(own.session()
                        .leases()
                        .grantReserved(own.session().kv().rpc().repeatable(), ttl))
                : client.grantLease(ttl);
    }

    /** Watches a prefix. The events may lack large values. */
    public CompletableFuture<Watch> watchRecords(
            String prefix, long fromRevision, Consumer<List<WatchEvent>> listener) {
        return client instanceof AsyncClient own
                ? own.deliver(own.session()
                        .watches()
                        .openRecords(own.session().kv().namespace().prefix(prefix), fromRevision, listener))
                : client.watchPrefixRevisions(prefix, fromRevision, listener);
    }

    /** Commits the first alternative whose conditions are true. The result completes on an internal thread. */
    public CompletableFuture<Optional<Choice>> commitFirst(List<Txn> alternatives) {
        return client instanceof AsyncClient own
                ? own.session().kv().commitFirst(alternatives)
                : client.commit(alternatives.get(0))
                        .thenApply(result -> Optional.of(new Choice(0, result)).filter(first -> result.succeeded()));
    }

    /** Adds a series of the queue to the client's metrics, if it has any. Returns the action that removes it. */
    public Runnable addMeter(
            MetricsSink.Kind kind, String name, String description, String prefix, DoubleSupplier value) {
        if (!(client instanceof AsyncClient own)) {
            return () -> {};
        }
        ClientMetrics metrics = own.runtime().metrics();
        return metrics == null
                ? () -> {}
                : metrics.register(
                        kind,
                        name,
                        description,
                        Map.of(
                                "queue",
                                own.session().kv().namespace().encode(prefix).toStringUtf8()),
                        value);
    }
}
