package io.metastore.server.internal.features.console;

import io.metastore.server.internal.replication.lease.LeaseAuthority;
import io.metastore.storage.lease.Lessor;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.state.StateMachine;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Lists leases and their keys. Without the root role, a user sees only readable keys and the leases that have some. */
final class LeaseQuery {
    private static final int PAGE_LEASES = 50;
    private static final int PAGE_KEYS = 100;
    private static final int PAGE_KEY_BYTES = 1 << 20;

    /** With {@code moreKeys}, {@code keys} is a lower bound. */
    record Row(long id, long ttl, long grantedTtl, int keys, boolean moreKeys) {}

    record LeasePage(List<Row> leases, @Nullable Long next) {}

    record KeyPage(List<Key> keys, @Nullable Key next) {}

    private final Lessor lessor;
    private final LeaseFinder finder;
    private final LeaseAuthority authority;

    LeaseQuery(StateMachine state, LeaseAuthority authority) {
        this.lessor = state.leases();
        this.finder = new LeaseFinder(lessor, state.store());
        this.authority = authority;
    }

    /** Lists leases in unsigned order of their IDs, with the leader's TTLs. See {@link LeaseFinder#find} for the text. */
    CompletableFuture<LeasePage> list(long from, String text, Viewer viewer) {
        List<Long> ids = finder.find(from, text, PAGE_LEASES + 1, viewer);
        List<CompletableFuture<Row>> rows =
                ids.stream().limit(PAGE_LEASES).map(id -> row(id, viewer)).toList();
        return CompletableFuture.allOf(rows.toArray(CompletableFuture[]::new))
                .thenApply(done -> new LeasePage(
                        rows.stream()
                                .map(CompletableFuture::join)
                                .filter(row -> row.grantedTtl() > 0)
                                .toList(),
                        ids.size() > PAGE_LEASES ? ids.get(PAGE_LEASES) : null));
    }

    private CompletableFuture<Row> row(long id, Viewer viewer) {
        KeyPage page = firstKeys(id, viewer);
        int keys = page.keys().size();
        boolean more = page.next() != null;
        return authority
                .timeToLive(id)
                .thenApply(time -> new Row(id, time.ttlSeconds(), time.grantedSeconds(), keys, more));
    }

    private KeyPage firstKeys(long id, Viewer viewer) {
        return keys(id, KeyRange.ALL.start(), viewer);
    }

    /** Seeks to each readable range, so hidden keys affect neither the cost nor the page boundaries. */
    KeyPage keys(long id, Key from, Viewer viewer) {
        List<Key> keys = new ArrayList<>();
        long bytes = 0;
        for (KeyRange range : viewer.readableRanges()) {
            Key start = from.compareTo(range.start()) > 0 ? from : range.start();
            Key key = lessor.isAttached(id, start) ? start : keyAfter(id, start);
            for (; key != null && range.contains(key); key = keyAfter(id, key)) {
                if (keys.size() == PAGE_KEYS || bytes >= PAGE_KEY_BYTES) {
                    return new KeyPage(keys, key);
                }
                keys.add(key);
                bytes += key.length();
            }
        }
        return new KeyPage(keys, null);
    }

    private @Nullable Key keyAfter(long id, Key key) {
        List<Key> next = lessor.pageOf(id, key, 1, Long.MAX_VALUE);
        return next.isEmpty() ? null : next.get(0);
    }
}
