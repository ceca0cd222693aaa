package io.metastore.server.internal.base.data;

import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmType;
import io.metastore.server.internal.base.memory.HeapSpaceGuard;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.Quota;
import io.metastore.storage.state.Reserve;
import io.metastore.storage.state.StateMachine;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rejects requests that would grow the store past its quota or its disk, and raises the replicated
 * NOSPACE alarm when it does (etcd: server/etcdserver/api/v3rpc/quota.go).
 */
public final class SpaceAlarm {
    private static final Logger LOG = LoggerFactory.getLogger(SpaceAlarm.class);

    /** Draining a queue of small jobs writes about twice the history that filling it did, and by default nothing compacts that. */
    private static final int RESERVE_QUOTAS = 4;

    /** Unlike a quota, the heap cannot be exceeded by much. */
    private static final double RESERVE_HEAP_LEVEL = 1.1;

    /** A queue's producers leave a tenth of the capacity for the writes of its consumers. */
    private static final int CONSUMER_SHARES = 10;

    private static final String ADVICE = "delete keys, compact and defragment, or set --auto-compaction-mode=quota";

    private final StateMachine state;
    private final Quota quota;
    private final Function<Command, CompletableFuture<Outcome>> submit;
    private final BooleanSupplier diskFull;
    private final HeapSpaceGuard heap;
    private final long memberId;
    private final AtomicReference<@Nullable CompletableFuture<?>> raising = new AtomicReference<>();
    /**
     * Suppresses further warnings until the alarm is committed. Without a leader, every rejected request proposes the
     * alarm again.
     */
    private final AtomicBoolean logged = new AtomicBoolean();

    private final AtomicBoolean refusesJobs = new AtomicBoolean();
    private volatile @Nullable Throttle throttle;

    /** Delays writes while space is being freed. */
    public interface Throttle {
        /** Returns a future that a write of this size must wait for, or null. The future never fails. */
        @Nullable
        CompletableFuture<Void> delay(long writeBytes);
    }

    /** @param diskFull whether a disk has too little space for writes that grow the data */
    public SpaceAlarm(
            StateMachine state,
            Quota quota,
            Function<Command, CompletableFuture<Outcome>> submit,
            BooleanSupplier diskFull,
            HeapSpaceGuard heap,
            long memberId) {
        this.state = state;
        this.submit = submit;
        this.diskFull = diskFull;
        this.heap = heap;
        this.memberId = memberId;
        this.quota = quota;
    }

    public void throttleWith(Throttle throttle) {
        this.throttle = throttle;
    }

    /** Returns a future to wait for before {@link #fits}, or null if no space is being freed for this command. */
    public @Nullable CompletableFuture<Void> delay(Command command) {
        Throttle active = throttle;
        if (active == null) {
            return null;
        }
        long cost = command.spaceCost();
        return cost == 0 ? null : active.delay(crowdsOutConsumers(command) ? cost + consumerBytes() : cost);
    }

    /**
     * Whether the command fits within the quota, by etcd's cost estimate.
     */
    public boolean fits(Command command) {
        return (quota.hasSpaceFor(command) && (!isStorageFull() || command.spaceCost() == 0)) || fitsReserve(command);
    }

    private boolean isStorageFull() {
        return diskFull.getAsBoolean() || heap.isFull();
    }

    private boolean fitsReserve(Command command) {
        return Reserve.covers(command)
                && state.members().levels().level() >= FeatureLevel.RESERVED_KEYS
                && !diskFull.getAsBoolean()
                && heap.level(0) < RESERVE_HEAP_LEVEL
                && (quota.bytes() < 0 || state.dbSize() / RESERVE_QUOTAS < quota.bytes());
    }

    /** Whether the command adds a job that would take the space of the consumers. It must then fail without raising the alarm. */
    public boolean refusesJob(Command command) {
        if (!Reserve.addsJob(command)) {
            return false;
        }
        boolean refused = crowdsOutConsumers(command);
        if (refusesJobs.compareAndSet(!refused, refused) && refused) {
            LOG.warn(
                    "refusing new jobs of work queues to avoid NOSPACE: {} dbSizeInUse={} quota={}",
                    ADVICE,
                    state.dbSizeInUse(),
                    quota.reportedBytes());
        }
        return refused;
    }

    private boolean crowdsOutConsumers(Command command) {
        if (!Reserve.addsJob(command)) {
            return false;
        }
        long bytes = command.spaceCost() + consumerBytes();
        return heap.level(bytes) >= 1 || (quota.bytes() >= 0 && state.dbSizeInUse() + bytes >= quota.bytes());
    }

    private long consumerBytes() {
        return Math.min(heap.capacity(), quota.bytes() < 0 ? Long.MAX_VALUE : quota.bytes()) / CONSUMER_SHARES;
    }

    /**
     * Rejects a command that does not fit.
     * @throws io.metastore.api.EtcdException NO_SPACE, after proposing the alarm
     */
    public void check(Command command) {
        if (!fits(command)) {
            raise();
            throw EtcdError.NO_SPACE.exception();
        }
    }

    /**
     * Raises the alarm while the disk is nearly full, even without local client writes, because
     * replicated writes fill it too. Call it periodically: there may be no leader now, or the alarm
     * may be disarmed too early.
     */
    public void follow() {
        if (isStorageFull()) {
            raise();
        }
    }

    /**
     * Proposes this member's alarm unless it is active. Completes when the alarm is committed or
     * the proposal fails.
     */
    public CompletableFuture<?> raise() {
        if (isRaised()) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> committed = new CompletableFuture<>();
        CompletableFuture<?> inFlight = raising.compareAndExchange(null, committed);
        if (inFlight != null) {
            return inFlight;
        }
        if (isRaised()) {
            // An in-flight alarm was applied after the first check.
            raising.set(null);
            committed.complete(null);
            return committed;
        }
        if (!logged.getAndSet(true)) {
            LOG.warn(
                    "raising alarm NOSPACE: {} dbSize={} quota={} storageFull={}",
                    ADVICE,
                    state.dbSize(),
                    quota.bytes(),
                    isStorageFull());
        }
        AlarmRequest alarm = AlarmRequest.newBuilder()
                .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                .setMemberID(memberId)
                .setAlarm(AlarmType.NOSPACE)
                .build();
        var _ = submit.apply(new Command.Alarm(alarm)).whenComplete((outcome, failure) -> {
            raising.set(null);
            if (failure == null) {
                logged.set(false); // log the next alarm again
                committed.complete(null);
            } else {
                committed.completeExceptionally(failure);
            }
        });
        return committed;
    }

    private boolean isRaised() {
        return state.alarms().active(AlarmType.NOSPACE).stream().anyMatch(alarm -> alarm.getMemberID() == memberId);
    }
}
