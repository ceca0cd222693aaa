package io.metastore.embedded.internal.watches;

import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.standby.StandbyGrpc;
import io.metastore.api.standby.StandbyStatusRequest;
import io.metastore.api.standby.StandbyStatusResponse;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.keys.Keys;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.Invoker;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Decides whether a watch can resume on a member with another cluster ID or a lower revision. Not thread-safe. */
final class ResumeCheck {
    private final Invoker invoker;
    /** All watches move together, so they share the request in flight. */
    private @Nullable CompletableFuture<StandbyStatusResponse> status;

    private long statusClusterId;

    ResumeCheck(Invoker invoker) {
        this.invoker = invoker;
    }

    /** Fails with {@link Reason#COMPACTED} if resuming could skip changes. */
    CompletableFuture<Void> verify(Keys keys, WatchCursor cursor, ResponseHeader header) {
        return cursor.isOtherCluster(header)
                ? requireStandbyOf(cursor.clusterId(), cursor.seenRevision(), header.getClusterId())
                : requireRevision(keys, cursor.seenRevision());
    }

    /** A standby has its source's history up to its promotion. */
    private CompletableFuture<Void> requireStandbyOf(long source, long seenRevision, long clusterId) {
        if (status == null || status.isDone() || statusClusterId != clusterId) {
            statusClusterId = clusterId;
            status = invoker.call(StandbyGrpc.getStatusMethod(), StandbyStatusRequest.getDefaultInstance());
        }
        return status.exceptionally(failure -> {
                    CallException cause = CallException.from(failure);
                    if (cause.isForeign()) { // etcd has no such service
                        return StandbyStatusResponse.getDefaultInstance();
                    }
                    throw Errors.ofRead(cause);
                })
                .thenAccept(standby -> {
                    boolean hasSeenRevision = standby.getSourceRevision() >= seenRevision;
                    if (standby.getSourceClusterId() != source
                            || standby.getState() == StandbyStatusResponse.State.STOPPED
                            || (standby.getState() == StandbyStatusResponse.State.PROMOTED && !hasSeenRevision)) {
                        throw Errors.replaced(source, clusterId);
                    }
                    if (!hasSeenRevision) {
                        throw new RejectedException(Reason.UNAVAILABLE, "the standby lags behind this watch");
                    }
                });
    }

    /** A linearizable read tells a lagging member from a cluster that was restored from a backup. */
    private CompletableFuture<Void> requireRevision(Keys keys, long seenRevision) {
        return invoker.call(KVGrpc.getRangeMethod(), keys.countFirst())
                .exceptionally(failure -> {
                    throw Errors.ofRead(CallException.from(failure));
                })
                .thenAccept(read -> {
                    long revision = read.getHeader().getRevision();
                    if (revision < seenRevision) {
                        throw new RejectedException(
                                Reason.COMPACTED,
                                "the cluster went back from revision " + seenRevision + " to " + revision
                                        + ", as after a restore");
                    }
                });
    }
}
