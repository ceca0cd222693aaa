package io.metastore.embedded.internal;

import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.Change;
import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Leadership;
import io.metastore.embedded.client.Lease;
import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.Page;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.client.TxnResult;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.client.WatchEvent;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.embedded.internal.keys.KvCalls;
import io.metastore.embedded.internal.keys.ScanPage;
import io.metastore.embedded.internal.locks.Acquisition;
import io.metastore.embedded.internal.transactions.FunctionScope;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Completes each call on a client thread. */
final class AsyncClient implements AsyncMetaStoreClient {
    private final Session session;
    private final Rpc rpc;
    private final KvCalls kv;
    private final Duration lockTtl;

    AsyncClient(Session session, Duration lockTtl) {
        this.session = session;
        this.kv = session.kv();
        this.rpc = kv.rpc();
        this.lockTtl = lockTtl;
    }

    private <T> CompletableFuture<T> deliver(CompletableFuture<? extends T> request) {
        return Futures.deliver(request, rpc.runtime()::runCallback);
    }

    @Override
    public CompletableFuture<Optional<KeyValue>> get(String key) {
        return deliver(kv.get(key));
    }

    @Override
    public CompletableFuture<Long> put(String key, byte[] value) {
        FunctionScope.requireOutside("put", "tx.put");
        return deliver(kv.put(key, value, KvCalls.NO_LEASE));
    }

    @Override
    public CompletableFuture<Long> put(String key, byte[] value, Lease lease) {
        FunctionScope.requireOutside("put", "tx.put");
        return deliver(kv.put(key, value, lease.id()));
    }

    @Override
    public CompletableFuture<Boolean> compareAndSwap(String key, byte[] expected, byte[] value) {
        FunctionScope.requireOutside("compareAndSwap", "tx.get and tx.put");
        return deliver(kv.replaceIf(Condition.valueIs(key, expected), value));
    }

    @Override
    public CompletableFuture<Boolean> delete(String key) {
        FunctionScope.requireOutside("delete", "tx.delete");
        return deliver(kv.delete(kv.namespace().single(key)).thenApply(deleted -> deleted > 0));
    }

    @Override
    public CompletableFuture<Long> deletePrefix(String prefix) {
        FunctionScope.requireOutside("deletePrefix", "tx.apply(Op.deletePrefix(prefix))");
        return deliver(kv.delete(kv.namespace().prefix(prefix)));
    }

    @Override
    public CompletableFuture<Page> scan(String prefix, int pageSize) {
        return read(Query.prefix(prefix).inPagesOf(pageSize));
    }

    @Override
    public CompletableFuture<Page> read(Query query) {
        return deliver(ScanPage.first(kv, query));
    }

    @Override
    public CompletableFuture<Long> count(Query query) {
        return deliver(kv.count(query));
    }

    @Override
    public CompletableFuture<TxnResult> commit(Txn txn) {
        FunctionScope.requireOutside(txn);
        return deliver(kv.commit(txn));
    }

    @Override
    public CompletableFuture<Void> compact(long revision) {
        return deliver(kv.compact(revision));
    }

    @Override
    public CompletableFuture<Watch> watch(String key, long fromRevision, Consumer<WatchEvent> listener) {
        return deliver(session.watches().open(kv.namespace().single(key), fromRevision, listener));
    }

    @Override
    public CompletableFuture<Watch> watchPrefix(String prefix, long fromRevision, Consumer<WatchEvent> listener) {
        return deliver(session.watches().open(kv.namespace().prefixOrAll(prefix), fromRevision, listener));
    }

    @Override
    public CompletableFuture<Watch> watchChanges(String key, long fromRevision, Consumer<Change> listener) {
        return deliver(session.watches().openChanges(kv.namespace().single(key), fromRevision, listener));
    }

    @Override
    public CompletableFuture<Watch> watchPrefixChanges(String prefix, long fromRevision, Consumer<Change> listener) {
        return deliver(session.watches().openChanges(kv.namespace().prefixOrAll(prefix), fromRevision, listener));
    }

    @Override
    public CompletableFuture<Watch> watchPrefixRevisions(
            String prefix, long fromRevision, Consumer<List<WatchEvent>> listener) {
        return deliver(session.watches().openRevisions(kv.namespace().prefixOrAll(prefix), fromRevision, listener));
    }

    @Override
    public CompletableFuture<Lease> grantLease(Duration ttl) {
        return deliver(session.leases().grant(rpc, ttl));
    }

    @Override
    public CompletableFuture<Lock> lock(String name) {
        return Acquisition.deliver(session.locks().acquire(name, "", lockTtl), rpc.runtime()::runListener);
    }

    CompletableFuture<Lock> reservedLock(String name) {
        return Acquisition.deliver(session.locks().acquireReserved(name, lockTtl), rpc.runtime()::runListener);
    }

    @Override
    public CompletableFuture<Leadership> campaign(String election, String value) {
        return Acquisition.deliver(session.locks().acquire(election, value, lockTtl), rpc.runtime()::runListener);
    }

    @Override
    public CompletableFuture<Optional<String>> leader(String election) {
        return deliver(session.locks().leader(election));
    }
}
