package io.metastore.storage.mvcc;

import io.metastore.storage.mvcc.internal.txn.PublishedView;
import io.metastore.storage.mvcc.internal.txn.RangeReader;
import io.metastore.storage.mvcc.internal.txn.ReadTxn;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The reads of one request against the published state. They share one response limit. */
final class PublishedReads implements ReadView {
    private final ReadTxn txn;
    private final PublishedView view;
    private final ResponseHeap heap;
    private long responseBytes;
    private long heldBytes;
    private long workBytes;
    private ReadLimit limit = ReadLimit.NONE;

    PublishedReads(ReadTxn txn, ResponseHeap heap) {
        this.heap = heap;
        this.txn = txn;
        this.view = new PublishedView(txn, txn.revision());
    }

    PublishedReads within(ReadLimit lower, LongConsumer betweenSlices) {
        limit = lower;
        txn.onWork(bytes -> {
            long before = workBytes;
            workBytes += bytes;
            if (workBytes > lower.workBytes()) {
                throw new ReadLimit.Exceeded();
            }
            if (workBytes / ReadLimit.SLICE_BYTES > before / ReadLimit.SLICE_BYTES) {
                txn.pin();
                betweenSlices.accept(heldBytes + bytes);
            }
        });
        return this;
    }

    private void holds(long bytes) {
        if (bytes > limit.heapBytes()) {
            throw new ReadLimit.Exceeded();
        }
        heap.readerHolds(bytes);
        heldBytes = bytes;
    }

    @Override
    public long revision() {
        return txn.revision();
    }

    @Override
    public @Nullable Head head(Key key) {
        return Head.ofNullable(view.withValue(key));
    }

    @Override
    public @Nullable Head metadata(Key key) {
        return Head.ofNullable(view.metadata(key));
    }

    @Override
    public boolean forEachMetadata(KeyRange range, Predicate<Head> more) {
        if (range.isSingleKey()) {
            Head head = metadata(range.start());
            return head == null || more.test(head);
        }
        return view.versions(range, false).allMatch(version -> more.test(new Head(version)));
    }

    @Override
    public boolean forEachHead(KeyRange range, Predicate<Head> more) {
        return view.withValues(view.versions(range, false)).allMatch(version -> more.test(new Head(version)));
    }

    @Override
    public RangeResult range(RangeQuery query) {
        PublishedView source = query.revision() <= 0 ? view : PublishedView.at(txn, query.revision());
        RangeReader reader =
                new RangeReader(query, source, responseBytes, txn.config().maxReadBytes());
        RangeResult result = reader.reportingTo(this::holds).read(txn.revision());
        responseBytes = reader.bytes();
        return result;
    }
}
