package io.metastore.storage.mvcc.internal.txn;

import io.metastore.api.rpc.RangeRequest.SortOrder;
import io.metastore.api.rpc.RangeRequest.SortTarget;
import io.metastore.storage.mvcc.BodyBuilder;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.RangePage;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.mvcc.RangeResult;
import io.metastore.storage.mvcc.ResponseBody;
import io.metastore.storage.mvcc.ResponseTooLargeException;
import io.metastore.storage.mvcc.internal.index.IndexPage;
import io.metastore.storage.mvcc.internal.record.KeyVersion;
import io.metastore.storage.mvcc.internal.record.SingleBody;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates a range query with etcd's semantics. Keys are filtered, sorted and limited by their metadata, and only the
 * values of the response are loaded (all candidates' values for a sort by value). A sort target without a sort order
 * sorts ascending.
 */
public final class RangeReader {
    private static final int KVS = 2;
    private static final int MORE = 3;
    private static final int COUNT = 4;

    /** Heap used by a response entry in addition to its key and value. */
    public static final int ENTRY_BYTES = 96;
    /** A limited sort drops candidates when it has this many more than twice the limit. */
    private static final int SPARE_ENTRIES = 16;
    /** Entries collected before their values are loaded. */
    private static final int BATCH_ENTRIES = 1024;

    private final RangeQuery query;
    private final VersionSource source;
    private final long maxBytes;
    private long bytes;
    private LongConsumer onGrowth = held -> {};

    /**
     * Prepares one read.
     *
     * @param bytes memory already held by earlier reads of the same request
     * @param maxBytes memory that the request may hold
     */
    public RangeReader(RangeQuery query, VersionSource source, long bytes, long maxBytes) {
        this.bytes = bytes;
        this.maxBytes = maxBytes;
        this.query = query;
        this.source = source;
    }

    /** Reports {@link #bytes} as it grows within the limit. The listener may abort the read by throwing. */
    public RangeReader reportingTo(LongConsumer listener) {
        onGrowth = listener;
        return this;
    }

    /** Memory held by the request, including this result. */
    public long bytes() {
        return bytes;
    }

    /**
     * Evaluates the query.
     *
     * @param storeRevision the revision for the response header
     */
    public RangeResult read(long storeRevision) {
        if (query.countOnly()) {
            long count = source.count(query.range());
            return new RangeResult(
                    storeRevision, new BodyBuilder(0).varint(COUNT, count).build(), 0, count, false);
        }
        if (query.range().isSingleKey()) {
            return readOne(storeRevision);
        }
        return query.target() == SortTarget.KEY ? readInKeyOrder(storeRevision) : readSorted(storeRevision);
    }

    /** Reads one chunk of a stream. It ends after {@code maxKeys} entries or with the one that reaches the byte limit. */
    public RangePage readPage(VersionSource.Versions versions, int maxKeys) {
        List<KeyVersion> found = new ArrayList<>();
        KeyVersion version = versions.next();
        for (;
                version != null && found.size() < maxKeys && (found.isEmpty() || bytes < maxBytes);
                version = versions.next()) {
            found.add(needsValues() ? version : source.slim(version));
            bytes += responseBytes(version);
        }
        BodyBuilder body = new BodyBuilder();
        append(body, found);
        return new RangePage(body.build(), found.size(), version == null ? null : version.key());
    }

    private RangeResult readOne(long storeRevision) {
        Key key = query.range().start();
        KeyVersion version = query.keysOnly() || query.isFiltered() ? source.metadata(key) : source.withValue(key);
        if (version == null) {
            return new RangeResult(storeRevision, ResponseBody.EMPTY, 0, 0, false);
        }
        if (!passesFilter(version)) {
            return new RangeResult(
                    storeRevision, new BodyBuilder(0).varint(COUNT, 1).build(), 0, 1, false);
        }
        if (query.keysOnly() || !version.isFull()) {
            return result(storeRevision, Arrays.asList(version), 1, false);
        }
        hold(ENTRY_BYTES + version.keyValueLength());
        return new RangeResult(storeRevision, SingleBody.of(version), 1, 1, false);
    }

    private RangeResult readInKeyOrder(long storeRevision) {
        boolean reverse = query.order() == SortOrder.DESCEND;
        VersionSource.Versions versions = source.versions(query.range(), reverse);
        BodyBuilder body = new BodyBuilder();
        List<KeyVersion> batch = new ArrayList<>();
        int found = 0;
        long seen = 0;
        Key last = query.range().start();
        long beforeLast = 0;
        boolean more = false;
        for (KeyVersion version = versions.next(); version != null; version = versions.next()) {
            seen++;
            if (!passesFilter(version)) {
                continue;
            }
            if (query.limit() > 0 && found == query.limit()) {
                more = true;
                break;
            }
            found++;
            last = version.key();
            beforeLast = seen - 1;
            hold(responseBytes(version));
            batch.add(
                    query.keysOnly() && version.keyValueLength() > IndexPage.MAX_INLINE_BYTES
                            ? source.slim(version)
                            : version);
            if (batch.size() == BATCH_ENTRIES) {
                append(body, batch);
                batch.clear();
            }
        }
        append(body, batch);
        long count = more ? source.countPaged(query.range(), reverse, last, beforeLast) : seen;
        body.bool(MORE, more).varint(COUNT, count);
        return new RangeResult(storeRevision, body.build(), found, count, more);
    }

    private RangeResult readSorted(long storeRevision) {
        long heldBefore = bytes;
        Candidates candidates = new Candidates();
        VersionSource.Versions versions =
                query.target() == SortTarget.VALUE ? source.withValues(candidates) : candidates;
        Comparator<KeyVersion> order = order();
        List<KeyVersion> found = new ArrayList<>();
        KeyVersion worstKept = null;
        for (KeyVersion version = versions.next(); version != null; version = versions.next()) {
            if (worstKept != null && order.compare(version, worstKept) >= 0) {
                continue;
            }
            KeyVersion kept = keepsValueWhileSorting(version) ? version : source.slim(version);
            found.add(kept);
            hold(heldBytes(kept));
            if (query.limit() > 0 && (found.size() - SPARE_ENTRIES) / 2 > query.limit()) {
                sortAndLimit(found, order);
                worstKept = found.getLast();
            }
        }
        sortAndLimit(found, order);
        bytes = heldBefore;
        return result(storeRevision, found, candidates.seen, candidates.passed > found.size());
    }

    /** The versions that take part in a sort, in key order. */
    private final class Candidates implements VersionSource.Versions {
        private final VersionSource.Versions versions = source.versions(query.range(), false);
        private long seen;
        private long passed;

        @Override
        public @Nullable KeyVersion next() {
            for (KeyVersion version = versions.next(); version != null; version = versions.next()) {
                seen++;
                if (passesFilter(version)) {
                    passed++;
                    return version;
                }
            }
            return null;
        }
    }

    private boolean keepsValueWhileSorting(KeyVersion version) {
        return query.target() == SortTarget.VALUE
                || (!query.keysOnly()
                        && (query.limit() <= 0 || version.keyValueLength() <= IndexPage.MAX_INLINE_BYTES));
    }

    private void sortAndLimit(List<KeyVersion> found, Comparator<KeyVersion> order) {
        found.sort(order);
        while (query.limit() > 0 && found.size() > query.limit()) {
            bytes -= heldBytes(found.removeLast());
        }
    }

    private int responseBytes(KeyVersion version) {
        return ENTRY_BYTES
                + (needsValues() ? version.keyValueLength() : version.key().length());
    }

    private boolean needsValues() {
        return !query.keysOnly() || query.target() == SortTarget.VALUE;
    }

    private static int heldBytes(KeyVersion version) {
        return ENTRY_BYTES + (version.isFull() ? version.keyValueLength() : 0);
    }

    private void hold(int more) {
        bytes += more;
        if (bytes > maxBytes) {
            throw new ResponseTooLargeException(bytes, maxBytes);
        }
        onGrowth.accept(bytes);
    }

    private boolean passesFilter(KeyVersion version) {
        return isWithin(version.modRevision(), query.minModRevision(), query.maxModRevision())
                && isWithin(version.createRevision(), query.minCreateRevision(), query.maxCreateRevision());
    }

    private static boolean isWithin(long revision, long min, long max) {
        return (min == 0 || revision >= min) && (max == 0 || revision <= max);
    }

    /** Ties stay in ascending key order, also in a descending sort: the sort is stable and its input is in key order. */
    private Comparator<KeyVersion> order() {
        Comparator<KeyVersion> ascending = switch (query.target()) {
            case KEY, UNRECOGNIZED -> Comparator.comparing(KeyVersion::key);
            case VERSION -> Comparator.comparingLong(KeyVersion::version);
            case CREATE -> Comparator.comparingLong(KeyVersion::createRevision);
            case MOD -> Comparator.comparingLong(KeyVersion::modRevision);
            case VALUE -> KeyVersion::compareValue;
        };
        return query.order() == SortOrder.DESCEND ? ascending.reversed() : ascending;
    }

    private RangeResult result(long storeRevision, List<KeyVersion> versions, long count, boolean more) {
        BodyBuilder body = new BodyBuilder();
        versions.forEach(version -> hold(responseBytes(version)));
        append(body, versions);
        body.bool(MORE, more).varint(COUNT, count);
        return new RangeResult(storeRevision, body.build(), versions.size(), count, more);
    }

    /** A keys-only entry keeps its lease, as in etcd 3.6. etcd 3.7 drops it (https://github.com/etcd-io/etcd/issues/22209). */
    private void append(BodyBuilder body, List<KeyVersion> versions) {
        if (!query.keysOnly()) {
            source.fill(versions);
        }
        for (KeyVersion version : versions) {
            if (query.keysOnly()) {
                body.message(KVS, version.keyValueWithoutValue());
            } else {
                body.message(KVS, version.buffer(), version.offset(), version.keyValueLength());
            }
        }
    }
}
