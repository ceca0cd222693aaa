package io.metastore.raft;

import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.entity.PeerId;
import io.metastore.raft.internal.node.StartChecks;
import io.metastore.raft.internal.runtime.PeerIds;
import io.metastore.raft.internal.storage.Directories;
import io.metastore.raft.internal.storage.JraftLogStorage;
import io.metastore.raft.internal.storage.Vote;
import io.metastore.raft.log.LogOptions;
import io.metastore.raft.log.SegmentedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Makes a stopped member the only voter, after its peers are permanently lost (etcd: server/etcdserver/bootstrap.go,
 * ForceNewCluster). If a peer is still running, there can be two leaders.
 *
 * <p>The member's whole log becomes committed: the commit index is not persisted, and no committed entry may be lost.
 */
public final class SoleVoter {

    private SoleVoter() {}

    /**
     * Appends to the log, as one write, a configuration of this member alone and an entry after it. Both use a new
     * term, so that no other member has entries of the same term and index. Does nothing where the log is empty and the
     * group began with this member alone.
     *
     * @param machine only its applied index and term are read
     * @throws RaftStartException if the files are corrupt, inconsistent or missing; the log is then unchanged
     */
    public static void force(RaftConfig config, ReplicatedStateMachine machine, ByteBuffer entry)
            throws RaftStartException {
        try {
            Directories.create(config.dir());
            DirectoryLock lock = DirectoryLock.acquire(config.dir());
            try {
                append(config, StartChecks.read(config.dir(), machine), entry);
            } finally {
                lock.close();
            }
        } catch (IOException e) {
            throw new RaftStartException(String.valueOf(e.getMessage()), e);
        }
    }

    private static SegmentedLog openLog(RaftConfig config) throws IOException {
        LogOptions options =
                LogOptions.DEFAULT.withFsync(config.fsync()).withHighWaterMark(Directories.highWaterMark(config.dir()));
        return SegmentedLog.open(Directories.log(config.dir()), options, true);
    }

    private static void append(RaftConfig config, StartChecks checks, ByteBuffer data)
            throws IOException, RaftStartException {
        Vote vote = Vote.read(Directories.meta(config.dir()));
        if (vote == null) {
            throw emptyLogError(config);
        }
        try (SegmentedLog log = openLog(config)) {
            checks.runWithoutVote(log);
            // The vote is older than the log if the data volume was put back beside an intact log.
            long term = Math.max(vote.term(), checks.lastTerm(log)) + 1;
            if (checks.isOutdated(log)) {
                log.reset(checks.snapshotIndex()
                        // Reset the log now. Otherwise the next start would discard it with the entries appended below.
                        + 1);
            }
            long last = log.lastIndex();
            if (last == 0 && config.voters().equals(List.of(config.memberId()))) {
                // The member was killed between its first vote and its first entry. It starts as the sole voter anyway.
                return;
            }
            if (last == 0) {
                throw emptyLogError(config);
            }
            // Write the vote first: a vote older than the log is treated as corruption.
            new Vote(term, PeerId.emptyPeer().toString()).write(Directories.meta(config.dir()), config.fsync());
            LogEntry soleVoterEntry = new LogEntry(EntryType.ENTRY_TYPE_CONFIGURATION);
            soleVoterEntry.setId(new LogId(last + 1, term));
            soleVoterEntry.setPeers(List.of(PeerIds.of(config.memberId())));
            LogEntry dataEntry = new LogEntry(EntryType.ENTRY_TYPE_DATA);
            dataEntry.setId(new LogId(last + 2, term));
            dataEntry.setData(data);
            log.append(last + 1, List.of(JraftLogStorage.encode(soleVoterEntry), JraftLogStorage.encode(dataEntry)));
        }
    }

    private static RaftStartException emptyLogError(RaftConfig config) {
        return new RaftStartException("the raft log in %s has no data to recover from".formatted(config.dir()));
    }
}
