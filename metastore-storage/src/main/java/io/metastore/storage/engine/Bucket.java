package io.metastore.storage.engine;

/**
 * The column families of the state, each ordered by unsigned bytes. Their names and IDs are part of
 * the disk format.
 */
public enum Bucket {
    /**
     * User key to its newest record.
     */
    KV(1),
    /** Revision to the record written at it. */
    REV(2),
    /**
     * Applied index, compact revisions, sizes, format version.
     */
    META(3),
    LEASE(4),
    LEASE_KEY(5),
    AUTH(6),
    MEMBER(7),
    ALARM(8),
    /** First key of a block of the key space to the number of live keys in it. */
    COUNT(9);

    private static final Bucket[] BY_ID = new Bucket[values().length + 1];

    static {
        for (Bucket bucket : values()) {
            BY_ID[bucket.id] = bucket;
        }
    }

    private final int id;

    Bucket(int id) {
        this.id = id;
    }

    /**
     * IDs are consecutive, starting at 1.
     */
    int id() {
        return id;
    }

    static int maxId() {
        return BY_ID.length - 1;
    }

    static Bucket ofId(int id) {
        if (id < 1 || id >= BY_ID.length) {
            throw new EngineException("unknown bucket " + id);
        }
        return BY_ID[id];
    }
}
