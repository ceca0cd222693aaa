package io.metastore.bench.client;

/** The scalar fields of a response, filled in by the client. Key-values go to {@link ResponseCheck#onKeyValue}. */
public final class Response {
    private static final byte[] EMPTY = {};

    /** The header revision of a put, range or transaction. */
    public long revision;

    /** The number of keys in a range, or the number deleted. */
    public long count;

    /** The number of key-values returned, and the mod revision and version of the last one. */
    public long keyValues;

    public long modRevision;
    public long version;
    public boolean more;
    public boolean succeeded;
    public long leaseId;
    public long ttl;

    /** The encoded response to a {@link Request.Raw}. */
    public byte[] payload = EMPTY;

    /** The encoded size and the number of messages; 0 if the client does not expose them. */
    public long bytes;

    public long messages;

    /** Counts a returned key-value. */
    public void add(KeyValueView kv) {
        keyValues++;
        modRevision = kv.modRevision();
        version = kv.version();
    }
}
