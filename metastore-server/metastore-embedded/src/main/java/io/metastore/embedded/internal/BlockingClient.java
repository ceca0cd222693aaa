package io.metastore.embedded.internal;

import static io.metastore.embedded.internal.calls.Durations.requirePositive;
import static io.metastore.embedded.internal.calls.Futures.await;
import static io.metastore.embedded.internal.calls.Futures.awaitInterruptibly;

import io.metastore.embedded.client.Admin;
import io.metastore.embedded.client.Change;
import io.metastore.embedded.client.Condition;
import io.metastore.embedded.client.ConnectionState;
import io.metastore.embedded.client.Credentials;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Leadership;
import io.metastore.embedded.client.Lease;
import io.metastore.embedded.client.Lock;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.Scan;
import io.metastore.embedded.client.Transaction;
import io.metastore.embedded.client.Txn;
import io.metastore.embedded.client.TxnResult;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.client.WatchEvent;
import io.metastore.embedded.internal.calls.AdminCalls;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.ConnectionStates;
import io.metastore.embedded.internal.calls.Rpc;
import io.metastore.embedded.internal.calls.SuppliedLogin;
import io.metastore.embedded.internal.keys.KvCalls;
import io.metastore.embedded.internal.keys.ScanPage;
import io.metastore.embedded.internal.transactions.FunctionScope;
import io.metastore.internal.remote.Login;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Waits for each call on the caller's thread. It bypasses {@link AsyncClient} to save a thread switch. It is not sealed, because Spring
 * Boot applies an aspect with a subclass.
 */
class BlockingClient implements MetaStoreClient {
    private final Session session;
    private final Rpc rpc;
    private final KvCalls kv;
    private final Duration lockTtl;

    BlockingClient(Session session, Duration lockTtl) {
        this.session = session;
        this.kv = session.kv();
        this.rpc = kv.rpc();
        this.lockTtl = lockTtl;
    }

    Session session() {
        return session;
    }

    @Override
    public AsyncClient async() {
        return new AsyncClient(session, lockTtl);
    }

    @Override
    public ConnectionState connectionState() {
        return ConnectionStates.of(rpc.runtime(), rpc.invoker().router());
    }

    @Override
    public Admin admin() {
        return new AdminCalls(rpc);
    }

    @Override
    public MetaStoreClient withCredentials(String user, String password) {
        return withLogin(new Login(user, password, ClientRuntime.DEFAULT_TIMEOUT));
    }

    @Override
    public MetaStoreClient withCredentials(Supplier<Credentials> credentials) {
        return withLogin(SuppliedLogin.of(rpc.runtime(), credentials));
    }

    private MetaStoreClient withLogin(Login login) {
        return new BlockingClient(
                Session.open(new Rpc(rpc.runtime(), rpc.invoker().withLogin(login)), kv.namespace()), lockTtl);
    }

    @Override
    public MetaStoreClient withTimeout(Duration timeout) {
        return new BlockingClient(session.with(kv.via(rpc.withTimeout(requirePositive(timeout, "timeout")))), lockTtl);
    }

    @Override
    public MetaStoreClient withLockTtl(Duration ttl) {
        return new BlockingClient(session, requirePositive(ttl, "time to live"));
    }

    @Override
    public MetaStoreClient withNamespace(String prefix) {
        return new BlockingClient(session.with(new KvCalls(rpc, kv.namespace().child(prefix))), lockTtl);
    }

    @Override
    public Optional<KeyValue> get(String key) {
        return await(kv.get(key));
    }

    @Override
    public long put(String key, byte[] value) {
        FunctionScope.requireOutside("put", "tx.put");
        return await(kv.put(key, value, KvCalls.NO_LEASE));
    }

    @Override
    public long put(String key, byte[] value, Lease lease) {
        FunctionScope.requireOutside("put", "tx.put");
        return await(kv.put(key, value, lease.id()));
    }

    @Override
    public boolean compareAndSwap(String key, byte[] expected, byte[] value) {
        FunctionScope.requireOutside("compareAndSwap", "tx.get and tx.put");
        return await(kv.replaceIf(Condition.valueIs(key, expected), value));
    }

    @Override
    public boolean delete(String key) {
        FunctionScope.requireOutside("delete", "tx.delete");
        return await(kv.delete(kv.namespace().single(key))) > 0;
    }

    @Override
    public long deletePrefix(String prefix) {
        FunctionScope.requireOutside("deletePrefix", "tx.apply(Op.deletePrefix(prefix))");
        return await(kv.delete(kv.namespace().prefix(prefix)));
    }

    @Override
    public Scan scan(String prefix, int pageSize) {
        return read(Query.prefix(prefix).inPagesOf(pageSize));
    }

    @Override
    public Scan read(Query query) {
        return await(ScanPage.first(kv, query));
    }

    @Override
    public long count(Query query) {
        return await(kv.count(query));
    }

    @Override
    public TxnResult commit(Txn txn) {
        FunctionScope.requireOutside(txn);
        return await(kv.commit(txn));
    }

    @Override
    public <T extends @Nullable Object> T transact(Function<Transaction, T> function) {
        return session.transactions().run(kv.via(rpc.inTrace()), function);
    }

    @Override
    public void compact(long revision) {
        await(kv.compact(revision));
    }

    @Override
    public Watch watch(String key, long fromRevision, Consumer<WatchEvent> listener) {
        return await(session.watches().open(kv.namespace().single(key), fromRevision, listener));
    }

    @Override
    public Watch watchPrefix(String prefix, long fromRevision, Consumer<WatchEvent> listener) {
        return await(session.watches().open(kv.namespace().prefixOrAll(prefix), fromRevision, listener));
    }

    @Override
    public Watch watchChanges(String key, long fromRevision, Consumer<Change> listener) {
        return await(session.watches().openChanges(kv.namespace().single(key), fromRevision, listener));
    }

    @Override
    public Watch watchPrefixChanges(String prefix, long fromRevision, Consumer<Change> listener) {
        return await(session.watches().openChanges(kv.namespace().prefixOrAll(prefix), fromRevision, listener));
    }

    @Override
    public Watch watchPrefixRevisions(String prefix, long fromRevision, Consumer<List<WatchEvent>> listener) {
        return await(session.watches().openRevisions(kv.namespace().prefixOrAll(prefix), fromRevision, listener));
    }

    @Override
    public Lease grantLease(Duration ttl) {
        return await(session.leases().grant(rpc, ttl));
    }

    @Override
    public Lock lock(String name) throws InterruptedException {
        return campaign(name, "");
    }

    @Override
    public Lock acquirePermit(String name, int permits) throws InterruptedException {
        return awaitInterruptibly(session.locks().acquirePermit(name, permits, lockTtl));
    }

    @Override
    public Optional<Lock> tryAcquirePermit(String name, int permits, Duration wait) throws InterruptedException {
        try {
            return Optional.of(awaitInterruptibly(session.locks().tryAcquire(name, permits, lockTtl, wait)));
        } catch (CancellationException contended) {
            return Optional.empty();
        }
    }

    @Override
    public Leadership campaign(String election, String value) throws InterruptedException {
        return awaitInterruptibly(session.locks().acquire(election, value, lockTtl));
    }

    @Override
    public Optional<String> leader(String election) {
        return await(session.locks().leader(election));
    }
}
