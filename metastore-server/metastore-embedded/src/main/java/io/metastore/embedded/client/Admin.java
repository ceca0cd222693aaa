package io.metastore.embedded.client;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;

/**
 * Status, membership and maintenance. Thread-safe. The methods block and throw {@link MetaStoreException}. With
 * authentication, all but the first three need the root role.
 *
 * <p>A cluster refuses membership changes until its members have been connected for five seconds. These calls wait for that,
 * up to the client's timeout.
 */
public interface Admin {
    /** Returns the status of the member that the client uses. It needs no quorum. */
    MemberStatus status();

    List<ClusterMember> members();

    List<Alarm> alarms();

    /** Clears an alarm. A member raises it again if its cause remains. */
    void disarm(Alarm alarm);

    /** Adds a member that does not vote yet. {@code MetaStore.Builder.join} adds, starts and promotes one in a single step. */
    ClusterMember addLearner(URI peerUrl);

    /** Makes a learner a voter, as soon as it has caught up with the leader. */
    void promote(long memberId);

    /** Removes a member permanently. It stops itself, and its data directory cannot be used again. */
    void remove(long memberId);

    /**
     * Discards all history, defragments, and clears the NOSPACE alarms. It defragments the members that this client can
     * address: its endpoints, or its embedded member. If one of them fails, it continues with the rest and then throws.
     */
    void reclaimSpace();

    /**
     * Lowers the cluster's feature level, or keeps it from rising. Returns when a release of this level can start on every
     * member's directory, so all members must run. It can be repeated.
     *
     * <p>The hold lasts across restarts, until {@link #releaseFeatureLevel}.
     *
     * @param level the level of the release to roll back to; at least 6
     */
    void holdFeatureLevel(int level);

    /** Lets the feature level rise again. Like {@code etcdctl downgrade cancel}, it also cancels a downgrade to an older etcd. */
    void releaseFeatureLevel();

    /**
     * Saves a backup in etcd's snapshot format, for {@code metastore snapshot restore}. An existing file is replaced only by a
     * complete and verified one. The timeout applies to each chunk.
     *
     * <p>The backup has every write that was acknowledged before this call. A member that has no leader for 7 s cannot know
     * those writes. It sends the state that it has, and this method logs a warning, or throws rather than replace a file.
     */
    void snapshot(Path file) throws IOException;
}
