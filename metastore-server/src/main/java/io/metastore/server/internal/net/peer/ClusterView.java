package io.metastore.server.internal.net.peer;

import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The membership state that the peer handshake checks. Thread-safe. */
public interface ClusterView {

    boolean wasRemoved(long member);

    /** Whether this member has dropped the other with {@code --force-new-cluster}. */
    default boolean wasDropped(long member) {
        return false;
    }

    /**
     * The log index as of which the stored peer URLs have this URL for the member; 0 if they do not, or the applied list is current.
     * They can be newer than the applied list until this member has caught up.
     */
    default long storedIndexOf(long member, URI url) {
        return 0;
    }

    /** Whether this member's log and lists name no other member. It then needs no peer to learn of a new one. */
    default boolean isAlone() {
        return false;
    }

    MembersResponse members();

    /**
     * Responds to a server that has no member ID yet. Must not block.
     *
     * @param verified whether the caller has shown the peer secret or a trusted certificate
     */
    default CompletableFuture<MembersResponse> answer(MembersRequest request, boolean verified) {
        return CompletableFuture.completedFuture(members());
    }

    /** The peer URLs that the member list has for a member; empty if it is not listed. */
    default List<URI> urlsOf(long member) {
        return List.of();
    }

    /** The last log entry that the member list includes. */
    default long appliedIndex() {
        return 0;
    }

    /** The URLs that a member update has given this member while it runs. It announces them beside its advertised ones. */
    default List<URI> updatedUrls() {
        return List.of();
    }

    /** This member's timeline; null below feature level 4. */
    default @Nullable TimelineClaim timeline() {
        return null;
    }

    /**
     * Sees each handshake first, and returns whether this server is a member. A server that waits to become one learns
     * of the running members this way.
     */
    default boolean acceptsPeers(PeerHeaders caller) {
        return true;
    }

    /** Reports a server that has called, and shares no peer secret with this one, although one of them has one. */
    default void refusedCallerForSecret() {}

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

    /** Reports a server that a handshake, in either direction, has shown to be of another cluster or timeline. */
    default void metOtherCluster(List<URI> urls) {}

    /** Passes on the same report from a peer with another timeline. */
    default void servedInOtherTimeline(long reporter) {}

    /** Returns a member's name for the log, or an empty string if it is unknown. */
    default String nameOf(long member) {
        return "";
    }
}
