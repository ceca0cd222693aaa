package io.metastore.server.internal.replication.compaction;

import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.CompactionRequest;
import io.metastore.server.internal.base.data.SpaceGuard;
import io.metastore.server.internal.base.memory.HeapSpaceGuard;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.mvcc.RevisionGaps;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutionException;

/** A member's space as {@link QuotaCompactor} sees it. The capacity is the quota or the engine's heap, whichever is fuller. */
public final class ReplicaSpace implements QuotaCompactor.Store {
    private final Replica replica;
    private final StateMachine state;
    private final SpaceGuard disk;
    private final HeapSpaceGuard heap;
    private final Defragmenter defragmenter;
    private final PeerRetention retention;

    public ReplicaSpace(Replica replica, SpaceGuard disk, HeapSpaceGuard heap, PeerRetention retention) {
        this.retention = retention;
        this.replica = replica;
        this.state = replica.state();
        this.disk = disk;
        this.heap = heap;
        this.defragmenter = new Defragmenter(state, replica.raft(), replica.proposer()::submitNothing);
    }

    @Override
    public double level(long writeBytes) {
        long quota = replica.quota().bytes();
        return Math.max(heap.level(writeBytes), quota < 0 ? 0 : (double) (state.dbSize() + writeBytes) / quota);
    }

    @Override
    public boolean isDiskFull() {
        return disk.isFull();
    }

    @Override
    public boolean hasAlarm() {
        return state.alarms().anyActive() && !alarmedMembers().isEmpty();
    }

    /** Includes removed members, which cannot disarm their own alarms. */
    private List<Long> alarmedMembers() {
        return state.alarms().active(AlarmType.NOSPACE).stream()
                .map(AlarmMember::getMemberID)
                .filter(id -> id == replica.memberId() || state.members().wasRemoved(id))
                .toList();
    }

    @Override
    public boolean isFragmented() {
        return state.dbSize() > state.dbSizeInUse();
    }

    @Override
    public long compactableRevision() {
        // A standby compacts only when its source cluster does.
        return state.standby().getActive() ? 0 : Math.min(state.store().currentRevision(), retention.limit());
    }

    @Override
    public void refreshRetention() throws IOException, InterruptedException {
        try {
            retention.refresh().get();
        } catch (ExecutionException failed) {
            throw new IOException(failed.getCause());
        }
    }

    @Override
    public List<String> retainingMembers() {
        return retention.retaining();
    }

    @Override
    public long compactedRevision() {
        return Math.max(0, state.store().compactedRevision());
    }

    @Override
    public RevisionGaps gaps() {
        return state.store().gaps();
    }

    @Override
    public void compact(long revision) throws IOException, InterruptedException {
        commit(new Command.Compact(
                CompactionRequest.newBuilder().setRevision(revision).build()));
    }

    /** Frees the quota without rewriting files. {@link SpaceReclaimer} rewrites them once they hold enough garbage. */
    @Override
    public void freeQuota() throws IOException, InterruptedException {
        defragmenter.awaitCompaction();
        state.store().defragment();
    }

    @Override
    public void freeDisk() throws IOException, InterruptedException {
        defragmenter.defragment();
    }

    @Override
    public void disarm() throws IOException, InterruptedException {
        for (long member : alarmedMembers()) {
            commit(new Command.Alarm(AlarmRequest.newBuilder()
                    .setAction(AlarmRequest.AlarmAction.DEACTIVATE)
                    .setMemberID(member)
                    .setAlarm(AlarmType.NOSPACE)
                    .build()));
        }
    }

    private void commit(Command command) throws IOException, InterruptedException {
        try {
            // COMPACTED means that another member was faster.
            if (replica.proposer().submit(command).get() instanceof Outcome.Rejected rejected
                    && rejected.error() != EtcdError.COMPACTED) {
                throw new IOException(rejected.error().text());
            }
        } catch (ExecutionException failed) {
            throw new IOException(failed.getCause());
        }
    }
}
