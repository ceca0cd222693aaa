package io.metastore.server.cluster;

import io.metastore.raft.Leadership;
import io.metastore.raft.RaftMembers;
import io.metastore.raft.RaftNode;
import io.metastore.storage.cluster.MemberStore;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** On the leader: reconciles the Raft configuration with the member list. Confined to the maintenance thread. */
public final class MembershipKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(MembershipKeeper.class);
    /** Raft closes a lag of this size itself while promoting a learner. */
    private static final long CLOSE_ENTRIES = 1000;

    /** Ticks after which an empty entry is proposed to unblock a pending change. */
    private static final int TICKS_BEFORE_NO_OP = 3;

    private final RaftNode raft;
    private final MemberStore members;
    private final Runnable appendNothing;
    private CompletableFuture<Void> underWay = CompletableFuture.completedFuture(null);
    private int ticks;

    /** @param appendNothing proposes a no-op entry */
    public MembershipKeeper(RaftNode raft, MemberStore members, Runnable appendNothing) {
        this.raft = raft;
        this.members = members;
        this.appendNothing = appendNothing;
    }

    /** Takes the next step, if one is due and none is in flight. Called periodically. */
    public void tick() {
        Leadership leadership = raft.leadership();
        if (!leadership.ready() || members.members().isEmpty()) {
            return;
        }
        if (!underWay.isDone()) {
            // jraft notices that a new voter has caught up when the voter acknowledges an entry. If that was before
            // jraft started waiting, it would wait for the next write.
            if (++ticks % TICKS_BEFORE_NO_OP == 0) {
                appendNothing.run();
            }
            return;
        }
        RaftMembers now = raft.members();
        RaftMembers next = ConfChangePlanner.next(
                leadership.leaderMemberId(), now, members.members(), members.removed(), this::hasCaughtUp);
        if (next.equals(now)) {
            return;
        }
        LOG.info("changing raft members from={} to={}", now, next);
        underWay = raft.changeMembers(next).handle((changed, failure) -> {
            if (failure != null) {
                LOG.warn("raft members not changed to={} reason={}", next, String.valueOf(failure.getMessage()));
            }
            return null;
        });
    }

    private boolean hasCaughtUp(long member) {
        OptionalLong last = raft.lastLogIndexOf(member);
        return last.isPresent() && raft.lastLogIndex() - last.getAsLong() < CLOSE_ENTRIES;
    }
}
