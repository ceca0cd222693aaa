package io.metastore.embedded.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A blocking client of an embedded member or, as a {@link RemoteClient}, of a cluster on the network. Thread-safe. An in-process
 * client uses no socket, but passes the same authentication, limits and audit log. It lives as long as its member.
 *
 * <p>Reads are linearizable by default. Keys and text values are stored as UTF-8. A failed request throws {@link RejectedException} or
 * {@link OutcomeUnknownException}; the client never repeats a write that may have been applied.
 */
public interface MetaStoreClient {
    /** Returns a non-blocking client with the same settings. */
    AsyncMetaStoreClient async();

    /** Returns the administrative calls, with this client's credentials and timeout. */
    Admin admin();

    /** Returns whether the client's member responds and has a leader. Sends no request. */
    ConnectionState connectionState();

    /** Returns a client that logs in as this user, and again whenever its token expires. Reuse it: a login is slow. */
    MetaStoreClient withCredentials(String user, String password);

    /**
     * Returns a client that calls the supplier for each login, so that the password can rotate. The supplier runs on a client
     * thread and may block. After one successful login, the client retries a wrong password or a failed supplier every
     * second, for 30 seconds or its longer timeout. Leases are not renewed meanwhile. The client also calls the supplier after
     * a denial, and repeats the request if the supplier names another user.
     */
    MetaStoreClient withCredentials(Supplier<Credentials> credentials);

    /** Returns a client that waits at most this long for each response. The default is 30 seconds. */
    MetaStoreClient withTimeout(Duration timeout);

    /** Returns a client whose locks and leaderships outlive a crashed holder by this long. The default is 10 seconds. */
    MetaStoreClient withLockTtl(Duration ttl);

    /**
     * Returns a view of the keys under a prefix, such as {@code "app/"}. The view adds the prefix to keys, locks and elections,
     * and removes it from results. Commit a lock's {@linkplain Lock#guard guard} in the namespace that acquired the lock.
     * Compaction and {@link #admin} still affect the whole cluster.
     */
    MetaStoreClient withNamespace(String prefix);

    /**
     * Returns the library's client behind a decorator, or this client if there is none. A decorator must override it to return
     * {@code delegate.unwrap()}, or recipes refuse it. A recipe calls it once, and bypasses the decorator for some requests, such as a
     * queue's claims. So a decorator must not rewrite a recipe's keys or values: use {@link #withNamespace} for a prefix.
     */
    default MetaStoreClient unwrap() {
        return this;
    }

    Optional<KeyValue> get(String key);

    /** Writes a key and returns the new revision. */
    default long put(String key, String value) {
        return put(key, value.getBytes(UTF_8));
    }

    /** Writes a key and returns the new revision. */
    long put(String key, byte[] value);

    /** Writes a key that is deleted with the lease, and returns the new revision. */
    default long put(String key, String value, Lease lease) {
        return put(key, value.getBytes(UTF_8), lease);
    }

    /** Writes a key that is deleted with the lease, and returns the new revision. */
    long put(String key, byte[] value, Lease lease);

    /** Creates a key. Returns false if it exists. */
    default boolean putIfAbsent(String key, String value) {
        return putIfAbsent(key, value.getBytes(UTF_8));
    }

    /** Creates a key. Returns false if it exists. */
    default boolean putIfAbsent(String key, byte[] value) {
        return commit(Txn.when(Condition.absent(key)).then(Op.put(key, value))).succeeded();
    }

    /** Replaces a value and keeps the key's lease. Returns false if the key is absent or has another value. */
    default boolean compareAndSwap(String key, String expected, String value) {
        return compareAndSwap(key, expected.getBytes(UTF_8), value.getBytes(UTF_8));
    }

    /** Replaces a value and keeps the key's lease. Returns false if the key is absent or has another value. */
    boolean compareAndSwap(String key, byte[] expected, byte[] value);

    /** Deletes a key and returns whether it existed. */
    boolean delete(String key);

    /** Deletes all keys with a prefix, which must not be empty, and returns their number. */
    long deletePrefix(String prefix);

    /** Reads the keys with a prefix in pages of 500. The empty prefix matches all keys. */
    default Scan scan(String prefix) {
        return scan(prefix, 500);
    }

    /** Reads the keys with a prefix in pages of at most {@code pageSize} keys. */
    Scan scan(String prefix, int pageSize);

    /** Reads a key, prefix or range with options. */
    Scan read(Query query);

    /** Counts keys without fetching them. */
    long count(Query query);

    TxnResult commit(Txn txn);

    /**
     * Runs a function as a serializable transaction, and applies its writes exactly once, also if a response is lost or the
     * leader changes. The function runs on the calling thread, and again after a conflict, so it must have no other effects.
     * If it throws, nothing is written. A write that bypasses its {@link Transaction} throws {@link IllegalStateException}.
     *
     * <pre>{@code
     * long id = client.transact(tx -> {
     *     long next = tx.getLong("counter") + 1;
     *     tx.put("counter", next);
     *     return next;
     * });
     * }</pre>
     *
     * @return the result of the run that was committed
     * @throws RejectedException if nothing was written, for example because conflicts or an outage outlasted the timeout
     * @throws OutcomeUnknownException only if a commit that was sent has failed, and the client cannot find out whether it was applied: the
     *     cluster stays unreachable for 30 seconds or a longer timeout, or refuses the request; the commit's marker and its history are
     *     gone; or the caller stops that wait by an interrupt or by closing the client
     */
    <T extends @Nullable Object> T transact(Function<Transaction, T> function);

    /** Discards the history before a revision. */
    void compact(long revision);

    /** Watches a key. The listener receives every change made after this method returns. */
    default Watch watch(String key, Consumer<WatchEvent> listener) {
        return watch(key, 0, listener);
    }

    /** Watches a key from a revision, inclusive. Revision 0 means the next change. */
    Watch watch(String key, long fromRevision, Consumer<WatchEvent> listener);

    /** Watches the keys with a prefix. The listener receives every change made after this method returns. */
    default Watch watchPrefix(String prefix, Consumer<WatchEvent> listener) {
        return watchPrefix(prefix, 0, listener);
    }

    /** Watches the keys with a prefix from a revision, inclusive. Revision 0 means the next change. */
    Watch watchPrefix(String prefix, long fromRevision, Consumer<WatchEvent> listener);

    /** Like {@link #watch(String, long, Consumer)}, and also fetches the previous version of the key. */
    Watch watchChanges(String key, long fromRevision, Consumer<Change> listener);

    /** Like {@link #watchPrefix(String, long, Consumer)}, and also fetches the previous version of each key. */
    Watch watchPrefixChanges(String prefix, long fromRevision, Consumer<Change> listener);

    /** Like {@link #watchPrefix(String, long, Consumer)}, with one call for all events of a revision, such as a transaction's. */
    Watch watchPrefixRevisions(String prefix, long fromRevision, Consumer<List<WatchEvent>> listener);

    /** Creates a lease. It expires after {@code ttl} unless you call {@link Lease#keepAlive}. */
    Lease grantLease(Duration ttl);

    /**
     * Waits for a lock. Waiters acquire it in order of arrival, and keep their place in a failover. Each has the key
     * {@code name/leaseId}. Other keys below the name are ignored, unless they look like that: only hexadecimal digits and
     * hyphens after the slash.
     *
     * @throws RejectedException if an outage outlasts the lock's {@linkplain #withLockTtl time to live}, or the timeout before
     *     the caller has joined the queue
     */
    Lock lock(String name) throws InterruptedException;

    /**
     * Acquires a lock, or returns empty if another holder keeps it for {@code wait}, which may be zero.
     *
     * @throws RejectedException if the wait is over and a remote client has had no healthy member for five seconds
     */
    default Optional<Lock> tryLock(String name, Duration wait) throws InterruptedException {
        return tryAcquirePermit(name, 1, wait);
    }

    /**
     * Waits for a permit of a semaphore: a {@link #lock} that up to {@code permits} callers hold at once. If the holders and
     * earlier waiters have passed other numbers, the lowest applies.
     */
    Lock acquirePermit(String name, int permits) throws InterruptedException;

    /** Like {@link #tryLock}, for {@link #acquirePermit}. */
    Optional<Lock> tryAcquirePermit(String name, int permits, Duration wait) throws InterruptedException;

    /** Waits until this caller leads an election, with {@code value} as the value that {@link #leader} returns. */
    Leadership campaign(String election, String value) throws InterruptedException;

    /** Returns the value of an election's leader, or empty if it has no candidate. */
    Optional<String> leader(String election);
}
