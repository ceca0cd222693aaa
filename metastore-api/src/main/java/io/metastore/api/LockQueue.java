package io.metastore.api;

import com.google.protobuf.ByteString;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.ResponseHeader;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads the queue of a lock or election. A waiter's key has a lease, and is the name, a slash and an ID. Other keys below the name belong
 * to the application or to a nested lock, although etcd counts them as waiters. Internal to the server and its Java client.
 */
public final class LockQueue {
    /** etcd's clients write the ID in hexadecimal, and others in decimal or as a UUID. All must share one queue. */
    private static final Pattern WAITER_ID = Pattern.compile("[-0-9a-fA-F]+");

    private static final int PAGE_SIZE = 500;

    private final RangeRequest query;
    private final Function<RangeRequest, CompletableFuture<RangeResponse>> store;
    private final Comparator<KeyValue> order;
    private final long revision;

    private LockQueue(
            RangeRequest query, Function<RangeRequest, CompletableFuture<RangeResponse>> store, long revision) {
        this.query = query;
        this.store = store;
        this.revision = revision;
        Comparator<KeyValue> oldestFirst = Comparator.comparingLong(KeyValue::getCreateRevision);
        this.order = query.getSortOrder() == RangeRequest.SortOrder.DESCEND ? oldestFirst.reversed() : oldestFirst;
    }

    /** Whether a key is that of a waiter, given its part after the name and the slash, and its lease or 0. */
    public static boolean isWaiter(String suffix, long lease) {
        return lease != 0 && WAITER_ID.matcher(suffix).matches();
    }

    /** Whether a key that starts with the prefix is that of a waiter. */
    public static boolean isWaiter(ByteString prefix, KeyValue entry) {
        return isWaiter(entry.getKey().substring(prefix.size()).toStringUtf8(), entry.getLease());
    }

    /**
     * Returns the header and the entries that the query would have if the prefix held only waiters. It sends one request
     * unless that finds another key.
     *
     * @param query reads the name and a slash as a prefix, with a limit, sorted by create revision
     * @param store must report each key's lease, also for a keys-only request
     */
    public static CompletableFuture<RangeResponse> read(
            RangeRequest query, Function<RangeRequest, CompletableFuture<RangeResponse>> store) {
        return store.apply(query).thenCompose(found -> {
            if (found.getKvsList().stream().allMatch(entry -> isWaiter(query.getKey(), entry))) {
                return CompletableFuture.completedFuture(found);
            }
            LockQueue queue = new LockQueue(query, store, found.getHeader().getRevision());
            return queue.search(query.getKey(), List.of())
                    .thenCompose(waiters -> queue.withValues(found.getHeader(), waiters));
        });
    }

    /** Lists the keys from {@code start} on, and keeps the first waiters in the query's order. */
    private CompletableFuture<List<KeyValue>> search(ByteString start, List<KeyValue> earlier) {
        RangeRequest page = RangeRequest.newBuilder()
                .setKey(start)
                .setRangeEnd(query.getRangeEnd())
                .setRevision(revision)
                .setMaxCreateRevision(query.getMaxCreateRevision())
                .setKeysOnly(true)
                .setLimit(PAGE_SIZE)
                .build();
        return store.apply(page).thenCompose(listed -> {
            List<KeyValue> first = Stream.concat(earlier.stream(), listed.getKvsList().stream())
                    .filter(entry -> isWaiter(query.getKey(), entry))
                    .sorted(order)
                    .limit(query.getLimit())
                    .toList();
            return listed.getMore()
                    ? search(after(listed.getKvs(listed.getKvsCount() - 1).getKey()), first)
                    : CompletableFuture.completedFuture(first);
        });
    }

    /** Skips the rest of a nested prefix, by replacing its slash with the next character. */
    private ByteString after(ByteString key) {
        for (int i = query.getKey().size(); i < key.size(); i++) {
            if (key.byteAt(i) == '/') {
                return key.substring(0, i).concat(ByteString.copyFromUtf8("0"));
            }
        }
        return key.concat(ByteString.copyFrom(new byte[1]));
    }

    private CompletableFuture<RangeResponse> withValues(ResponseHeader header, List<KeyValue> waiters) {
        CompletableFuture<RangeResponse.Builder> response =
                CompletableFuture.completedFuture(RangeResponse.newBuilder().setHeader(header));
        for (KeyValue waiter : waiters) {
            RangeRequest whole = RangeRequest.newBuilder()
                    .setKey(waiter.getKey())
                    .setRevision(revision)
                    .build();
            response = response.thenCombine(store.apply(whole), (all, one) -> all.addAllKvs(one.getKvsList()));
        }
        return response.thenApply(RangeResponse.Builder::build);
    }
}
