package io.metastore.embedded.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

/** An operation in a {@link Txn}. Immutable. */
public final class Op {
    /** The action of an operation. */
    public enum Kind {
        /** Reads a key or, if {@link Op#isPrefix}, a prefix. */
        GET,
        PUT,
        DELETE,
        DELETE_PREFIX
    }

    private final Kind kind;
    private final String key;
    private final byte[] value;
    private final long leaseId;
    private final boolean isPrefix;
    private final boolean keepsLease;

    private Op(Kind kind, String key, byte[] value, long leaseId) {
        this(kind, key, value, leaseId, kind == Kind.DELETE_PREFIX, false);
    }

    private Op(Kind kind, String key, byte[] value, long leaseId, boolean isPrefix, boolean keepsLease) {
        this.kind = kind;
        this.key = requireNonNull(key, "key");
        this.value = value;
        this.leaseId = leaseId;
        this.isPrefix = isPrefix;
        this.keepsLease = keepsLease;
    }

    /** Reads a key for {@link TxnResult#get}. */
    public static Op get(String key) {
        return new Op(Kind.GET, key, new byte[0], 0);
    }

    /** Reads the keys with a prefix for {@link TxnResult#getPrefix}. They must be UTF-8, and fit in one response. */
    public static Op getPrefix(String prefix) {
        return new Op(Kind.GET, prefix, new byte[0], 0, true, false);
    }

    public static Op put(String key, String value) {
        return new Op(Kind.PUT, key, value.getBytes(UTF_8), 0);
    }

    public static Op put(String key, byte[] value) {
        return new Op(Kind.PUT, key, value.clone(), 0);
    }

    public static Op put(String key, String value, Lease lease) {
        return new Op(Kind.PUT, key, value.getBytes(UTF_8), lease.id());
    }

    public static Op put(String key, byte[] value, Lease lease) {
        return new Op(Kind.PUT, key, value.clone(), lease.id());
    }

    /** Replaces the value of a key and keeps its lease, which a plain put detaches. It is rejected if the key is absent. */
    public static Op replace(String key, String value) {
        return replace(key, value.getBytes(UTF_8));
    }

    /** Like {@link #replace(String, String)}. */
    public static Op replace(String key, byte[] value) {
        return new Op(Kind.PUT, key, value.clone(), 0, false, true);
    }

    public static Op delete(String key) {
        return new Op(Kind.DELETE, key, new byte[0], 0);
    }

    /** Deletes all keys with a prefix, which must not be empty. */
    public static Op deletePrefix(String prefix) {
        return new Op(Kind.DELETE_PREFIX, prefix, new byte[0], 0);
    }

    public Kind kind() {
        return kind;
    }

    /** Returns the key or prefix. */
    public String key() {
        return key;
    }

    public boolean isPrefix() {
        return isPrefix;
    }

    /** Returns a copy of the value of a put; empty for other kinds. */
    public byte[] value() {
        return value.clone();
    }

    /** Returns the lease ID of a put, or 0. */
    public long leaseId() {
        return leaseId;
    }

    /** Returns whether this is a {@link #replace(String, String)}. */
    public boolean keepsLease() {
        return keepsLease;
    }

    /** Omits the value, which may be large or secret. */
    @Override
    public String toString() {
        String written = kind == Kind.PUT ? " (" + value.length + " bytes)" : "";
        String lease = leaseId == 0 ? "" : " with lease " + Long.toHexString(leaseId);
        return kind + " " + key + (isPrefix ? "*" : "") + written + (keepsLease ? " keeping its lease" : lease);
    }
}
