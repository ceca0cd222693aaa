package io.metastore.server.internal.replication.lease;

import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandCodec;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;

/** Finds the leases that committed but unapplied entries revoke or checkpoint. Reads each entry once. Thread-safe. */
final class LeaseBacklog {
    /** See {@link io.metastore.raft.RaftNode#readCommitted}. */
    interface Log {
        OptionalLong readCommitted(long afterIndex, ObjLongConsumer<ByteBuffer> visitor);
    }

    private final Log log;
    private final LongSupplier appliedIndex;
    private final Map<Long, Long> lastChangeIndex = new HashMap<>();
    private long scannedIndex;

    LeaseBacklog(Log log, LongSupplier appliedIndex) {
        this.log = log;
        this.appliedIndex = appliedIndex;
    }

    /** Whether an unapplied entry changes the lease, or the commit index is unknown. May read the disk. */
    synchronized boolean mayChange(long lease) {
        long applied = appliedIndex.getAsLong();
        if (applied >= scannedIndex) {
            lastChangeIndex.clear();
            scannedIndex = applied;
        }
        OptionalLong committed = log.readCommitted(
                scannedIndex,
                (data, index) -> CommandCodec.decode(data).commands().forEach(command -> add(command, index)));
        scannedIndex = committed.orElse(scannedIndex);
        return committed.isEmpty() || lastChangeIndex.getOrDefault(lease, 0L) > applied;
    }

    private void add(Command command, long index) {
        switch (command) {
            case Command.Asked asked -> add(asked.command(), index);
            case Command.LeaseRevoke(var request) -> lastChangeIndex.put(request.getID(), index);
            case Command.RevokeExpired expired -> expired.ids().forEach(id -> lastChangeIndex.put(id, index));
            case Command.LeaseCheckpoint(var request) ->
                request.getCheckpointsList().forEach(lease -> lastChangeIndex.put(lease.getID(), index));
            default -> {}
        }
    }
}
