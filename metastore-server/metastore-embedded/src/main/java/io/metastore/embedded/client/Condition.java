package io.metastore.embedded.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

/**
 * A test of a key, or of all keys in a range, in a {@link Txn} or a {@link Transaction}. An absent key has version, revisions
 * and lease 0, and fails every test of its value. Immutable.
 */
public final class Condition {
    /** The property that a condition tests. */
    public enum Kind {
        EXISTS,
        VALUE,
        CREATE_REVISION,
        MOD_REVISION,
        VERSION,
        LEASE
    }

    /** How the key's property must compare with the condition's operand. */
    public enum Relation {
        EQUAL,
        LESS,
        GREATER
    }

    private static final byte[] NO_VALUE = new byte[0];

    private final Kind kind;
    private final Relation relation;
    private final Query keys;
    private final byte[] value;
    private final long number;

    private Condition(Kind kind, Relation relation, Query keys, byte[] value, long number) {
        this.kind = kind;
        this.relation = relation;
        this.keys = keys;
        this.value = value;
        this.number = number;
    }

    private static Condition ofNumber(Kind kind, Relation relation, String key, long number) {
        if (kind == Kind.VERSION && number < 0) {
            throw new IllegalArgumentException("the version must not be negative: " + number);
        }
        return new Condition(kind, relation, Query.key(requireNonNull(key, "key")), NO_VALUE, number);
    }

    private static Condition ofValue(Relation relation, String key, byte[] value) {
        return new Condition(Kind.VALUE, relation, Query.key(requireNonNull(key, "key")), value.clone(), 0);
    }

    public static Condition exists(String key) {
        return ofNumber(Kind.EXISTS, Relation.GREATER, key, 0);
    }

    public static Condition absent(String key) {
        return createdAt(key, 0);
    }

    /** True if the key exists and has this value. */
    public static Condition valueIs(String key, String value) {
        return valueIs(key, value.getBytes(UTF_8));
    }

    /** Like {@link #valueIs(String, String)}. */
    public static Condition valueIs(String key, byte[] value) {
        return ofValue(Relation.EQUAL, key, value);
    }

    /** True if the key's value sorts before this one. The order is that of bytes, so "10" is less than "9". */
    public static Condition valueLessThan(String key, String value) {
        return valueLessThan(key, value.getBytes(UTF_8));
    }

    /** Like {@link #valueLessThan(String, String)}. */
    public static Condition valueLessThan(String key, byte[] value) {
        return ofValue(Relation.LESS, key, value);
    }

    /** True if the key's value sorts after this one, in byte order. */
    public static Condition valueGreaterThan(String key, String value) {
        return valueGreaterThan(key, value.getBytes(UTF_8));
    }

    /** Like {@link #valueGreaterThan(String, String)}. */
    public static Condition valueGreaterThan(String key, byte[] value) {
        return ofValue(Relation.GREATER, key, value);
    }

    /** True if the key's {@link KeyValue#createRevision} is this revision. */
    public static Condition createdAt(String key, long revision) {
        return ofNumber(Kind.CREATE_REVISION, Relation.EQUAL, key, revision);
    }

    /** True if the key was created before this revision, or is absent. */
    public static Condition createdBefore(String key, long revision) {
        return ofNumber(Kind.CREATE_REVISION, Relation.LESS, key, revision);
    }

    /** True if the key was created after this revision. */
    public static Condition createdAfter(String key, long revision) {
        return ofNumber(Kind.CREATE_REVISION, Relation.GREATER, key, revision);
    }

    /** True if the key's {@link KeyValue#modRevision} is this revision, so nobody has written it since. */
    public static Condition modifiedAt(String key, long revision) {
        return ofNumber(Kind.MOD_REVISION, Relation.EQUAL, key, revision);
    }

    /** True if the key was last written before this revision, or is absent. */
    public static Condition modifiedBefore(String key, long revision) {
        return ofNumber(Kind.MOD_REVISION, Relation.LESS, key, revision);
    }

    /** True if the key was last written after this revision. */
    public static Condition modifiedAfter(String key, long revision) {
        return ofNumber(Kind.MOD_REVISION, Relation.GREATER, key, revision);
    }

    /** True if the key has this {@link KeyValue#version}. */
    public static Condition versionIs(String key, long version) {
        return ofNumber(Kind.VERSION, Relation.EQUAL, key, version);
    }

    /** True if the key has a lower version, or is absent. */
    public static Condition versionLessThan(String key, long version) {
        return ofNumber(Kind.VERSION, Relation.LESS, key, version);
    }

    /** True if the key has a higher version. */
    public static Condition versionGreaterThan(String key, long version) {
        return ofNumber(Kind.VERSION, Relation.GREATER, key, version);
    }

    /** True if the key has this {@link KeyValue#leaseId}. */
    public static Condition leaseIs(String key, long leaseId) {
        return ofNumber(Kind.LEASE, Relation.EQUAL, key, leaseId);
    }

    /**
     * Takes this condition's key as a prefix, and tests every key that has it. If there is none, it tests one absent key. For
     * example, {@code absent("jobs/").forPrefix()} is true if there are no jobs.
     */
    public Condition forPrefix() {
        return new Condition(kind, relation, Query.prefix(key()), value, number);
    }

    /** Like {@link #forPrefix}, for the keys from this condition's key up to {@code end}, exclusive. */
    public Condition forRangeTo(String end) {
        return new Condition(kind, relation, Query.range(key(), end), value, number);
    }

    public Kind kind() {
        return kind;
    }

    public Relation relation() {
        return relation;
    }

    /** Returns the key, the prefix or the start of the range. */
    public String key() {
        return keys.start();
    }

    /** Returns the keys that are tested. */
    public Query keys() {
        return keys;
    }

    /** Returns a copy of the expected value; empty for other kinds. */
    public byte[] value() {
        return value.clone();
    }

    /** Returns the expected revision; 0 for other kinds. */
    public long revision() {
        return kind == Kind.CREATE_REVISION || kind == Kind.MOD_REVISION ? number : 0;
    }

    /** Returns the expected version; 0 for other kinds. */
    public long version() {
        return kind == Kind.VERSION ? number : 0;
    }

    /** Returns the expected lease ID; 0 for other kinds. */
    public long leaseId() {
        return kind == Kind.LEASE ? number : 0;
    }

    /** Omits the value, which may be large or secret. */
    @Override
    public String toString() {
        String operand = kind == Kind.VALUE ? "(" + value.length + " bytes)" : Long.toString(number);
        return keys + " " + kind + (kind == Kind.EXISTS ? "" : " " + relation + " " + operand);
    }
}
