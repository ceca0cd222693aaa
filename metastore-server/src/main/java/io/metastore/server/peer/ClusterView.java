package io.metastore.server.peer;

import io.metastore.api.peer.MembersResponse;

/** The membership state that the peer handshake checks. Thread-safe. */
public interface ClusterView {

    boolean wasRemoved(long member);

    MembersResponse members();

    /**
     * Whether a member is known to have served, so that the cluster relies on its data. Sent to it in the handshake.
     */
    default boolean hasServed(long member) {
        return false;
    }

    /**
     * Checks a peer's report that this member has served. False if it started without data, in which case it must not
     * vote.
     *
     * @param reporter the peer's ID
     */
    default boolean remembersServing(long reporter) {
        return true;
    }

    /** Returns a member's name for the log, or an empty string if it is unknown. */
    default String nameOf(long member) {
        return "";
    }
}
