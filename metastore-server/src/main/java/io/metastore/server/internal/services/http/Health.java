package io.metastore.server.internal.services.http;

import io.metastore.api.EtcdError;
import io.metastore.api.EtcdException;
import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmType;
import io.metastore.server.config.Version;
import io.metastore.server.internal.replication.FenceStatus;
import io.metastore.server.internal.replication.ReadGate;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.mvcc.RangeQuery;
import io.metastore.storage.state.StateMachine;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Health checks of this member, which need no authentication (etcd:
 * server/etcdserver/api/etcdhttp/health.go).
 */
public final class Health {
    /** The checks that a client can request individually, in response order. */
    enum Check {
        DATA_CORRUPTION("data_corruption"),
        SERIALIZABLE_READ("serializable_read"),
        LINEARIZABLE_READ("linearizable_read"),
        NON_LEARNER("non_learner");

        private final String checkName;

        Check(String checkName) {
            this.checkName = checkName;
        }

        String checkName() {
            return checkName;
        }
    }

    private static final RangeQuery NOTHING =
            RangeQuery.of(new KeyRange(KeyRange.ALL.start(), KeyRange.ALL.start()), 0);

    final LongAdder passed = new LongAdder();
    final LongAdder failed = new LongAdder();

    private final CheckCounts checks = new CheckCounts();
    private final StateMachine state;
    private final BooleanSupplier hasLeader;
    private final ReadGate gate;
    private final BooleanSupplier votes;
    private final Executor readers;
    private final Supplier<Optional<EtcdError>> refusal;

    /**
     * Creates the health checks.
     * @param readers runs reads that must not queue behind large ones
     * @param hasLeader also true during an election, for which a check waits
     * @param votes whether this member is a voter in the committed Raft configuration; must not block
     * @param refusal the error with which an optional feature currently rejects reads, if any
     */
    public Health(
            StateMachine state,
            BooleanSupplier hasLeader,
            ReadGate gate,
            BooleanSupplier votes,
            Executor readers,
            Supplier<Optional<EtcdError>> refusal) {
        this.state = state;
        this.hasLeader = hasLeader;
        this.gate = gate;
        this.votes = votes;
        this.readers = readers;
        this.refusal = refusal;
    }

    /**
     * The number of successful {@code /health} checks.
     */
    public long passed() {
        return passed.sum();
    }

    /**
     * The number of failed {@code /health} checks.
     */
    public long failed() {
        return failed.sum();
    }

    /**
     * The results of individual checks.
     */
    public CheckCounts checks() {
        return checks;
    }

    /** Checks alarms, the leader and then a read. Completes with the failure reason, or an empty string if healthy. */
    CompletableFuture<String> check(Set<String> excludedAlarms, boolean serializable) {
        for (AlarmMember alarm : state.alarms().active(AlarmType.NONE)) {
            if (!excludedAlarms.contains(alarm.getAlarm().name())) {
                boolean known = alarm.getAlarm() == AlarmType.NOSPACE || alarm.getAlarm() == AlarmType.CORRUPT;
                return CompletableFuture.completedFuture("ALARM " + (known ? alarm.getAlarm() : "UNKNOWN"));
            }
        }
        if (!serializable && !hasLeader.getAsBoolean()) {
            return CompletableFuture.completedFuture("RAFT NO LEADER");
        }
        return check(serializable ? Check.SERIALIZABLE_READ : Check.LINEARIZABLE_READ)
                .thenApply(failure -> failure.isEmpty() ? "" : "RANGE ERROR:" + failure);
    }

    /** Completes with the failure reason, or an empty string if the check passes. */
    CompletableFuture<String> check(Check check) {
        CompletableFuture<String> result = new CompletableFuture<>();
        switch (check) {
            case DATA_CORRUPTION -> result.complete(corruption());
            case SERIALIZABLE_READ -> read(result);
            case LINEARIZABLE_READ -> {
                Consumer<Throwable> failed = failure -> result.complete(textOf(failure));
                refusal.get()
                        .ifPresentOrElse(
                                error -> result.complete(error.text()),
                                () -> gate.linearizable(() -> read(result), failed));
            }
            case NON_LEARNER -> result.complete(votes.getAsBoolean() ? "" : "not supported for learner");
        }
        return result;
    }

    private String corruption() {
        if (state.alarms().active(AlarmType.CORRUPT).isEmpty()) {
            return "";
        }
        String fence = fence();
        return "alarm activated: CORRUPT" + (fence.isEmpty() ? "" : " (" + fence + ")");
    }

    /** Explains a standby's fence, which etcd's responses do not tell from corruption. Empty without one. */
    String fence() {
        return FenceStatus.of(state).advice();
    }

    /** Leaves the event loop only if the read would block, as it does while this member installs the leader's snapshot. */
    private void read(CompletableFuture<String> result) {
        try {
            if (state.store().rangeIfHot(NOTHING) != null) {
                result.complete("");
            } else {
                readers.execute(() -> readNothing(result));
            }
        } catch (RuntimeException failure) {
            result.complete(textOf(failure));
        }
    }

    private void readNothing(CompletableFuture<String> result) {
        try {
            state.store().range(NOTHING);
            result.complete("");
        } catch (RuntimeException failure) {
            result.complete(textOf(failure));
        }
    }

    private static String textOf(Throwable failure) {
        return failure instanceof EtcdException known ? known.error().text() : EtcdError.TIMEOUT.text();
    }

    String versionJson() {
        String committed = state.members().clusterVersion();
        return "{\"etcdserver\":\"%s\",\"etcdcluster\":\"%s\",\"storage\":\"%s\"}"
                .formatted(Version.ETCD, committed.isEmpty() ? "not_decided" : committed, Version.storage(committed));
    }
}
