package io.metastore.server.internal.features.standby.following;

import io.metastore.api.log.SourceRecord;
import io.metastore.api.log.StandbyState;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.standby.StandbyStatusResponse;
import io.metastore.api.standby.StandbyStatusResponse.State;
import io.metastore.server.internal.features.standby.source.Fence;
import io.metastore.server.internal.features.standby.source.Scope;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.features.standby.source.SourceInfo;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.mvcc.MvccStore;
import io.metastore.storage.mvcc.RangeQuery;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the source fenced after a promotion, while this member leads. etcd lets anybody with the root role disarm the fence, and
 * a source that was lost has none when it returns. Confined to one thread.
 */
public final class FenceKeeper {
    /** The sequence of a forced promotion's step that requests the fence. Every release stores it, so it needs no feature level. */
    public static final long FENCE_ON_RETURN = 1;

    private static final Logger LOG = LoggerFactory.getLogger(FenceKeeper.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private final Replica replica;
    private final MvccStore store;
    private final StandbyState promoted;
    private final Supplier<Source> connections;
    private final Scope lifetime;

    /**
     * Whether the source must be fenced. Until this member has seen the fence or a client's put, the clients may be using the
     * source: this cluster may be a drill, or may have been started by accident after a rollback.
     */
    private boolean inUse;

    /** The last revision that was searched for a put; 0 until the source has responded. */
    private long searchedRevision;

    /** @param connections fails unless the server has the source's cluster ID */
    FenceKeeper(Replica replica, Supplier<Source> connections, Scope lifetime, boolean promotedBeforeStart) {
        this.replica = replica;
        this.store = replica.state().store();
        this.promoted = replica.state().standby();
        this.connections = connections;
        this.lifetime = lifetime;
        inUse = promoted.getFenced() && !promotedBeforeStart;
    }

    public static boolean isWanted(StandbyState promoted) {
        return promoted.getFenced() || (promoted.getPromotionBump() > 0 && promoted.getSequence() == FENCE_ON_RETURN);
    }

    /** Returns when the member stops, or the source was rebuilt. */
    void run() {
        boolean failing = false;
        while (lifetime.isOpen()) {
            try {
                lifetime.sleep(INTERVAL);
                if (!leads()) {
                    continue;
                }
                try (Source source = connections.get()) {
                    for (; leads(); lifetime.sleep(INTERVAL)) {
                        if (!keep(source)) {
                            LOG.warn(
                                    "not fencing the cluster at --standby-of, because it lacks the source's data; remove the flag");
                            return;
                        }
                        failing = false;
                    }
                }
            } catch (RuntimeException failure) {
                if (!failing && lifetime.isOpen()) {
                    LOG.warn(
                            "cannot check the fence on the former source; remove --standby-of if it is gone error={}",
                            failure.getMessage());
                }
                failing = true;
            }
        }
    }

    private boolean leads() {
        return replica.raft().leadership().self();
    }

    /** Returns false if the cluster has the source's ID, but another history. */
    private boolean keep(Source source) {
        Fence fence = new Fence(promoted.getId());
        inUse |= fence.sealIfRaised(source);
        if (Fence.rejectsWrites(source) || isSuccessor(SourceInfo.standbyStatus(source))) {
            return true;
        }
        inUse = inUse || hasTakenPut();
        if (source.current().getRevision() < promoted.getPromotedRevision() || (inUse && !hasCopiedKey(source))) {
            return false;
        }
        if (inUse) {
            fence.restore(source);
            LOG.warn("fenced the former source, which accepted writes; to return to it, first stop this cluster");
        }
        return true;
    }

    /** The address can lead to this cluster itself, or to a standby that was built in the source's place for a failback. */
    private boolean isSuccessor(StandbyStatusResponse status) {
        return status.getState() == State.PROMOTED
                ? status.getSourceRevision() >= promoted.getPromotedRevision()
                : status.getState() != State.NONE;
    }

    /** Deletions do not count, because copied leases expire without any client. */
    private boolean hasTakenPut() {
        long revision = store.currentRevision();
        long searched = searchedRevision == 0 ? revision : searchedRevision;
        searchedRevision = revision;
        try (LocalHistory history = new LocalHistory(store, searched + 1)) {
            SourceRecord change;
            do {
                change = history.nextUpTo(revision, Long.MAX_VALUE);
            } while (change != null && change.getDeleted());
            return change != null;
        }
    }

    /** Compares a key that is unchanged here since the promotion. True if there is none. */
    private boolean hasCopiedKey(Source source) {
        long revision = promoted.getPromotedRevision();
        List<KeyValue> ours = Pages.decode(store.range(RangeQuery.fromRequest(RangeRequest.newBuilder()
                        .setKey(Source.LOWEST_KEY)
                        .setRangeEnd(Source.LOWEST_KEY)
                        .setMaxModRevision(revision)
                        .setLimit(1)
                        .build()))
                .body());
        if (ours.isEmpty()) {
            return true;
        }
        KeyValue copied = ours.get(0);
        boolean compacted = source.isCompacted(revision);
        RangeRequest read = RangeRequest.newBuilder()
                .setKey(copied.getKey())
                .setRevision(compacted ? 0 : revision)
                .build();
        return source.call(KVGrpc.getRangeMethod(), read).getKvsList().stream()
                .anyMatch(theirs -> theirs.getModRevision() > revision
                        ? theirs.getCreateRevision() == copied.getCreateRevision()
                        : theirs.equals(copied));
    }
}
