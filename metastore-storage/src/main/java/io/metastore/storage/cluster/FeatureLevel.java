package io.metastore.storage.cluster;

/** Numbers the sets of log commands and stored formats. A cluster uses those of a level once all members support it. */
public final class FeatureLevel {
    /** The level of a member that has served, and has no stored profile. */
    public static final int INITIAL = 1;

    /** From this level, a stored profile is the member's own, and the directory's identity file names the level. */
    public static final int PROFILES = 3;

    /** Each history has a random identity, which members compare when they connect. */
    public static final int HISTORY_IDENTITY = 4;

    /** A restore or a force skips revisions without compacting the history before them. */
    public static final int REVISION_GAPS = 5;

    /** The client's reserved keys. */
    public static final int RESERVED_KEYS = 6;

    /**
     * The lowest level that a member accepts, and that all of its peers support. Stored data can name lower ones. The apply
     * thread must not use this bound, because a stored log must apply as it did when it was written.
     */
    public static final int MINIMUM = 6;

    private FeatureLevel() {}

    /** The highest level that this release supports. */
    public static int supported() {
        return RESERVED_KEYS;
    }
}
