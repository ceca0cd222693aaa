package io.metastore.embedded.client;

import static java.util.Objects.requireNonNull;

/**
 * The keys and options of {@link MetaStoreClient#read}. Immutable: each method returns a new query.
 *
 * <pre>{@code
 * Query.prefix("jobs/").keysOnly().atRevision(42)
 * }</pre>
 */
public final class Query {
    private static final int DEFAULT_PAGE_SIZE = 500;

    /** How a query selects its keys. */
    public enum Kind {
        KEY,
        PREFIX,
        RANGE
    }

    /** The order of the results. */
    public enum Order {
        KEY,
        OLDEST_FIRST,
        NEWEST_FIRST
    }

    private record Selection(Kind kind, String start, String end, Order order, int limit) {}

    private final Selection selection;
    private final long revision;
    private final int pageSize;
    private final boolean keysOnly;
    private final boolean serializable;

    private Query(Selection selection, long revision, int pageSize, boolean keysOnly, boolean serializable) {
        this.selection = selection;
        this.revision = revision;
        this.pageSize = pageSize;
        this.keysOnly = keysOnly;
        this.serializable = serializable;
    }

    private static Query of(Kind kind, String start, String end) {
        return new Query(
                new Selection(kind, requireNonNull(start), requireNonNull(end), Order.KEY, Integer.MAX_VALUE),
                0,
                DEFAULT_PAGE_SIZE,
                false,
                false);
    }

    public static Query key(String key) {
        return of(Kind.KEY, key, "");
    }

    /** The empty prefix matches all keys. */
    public static Query prefix(String prefix) {
        return of(Kind.PREFIX, prefix, "");
    }

    /** Selects the keys from {@code start}, inclusive, to {@code end}, exclusive, in byte order. An empty bound is open. */
    public static Query range(String start, String end) {
        return of(Kind.RANGE, start, end);
    }

    /** Reads the keys as they were at a revision that is not compacted. Revision 0 means the latest. */
    public Query atRevision(long revision) {
        if (revision < 0) {
            throw new IllegalArgumentException("the revision must not be negative: " + revision);
        }
        return new Query(selection, revision, pageSize, keysOnly, serializable);
    }

    /** Fetches at most this many keys per request; 500 by default. The client fetches fewer if a response is too large. */
    public Query inPagesOf(int pageSize) {
        if (pageSize <= 0) {
            throw new IllegalArgumentException("the page size must be positive: " + pageSize);
        }
        return new Query(selection, revision, pageSize, keysOnly, serializable);
    }

    /** Selects only this many keys, those that were created first, in that order. They must fit in one response. */
    public Query oldest(int count) {
        return sorted(Order.OLDEST_FIRST, count);
    }

    /** Like {@link #oldest}, starting with the key that was created last. */
    public Query newest(int count) {
        return sorted(Order.NEWEST_FIRST, count);
    }

    private Query sorted(Order order, int count) {
        if (count <= 0) {
            throw new IllegalArgumentException("the count must be positive: " + count);
        }
        return new Query(
                new Selection(kind(), start(), end(), order, count), revision, pageSize, keysOnly, serializable);
    }

    /** Returns the keys with empty values. */
    public Query keysOnly() {
        return new Query(selection, revision, pageSize, true, serializable);
    }

    /** Reads the member's own copy, which needs no quorum and can be stale. */
    public Query serializable() {
        return new Query(selection, revision, pageSize, keysOnly, true);
    }

    public Kind kind() {
        return selection.kind();
    }

    /** Returns the key, the prefix or the start of the range. */
    public String start() {
        return selection.start();
    }

    /** Returns the end of a range; empty for other kinds. */
    public String end() {
        return selection.end();
    }

    public long revision() {
        return revision;
    }

    public int pageSize() {
        return pageSize;
    }

    public boolean isKeysOnly() {
        return keysOnly;
    }

    public boolean isSerializable() {
        return serializable;
    }

    public Order order() {
        return selection.order();
    }

    /** Returns the highest number of keys that the query selects. */
    public int limit() {
        return selection.limit();
    }

    @Override
    public String toString() {
        String keys = switch (kind()) {
            case KEY -> start();
            case PREFIX -> start() + "*";
            case RANGE -> "[" + start() + ", " + end() + ")";
        };
        return keys
                + (order() == Order.KEY ? "" : " " + order() + " " + limit())
                + (revision == 0 ? "" : " at revision " + revision)
                + (keysOnly ? " keys only" : "")
                + (serializable ? " serializable" : "");
    }
}
