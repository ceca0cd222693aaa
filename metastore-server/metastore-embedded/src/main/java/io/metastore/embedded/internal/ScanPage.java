package io.metastore.embedded.internal;

import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.Page;
import io.metastore.embedded.client.Scan;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.CompletableFuture;

/** One page of a prefix scan. As a {@link Scan}, it iterates over this page and all later ones. */
final class ScanPage implements Page, Scan {
    private static final long LATEST = 0;

    private final Rpc rpc;
    private final Keys keys;
    private final long revision;
    private final RangeResponse response;

    private ScanPage(Rpc rpc, Keys keys, long revision, RangeResponse response) {
        this.rpc = rpc;
        this.keys = keys;
        this.revision = revision == LATEST ? response.getHeader().getRevision() : revision;
        this.response = response;
    }

    static CompletableFuture<ScanPage> first(Rpc rpc, String prefix, int pageSize) {
        if (pageSize <= 0) {
            throw new IllegalArgumentException("the page size must be positive: " + pageSize);
        }
        return fetch(rpc, Keys.prefixOrAll(prefix), pageSize, LATEST);
    }

    private static CompletableFuture<ScanPage> fetch(Rpc rpc, Keys keys, int pageSize, long revision) {
        RangeRequest request =
                keys.range().setLimit(pageSize).setRevision(revision).build();
        return rpc.call(KVGrpc.getRangeMethod(), request)
                .thenApply(response -> new ScanPage(rpc, keys, revision, response));
    }

    private CompletableFuture<ScanPage> fetchNext() {
        if (!hasNext()) {
            throw new NoSuchElementException("the scan has no more keys");
        }
        int pageSize = response.getKvsCount();
        return fetch(rpc, keys.after(response.getKvs(pageSize - 1).getKey()), pageSize, revision);
    }

    @Override
    public List<KeyValue> entries() {
        return response.getKvsList().stream().<KeyValue>map(StoredKeyValue::new).toList();
    }

    @Override
    public long revision() {
        return revision;
    }

    @Override
    public long count() {
        return response.getCount();
    }

    @Override
    public boolean hasNext() {
        return response.getMore();
    }

    @Override
    public CompletableFuture<Page> next() {
        return Futures.deliver(fetchNext(), rpc.runtime()::runCallback);
    }

    @Override
    public Iterator<KeyValue> iterator() {
        return new Iterator<>() {
            private ScanPage page = ScanPage.this;
            private Iterator<KeyValue> entries = entries().iterator();

            @Override
            public boolean hasNext() {
                return entries.hasNext() || page.hasNext();
            }

            @Override
            public KeyValue next() {
                if (!entries.hasNext()) {
                    page = Futures.await(page.fetchNext());
                    entries = page.entries().iterator();
                }
                return entries.next();
            }
        };
    }
}
