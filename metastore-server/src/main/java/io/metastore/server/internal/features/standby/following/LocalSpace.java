package io.metastore.server.internal.features.standby.following;

import io.metastore.api.rpc.AlarmType;
import io.metastore.api.rpc.MaintenanceGrpc;
import io.metastore.api.rpc.StatusRequest;
import io.metastore.server.internal.base.files.FileTrees;
import io.metastore.server.internal.base.memory.HeapSpaceGuard;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.features.standby.source.StandbyException;
import io.metastore.storage.backup.EtcdSnapshotReader;
import io.metastore.storage.bolt.BoltFile;
import io.metastore.storage.cluster.AlarmStore;
import io.metastore.storage.internal.OwnerOnly;
import io.metastore.storage.lease.Lessor;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongSupplier;

/** Keeps the source's data from filling this member's disk or heap, and holds its downloads. Thread-safe. */
public final class LocalSpace {
    /** A record is stored in history, as its key's newest version, and in the Raft log. */
    private static final int COPIES = 3;

    /** The event buffer has no fixed limit: it must hold all writes during a seed, which grows with the store. */
    private static final int BUFFER_DISK_SHARE = 8;

    private static final int RESPONSE_HEAP_SHARE = 16;

    /** Above etcd's default request limit. */
    private static final long MIN_RESPONSE_BYTES = 2 << 20;

    private static final long MAX_RESPONSE_BYTES = 64 << 20;

    private final StateMachine state;
    private final AlarmStore alarms;
    private final Lessor leases;
    private final LongSupplier maxLeases;
    private final Path dataDir;
    private final Path downloads;
    private final HeapSpaceGuard heap;
    private final long heapBytes;

    interface SnapshotTask {
        void run(EtcdSnapshotReader snapshot) throws IOException;
    }

    public LocalSpace(StateMachine state, Path dataDir, HeapSpaceGuard heap, long heapBytes, LongSupplier maxLeases) {
        this.state = state;
        this.alarms = state.alarms();
        this.leases = state.leases();
        this.maxLeases = maxLeases;
        this.dataDir = dataDir;
        this.downloads = dataDir.resolve("member").resolve("standby");
        this.heap = heap;
        this.heapBytes = heapBytes;
    }

    public void deleteLeftovers() throws IOException {
        FileTrees.delete(downloads);
    }

    /** Returns why records of this size do not fit, if so. The quota does not apply, because the source has accepted them. */
    Optional<String> shortage(long bytes) {
        if (alarms.anyActive() && !alarms.active(AlarmType.NOSPACE).isEmpty()) {
            return Optional.of("the standby has a NOSPACE alarm: free space, then run etcdctl alarm disarm");
        }
        if (state.dbSizeInUse() + COPIES * bytes
                        >= state.members().levels().capacity().getDataBytes()
                || heap.level(COPIES * bytes) >= 1) {
            return Optional.of("the source's data does not fit the in-memory engine: raise --memory-budget");
        }
        return excessLeases().or(() -> bytes > StepLog.STEP_BYTES ? diskShortage(COPIES * bytes) : Optional.empty());
    }

    /**
     * Allows twice the limit: revoked leases stay until their keys are deleted, so old and new leases coexist while the
     * standby copies the source again.
     */
    Optional<String> excessLeases() {
        return leaseShortage(leases.size() / 2);
    }

    /** Throws unless every member's heap has space for this many leases. */
    void requireLeases(long count) {
        leaseShortage(count).ifPresent(reason -> {
            throw new StandbyException(reason);
        });
    }

    private Optional<String> leaseShortage(long count) {
        long max = maxLeases.getAsLong();
        return count > max
                ? Optional.of("the smallest member has memory for " + max
                        + " leases, and the source has more: raise --memory-budget")
                : Optional.empty();
    }

    /** Downloads a snapshot, and deletes it after the task. */
    void withSnapshot(Source source, SnapshotTask task) {
        long bytes = source.call(MaintenanceGrpc.getStatusMethod(), StatusRequest.getDefaultInstance())
                .getDbSize();
        requireDisk(2 * bytes);
        Path file = downloads.resolve(UUID.randomUUID() + ".db");
        try {
            Files.createDirectories(downloads, OwnerOnly.directory(downloads));
            try {
                source.saveSnapshot(file);
                try (BoltFile database = BoltFile.open(file)) {
                    task.run(new EtcdSnapshotReader(database));
                }
            } finally {
                Files.deleteIfExists(file);
            }
        } catch (IOException failure) {
            throw StandbyException.of(failure);
        }
    }

    /** The size of the largest watch response that the heap can take. */
    int maxResponseBytes() {
        return (int) Math.clamp(heapBytes / RESPONSE_HEAP_SHARE, MIN_RESPONSE_BYTES, MAX_RESPONSE_BYTES);
    }

    EventBuffer newEventBuffer() throws IOException {
        Files.createDirectories(downloads, OwnerOnly.directory(downloads));
        return new EventBuffer(
                downloads.resolve(UUID.randomUUID() + ".events"),
                dataDir.toFile().getUsableSpace() / BUFFER_DISK_SHARE);
    }

    void requireDisk(long bytes) {
        diskShortage(bytes).ifPresent(reason -> {
            throw new StandbyException(reason);
        });
    }

    private Optional<String> diskShortage(long bytes) {
        return dataDir.toFile().getUsableSpace() < bytes
                ? Optional.of("copying the source needs " + bytes + " free bytes in " + dataDir)
                : Optional.empty();
    }
}
