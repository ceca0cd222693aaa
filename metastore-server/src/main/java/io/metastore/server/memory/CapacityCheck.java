package io.metastore.server.memory;

import io.metastore.api.log.Capacity;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.Levels;
import io.metastore.storage.state.StateMachine;
import java.util.Locale;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Finds out whether a member is too small for the replicated state. That applies only to a member that is smaller than
 * the cluster's limits, so a voter can always restart with the memory that it had. Thread-safe.
 */
public final class CapacityCheck {
    /** Equal budgets give slightly different heaps on different JVMs. */
    private static final double MARGIN = 1.125;

    private static final long MIB = 1 << 20;

    private final StateMachine state;
    private final long memberId;
    private final Capacity own;
    private final long budgetBytes;
    private final LongSupplier authBytes;
    private final LongSupplier dataBytes;

    /**
     * Creates the check of one member.
     *
     * @param budgetBytes its {@code --memory-budget}; 0 if that is not set
     * @param authBytes the heap that users and roles take
     * @param dataBytes the heap that the in-memory engine takes
     */
    public CapacityCheck(
            StateMachine state,
            long memberId,
            Capacity own,
            long budgetBytes,
            LongSupplier authBytes,
            LongSupplier dataBytes) {
        this.state = state;
        this.memberId = memberId;
        this.own = own;
        this.budgetBytes = budgetBytes;
        this.authBytes = authBytes;
        this.dataBytes = dataBytes;
    }

    /** Whether this member has clearly less heap than all voters have published. */
    public boolean lowersLimits() {
        long smallest = state.members().levels().capacity().getHeapBytes();
        return smallest != Long.MAX_VALUE && own.getHeapBytes() * MARGIN < smallest;
    }

    /** Describes the shortage and the memory that this member needs; empty if the state fits. */
    public Optional<String> shortage() {
        Levels levels = state.members().levels();
        boolean published = levels.profile(memberId)
                .filter(profile -> profile.getSupportedLevel() >= FeatureLevel.PROFILES && profile.hasCapacity())
                .isPresent();
        if (!published && !state.members().isJoining(memberId)) {
            return Optional.empty(); // upgraded, restored or imported, so the quorum may depend on this member
        }
        Capacity limits = levels.capacity();
        long leases = state.leases().size();
        double forLeases =
                load(() -> leases * ClusterLimits.HEAP_BYTES_PER_LEASE, own.getHeapBytes(), limits.getHeapBytes());
        double forAuth = load(authBytes, own.getAuthBytes(), limits.getAuthBytes());
        double forData = load(dataBytes, own.getDataBytes(), limits.getDataBytes());
        double worst = Math.max(forLeases, Math.max(forAuth, forData));
        if (worst < 1) {
            return Optional.empty();
        }
        String cause = forLeases >= 1 ? leases + " leases" : forAuth >= 1 ? "users and roles" : "data";
        long heap = own.getHeapBytes() + own.getDataBytes();
        return Optional.of(String.format(
                Locale.ROOT,
                "this member is too small for the cluster's %s: it has %d MiB of heap and needs %d MiB; raise --memory-budget%s",
                cause,
                heap / MIB,
                mebibytes(heap * worst * MARGIN),
                budgetBytes > 0 ? " to " + mebibytes(budgetBytes * worst * MARGIN) * MIB : ""));
    }

    /** The used fraction of a capacity; 0 if the cluster's limit already protects it. */
    private static double load(LongSupplier used, long capacity, long limit) {
        return capacity > 0 && capacity * MARGIN < limit ? (double) used.getAsLong() / capacity : 0;
    }

    private static long mebibytes(double bytes) {
        return (long) Math.ceil(bytes / MIB);
    }
}
