package io.metastore.embedded.internal.keys;

import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Page;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.Scan;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;

/** One page of a query. As a {@link Scan}, it iterates over this page and all later ones. */
public final class ScanPage implements Page, Scan {
    private static final long LATEST = 0;
    private static final int SHRINK_FACTOR = 4;
    /** After a smaller response, a reduced page size grows again. */
    private static final int SMALL_PAGE_BYTES = 1 << 20;

    private final KvCalls kv;
    private final Query query;
    private final int limit;
    private final long revision;
    private final RangeResponse response;

    private ScanPage(KvCalls kv, Query query, int limit, RangeResponse response) {
        this.kv = kv.via(kv.rpc().outsideTrace());
        this.query = query;
        this.limit = limit;
        this.revision = query.revision() == LATEST ? response.getHeader().getRevision() : query.revision();
        this.response = response;
    }

    public static CompletableFuture<ScanPage> first(KvCalls kv, Query query) {
        Keys keys = kv.namespace().select(query);
        return fetch(
                        kv.via(kv.rpc().inTrace()),
                        query,
                        keys,
                        query.order() == Query.Order.KEY ? query.pageSize() : query.limit())
                .thenApply(page -> {
                    kv.rpc().runtime().scanOrigins().record(keys.range().build(), page.revision, page.clusterId());
                    return page;
                });
    }

    private static CompletableFuture<ScanPage> fetch(KvCalls kv, Query query, Keys keys, int limit) {
        boolean isPaged = query.order() == Query.Order.KEY;
        RangeRequest.Builder request = keys.range()
                .setLimit(limit)
                .setRevision(query.revision())
                .setKeysOnly(query.isKeysOnly())
                .setSerializable(query.isSerializable());
        if (!isPaged) {
            request.setSortTarget(RangeRequest.SortTarget.CREATE)
                    .setSortOrder(
                            query.order() == Query.Order.OLDEST_FIRST
                                    ? RangeRequest.SortOrder.ASCEND
                                    : RangeRequest.SortOrder.DESCEND);
        }
        return kv.read(request.build())
                .thenApply(response -> new ScanPage(kv, query, limit, response))
                .exceptionallyCompose(failure -> isPaged && limit > 1 && Errors.isTooLarge(failure)
                        ? fetch(kv, query, keys, Math.max(1, limit / SHRINK_FACTOR))
                        : CompletableFuture.failedFuture(failure));
    }

    private CompletableFuture<ScanPage> fetchNext() {
        if (!hasNext()) {
            throw new NoSuchElementException("the scan has no more keys");
        }
        Keys rest = kv.namespace()
                .select(query)
                .after(response.getKvs(response.getKvsCount() - 1).getKey());
        boolean grows = limit < query.pageSize() && response.getSerializedSize() < SMALL_PAGE_BYTES;
        int nextLimit = grows ? (int) Math.min(2L * limit, query.pageSize()) : limit;
        return fetch(kv.via(kv.rpc().inTrace()), query.atRevision(revision), rest, nextLimit)
                .thenApply(page -> {
                    if (page.clusterId() != clusterId()) {
                        throw Errors.replaced(clusterId(), page.clusterId());
                    }
                    return page;
                });
    }

    private long clusterId() {
        return response.getHeader().getClusterId();
    }

    @Override
    public List<KeyValue> entries() {
        return kv.namespace().all(response);
    }

    @Override
    public long revision() {
        return revision;
    }

    @Override
    public long count() {
        return Math.min(response.getCount(), query.limit());
    }

    @Override
    public boolean hasNext() {
        return response.getMore() && query.order() == Query.Order.KEY;
    }

    @Override
    public CompletableFuture<Page> next() {
        return Futures.deliver(fetchNext(), kv.rpc().runtime()::runCallback);
    }

    @Override
    public Iterator<KeyValue> iterator() {
        return new Iterator<>() {
            private ScanPage page = ScanPage.this;
            private Iterator<KeyValue> entries = entries().iterator();

            @Override
            public boolean hasNext() {
                while (!entries.hasNext() && page.hasNext()) {
                    page = Futures.await(page.fetchNext());
                    entries = page.entries().iterator();
                }
                return entries.hasNext();
            }

            @Override
            public KeyValue next() {
                if (!hasNext()) {
                    throw new NoSuchElementException("the scan has no more keys");
                }
                return entries.next();
            }
        };
    }
}
