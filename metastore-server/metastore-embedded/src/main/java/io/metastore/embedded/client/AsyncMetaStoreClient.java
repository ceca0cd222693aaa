package io.metastore.embedded.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The operations of {@link MetaStoreClient}, without blocking. Futures fail with a {@link MetaStoreException}. They complete
 * on the client's own threads, so a callback cannot stall the member. Concurrent requests can be applied in any order.
 *
 * <p>Cancelling the future of a watch, lease, lock or campaign releases it. Cancelling a write does not undo it.
 */
public interface AsyncMetaStoreClient {
    CompletableFuture<Optional<KeyValue>> get(String key);

    default CompletableFuture<Long> put(String key, String value) {
        return put(key, value.getBytes(UTF_8));
    }

    CompletableFuture<Long> put(String key, byte[] value);

    default CompletableFuture<Long> put(String key, String value, Lease lease) {
        return put(key, value.getBytes(UTF_8), lease);
    }

    CompletableFuture<Long> put(String key, byte[] value, Lease lease);

    default CompletableFuture<Boolean> putIfAbsent(String key, String value) {
        return putIfAbsent(key, value.getBytes(UTF_8));
    }

    default CompletableFuture<Boolean> putIfAbsent(String key, byte[] value) {
        return commit(Txn.when(Condition.absent(key)).then(Op.put(key, value))).thenApply(TxnResult::succeeded);
    }

    default CompletableFuture<Boolean> compareAndSwap(String key, String expected, String value) {
        return compareAndSwap(key, expected.getBytes(UTF_8), value.getBytes(UTF_8));
    }

    CompletableFuture<Boolean> compareAndSwap(String key, byte[] expected, byte[] value);

    CompletableFuture<Boolean> delete(String key);

    CompletableFuture<Long> deletePrefix(String prefix);

    /** Fetches the first page of the keys with a prefix. */
    CompletableFuture<Page> scan(String prefix, int pageSize);

    /** Fetches the first page of a query. */
    CompletableFuture<Page> read(Query query);

    CompletableFuture<Long> count(Query query);

    CompletableFuture<TxnResult> commit(Txn txn);

    CompletableFuture<Void> compact(long revision);

    default CompletableFuture<Watch> watch(String key, Consumer<WatchEvent> listener) {
        return watch(key, 0, listener);
    }

    CompletableFuture<Watch> watch(String key, long fromRevision, Consumer<WatchEvent> listener);

    default CompletableFuture<Watch> watchPrefix(String prefix, Consumer<WatchEvent> listener) {
        return watchPrefix(prefix, 0, listener);
    }

    CompletableFuture<Watch> watchPrefix(String prefix, long fromRevision, Consumer<WatchEvent> listener);

    CompletableFuture<Watch> watchChanges(String key, long fromRevision, Consumer<Change> listener);

    CompletableFuture<Watch> watchPrefixChanges(String prefix, long fromRevision, Consumer<Change> listener);

    CompletableFuture<Watch> watchPrefixRevisions(
            String prefix, long fromRevision, Consumer<List<WatchEvent>> listener);

    CompletableFuture<Lease> grantLease(Duration ttl);

    /** Queues for a lock. {@link CompletableFuture#orTimeout} on the result limits the wait. */
    CompletableFuture<Lock> lock(String name);

    CompletableFuture<Leadership> campaign(String election, String value);

    CompletableFuture<Optional<String>> leader(String election);
}
