package io.metastore.raft.internal.workaround;

import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Sends the commit index to followers as soon as it advances. jraft sends it only with the next entries or heartbeat,
 * which delays the writes, reads and watches of a follower's clients. Thread-safe.
 *
 * <p>A notice is a one-way heartbeat that names the committed entry by index and term. It follows that entry on the
 * same connection, so it need not wait for the follower's acknowledgement. A follower that lacks the entry ignores it.
 */
public final class CommitIndexBroadcaster {
    /** The leader's log. */
    interface Log {
        /** The commit index; 0 unless this member is the leader. */
        long commitIndex();

        /** The term of an entry; 0 if it is compacted. */
        long termAt(long index);
    }

    private final Log log;
    private final Map<Long, Follower> followers = new ConcurrentHashMap<>();

    CommitIndexBroadcaster(Log log) {
        this.log = log;
    }

    public static CommitIndexBroadcaster of(PatchedNode node) {
        return new CommitIndexBroadcaster(new Log() {
            @Override
            public long commitIndex() {
                boolean isLeader = node.isLeader(false) || node.getNodeState() == State.STATE_TRANSFERRING;
                return isLeader ? node.internals().ballotBox().getLastCommittedIndex() : 0;
            }

            @Override
            public long termAt(long index) {
                return node.internals().log().getTerm(index);
            }
        });
    }

    /** Records entries or a probe after the transport has queued them. */
    public void sent(long member, AppendEntriesRequest request, Consumer<AppendEntriesRequest> connection) {
        Follower follower = followers.get(member);
        if (follower == null || follower.template.getTerm() != request.getTerm()) {
            follower =
                    new Follower(request.toBuilder().clearEntries().clearData().buildPartial(), connection);
            followers.put(member, follower);
        }
        follower.sent(request.getPrevLogIndex() + request.getEntriesCount(), request.getCommittedIndex());
        broadcast(); // the index may have advanced since jraft built the request
    }

    /** Call whenever the commit index may have advanced. */
    public void broadcast() {
        if (followers.isEmpty()) {
            return;
        }
        long index = log.commitIndex();
        for (Follower follower : followers.values()) {
            long term = follower.claim(index) ? log.termAt(index) : 0;
            if (term != 0) {
                follower.connection.accept(follower.template.toBuilder()
                        .setPrevLogIndex(index)
                        .setPrevLogTerm(term)
                        .setCommittedIndex(index)
                        .build());
            }
        }
    }

    private static final class Follower {
        private final AppendEntriesRequest template;
        private final Consumer<AppendEntriesRequest> connection;
        private long sentIndex;
        private long notifiedIndex;

        Follower(AppendEntriesRequest template, Consumer<AppendEntriesRequest> connection) {
            this.template = template;
            this.connection = connection;
        }

        synchronized void sent(long lastIndex, long commitIndex) {
            sentIndex = lastIndex;
            notifiedIndex = Math.min(lastIndex, commitIndex);
        }

        /** A lagging follower needs no notice, because its next entries carry the index. */
        synchronized boolean claim(long commitIndex) {
            if (commitIndex <= notifiedIndex || commitIndex > sentIndex) {
                return false;
            }
            notifiedIndex = commitIndex;
            return true;
        }
    }
}
