package io.metastore.embedded.client;

import java.util.concurrent.CompletableFuture;

/**
 * A subscription to changes. Its listener receives each event once, in revision order, on one thread at a time, and may block.
 * After a member restart, a lost leader or an expired token, the watch resumes at the next revision.
 */
public interface Watch extends AutoCloseable {
    /**
     * Completes when the watch is closed. Fails if the listener throws, or with a {@link RejectedException} if the watch cannot
     * resume: its next revision is compacted, the cluster was replaced or restored (both are reported as compacted), the user
     * has lost the permission, or the member is closed.
     */
    CompletableFuture<Void> whenClosed();

    /**
     * Returns whether the watch is registered on a healthy member and its listener has caught up. Sends no request, so it notices
     * an outage, a backlog in the member or the network, or a blocked listener only after a few seconds.
     */
    default boolean isCurrent() {
        return !whenClosed().isDone();
    }

    /** Cancels the watch. Does not wait for an event that is being delivered. */
    @Override
    void close();
}
