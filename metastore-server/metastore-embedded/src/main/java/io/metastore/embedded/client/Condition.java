package io.metastore.embedded.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

/** A test of one key in a {@link Txn}. Immutable. */
public final class Condition {
    /** The test that a condition makes. */
    public enum Kind {
        EXISTS,
        VALUE,
        CREATE_REVISION,
        MOD_REVISION,
        VERSION
    }

    private final Kind kind;
    private final String key;
    private final byte[] value;
    private final long revision;
    private final long version;

    private Condition(Kind kind, String key, byte[] value, long revision) {
        this(kind, key, value, revision, 0);
    }

    private Condition(Kind kind, String key, byte[] value, long revision, long version) {
        this.kind = kind;
        this.key = requireNonNull(key, "key");
        this.value = value;
        this.revision = revision;
        this.version = version;
    }

    public static Condition exists(String key) {
        return new Condition(Kind.EXISTS, key, new byte[0], 0);
    }

    public static Condition absent(String key) {
        return createdAt(key, 0);
    }

    /** True if the key exists and has this value. */
    public static Condition valueIs(String key, String value) {
        return valueIs(key, value.getBytes(UTF_8));
    }

    /** True if the key exists and has this value. */
    public static Condition valueIs(String key, byte[] value) {
        return new Condition(Kind.VALUE, key, value.clone(), 0);
    }

    /** True if the key's {@link KeyValue#createRevision} is this revision. */
    public static Condition createdAt(String key, long revision) {
        return new Condition(Kind.CREATE_REVISION, key, new byte[0], revision);
    }

    /** True if the key's {@link KeyValue#modRevision} is this revision, so nobody has written it since. */
    public static Condition modifiedAt(String key, long revision) {
        return new Condition(Kind.MOD_REVISION, key, new byte[0], revision);
    }

    /** True if the key has this {@link KeyValue#version}. An absent key has version 0. */
    public static Condition versionIs(String key, long version) {
        if (version < 0) {
            throw new IllegalArgumentException("the version must not be negative: " + version);
        }
        return new Condition(Kind.VERSION, key, new byte[0], 0, version);
    }

    public Kind kind() {
        return kind;
    }

    public String key() {
        return key;
    }

    /** Returns a copy of the expected value; empty for other kinds. */
    public byte[] value() {
        return value.clone();
    }

    /** Returns the expected revision; 0 for other kinds. */
    public long revision() {
        return revision;
    }

    /** Returns the expected version; 0 for other kinds. */
    public long version() {
        return version;
    }
}
