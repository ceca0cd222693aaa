package io.metastore.storage.cluster;

/** Numbers the sets of log commands and stored formats. A cluster uses those of a level once all members support it. */
public final class FeatureLevel {
    /** Members build each revision on the heap. */
    public static final int INITIAL = 1;

    /** Standbys, revisions of any size, revision bumps in HashKV, and snapshots of the other engine. */
    public static final int STANDBY = 2;

    /** Members publish their levels and capacities, a data directory names its level, and backups use increment format 2. */
    public static final int PROFILES = 3;

    /** A follower binds each forwarded proposal to a term. */
    public static final int TERM_BOUND_PROPOSALS = 4;

    /** Each history has a random identity, which members compare when they connect. */
    public static final int HISTORY_IDENTITY = 4;

    private FeatureLevel() {}

    /** The highest level that this release supports. */
    public static int supported() {
        return TERM_BOUND_PROPOSALS;
    }
}
