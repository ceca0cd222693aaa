package io.metastore.server.internal.features.standby;

import io.metastore.api.standby.PreviousState;
import io.metastore.api.standby.StandbyStatusResponse;
import io.metastore.api.standby.StandbyStatusResponse.State;
import io.metastore.server.internal.base.metrics.Metrics;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Exports a member's view of the standby status. */
public final class StandbyMetrics {
    private StandbyMetrics() {}

    public static void bind(
            Metrics metrics,
            Supplier<StandbyStatusResponse> status,
            Supplier<List<PreviousState>> previous,
            BooleanSupplier leads) {
        metrics.gauge(
                "metastore_standby_active",
                "1 while the cluster is a read-only standby.",
                () -> Set.of(State.NONE, State.PROMOTED).contains(status.get().getState()) ? 0 : 1);
        metrics.gauge(
                "metastore_standby_connected",
                "1 on the leader while it follows the source without errors.",
                () -> isConnected(status.get()) ? 1 : 0);
        metrics.gauge(
                "metastore_standby_lag_revisions",
                "Known revisions of the source that the leader lacks; 0 on followers.",
                () -> leads.getAsBoolean() ? lagRevisions(status.get()) : 0);
        metrics.gauge(
                "metastore_standby_lag_seconds",
                "Time since the leader was last known to have all of the source's revisions; 0 on followers.",
                () -> leads.getAsBoolean() ? status.get().getLagMillis() / 1e3 : 0);
        metrics.gauge(
                "metastore_standby_verified_revision",
                "The latest revision at which all keys matched the source's.",
                () -> status.get().getVerifiedRevision());
        metrics.gauge(
                "metastore_standby_verified_timestamp_seconds",
                "Unix time of the latest comparison that matched the source.",
                () -> status.get().getVerifiedMillis() / 1e3);
        metrics.gauge(
                "metastore_standby_mismatch",
                "1 if the standby's data differs from the source's.",
                () -> status.get().getMismatchRevision() == 0 ? 0 : 1);
        metrics.gauge(
                "metastore_standby_previous_state_timestamp_seconds",
                "Unix time of the newest state that this member saved before a seed; 0 if it has none.",
                () -> previous.get().stream()
                                .mapToLong(PreviousState::getSavedMillis)
                                .max()
                                .orElse(0)
                        / 1e3);
        metrics.gauge(
                "metastore_standby_split_brain",
                "1 if the source responds to this member after a forced promotion.",
                () -> isSplitBrain(status.get()) ? 1 : 0);
        metrics.counter(
                "metastore_standby_seeds_total",
                "Times that the cluster was seeded from a snapshot of the source.",
                () -> status.get().getSeeds());
    }

    private static boolean isConnected(StandbyStatusResponse status) {
        return status.getState() == State.FOLLOWING && status.getError().isEmpty();
    }

    private static boolean isSplitBrain(StandbyStatusResponse status) {
        return status.getState() == State.PROMOTED && !status.getError().isEmpty();
    }

    public static long lagRevisions(StandbyStatusResponse status) {
        return Math.max(0, status.getSourceRevision() - status.getRevision());
    }
}
