package io.metastore.embedded.recipes;

import io.metastore.embedded.client.KeyValue;

/** A job that has failed for good, as {@link WorkQueue#listDeadLetters} has read it. Immutable. Its getters let JSON libraries write it. */
public final class DeadLetter {
    private final String id;
    private final KeyValue entry;
    private final String error;

    DeadLetter(String id, KeyValue entry, String error) {
        this.id = id;
        this.entry = entry;
        this.error = error;
    }

    /**
     * Returns the ID for {@code queue.replay(id)} and {@code queue.deadLetters().remove(id)}. It is the job's, with a suffix if an
     * earlier letter had that.
     */
    public String id() {
        return id;
    }

    public String value() {
        return entry.value();
    }

    public byte[] valueBytes() {
        return entry.valueBytes();
    }

    /** Returns why the last attempt has failed, or the empty string if that was not stored. */
    public String error() {
        return error;
    }

    public String getId() {
        return id();
    }

    public String getValue() {
        return value();
    }

    public String getError() {
        return error();
    }

    @Override
    public String toString() {
        return id + ": " + error;
    }
}
