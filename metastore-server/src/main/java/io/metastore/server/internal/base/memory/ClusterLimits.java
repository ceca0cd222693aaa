package io.metastore.server.internal.base.memory;

import io.metastore.api.log.Capacity;
import io.metastore.storage.cluster.Levels;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.state.StateMachine;
import java.util.OptionalLong;

/**
 * The limits on proposals that follow from the members' replicated capacities. Thread-safe.
 *
 * <p>Every member keeps all leases on its heap, so the smallest voter limits their number.
 */
public final class ClusterLimits {
    /** A lease takes up to 400 bytes on the leader, and leases may fill an eighth of the heap. */
    static final int HEAP_BYTES_PER_LEASE = 8 * 400;

    /** Enough for etcd's default request size, filled with reads of one-byte keys. */
    private static final long MIN_OPERATION_BYTES = 40L << 20;

    private final StateMachine state;
    private final Capacity own;

    /** @param own this member's capacity, which counts even before it is published */
    public ClusterLimits(StateMachine state, Capacity own) {
        this.state = state;
        this.own = own;
    }

    public long maxLeases() {
        return smallestHeap() / HEAP_BYTES_PER_LEASE;
    }

    /** The heap that one transaction's operations may take as objects, which every member builds to apply it. */
    public long maxOperationBytes() {
        Levels levels = levels();
        long heap = own.getHeapBytes();
        for (Member member : levels.activeMembers()) { // learners too
            long published = levels.profile(member.id())
                    .map(profile -> profile.getCapacity().getHeapBytes())
                    .orElse(0L);
            heap = published > 0 ? Math.min(heap, published) : heap;
        }
        return Math.max(MIN_OPERATION_BYTES, heap / 8 * 5);
    }

    /** The heap for users and roles on the smallest voter. */
    public long maxAuthBytes() {
        return levels().capacity().getAuthBytes();
    }

    /** The capacity of the smallest in-memory engine; empty if no member has one. */
    public OptionalLong maxDataBytes() {
        long bytes = Math.min(
                levels().capacity().getDataBytes(), own.getDataBytes() > 0 ? own.getDataBytes() : Long.MAX_VALUE);
        return bytes == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(bytes);
    }

    private long smallestHeap() {
        return Math.min(own.getHeapBytes(), levels().capacity().getHeapBytes());
    }

    private Levels levels() {
        return state.members().levels();
    }
}
