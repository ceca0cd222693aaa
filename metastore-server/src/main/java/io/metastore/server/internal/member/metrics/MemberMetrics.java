package io.metastore.server.internal.member.metrics;

import io.metastore.api.EtcdError;
import io.metastore.api.rpc.AlarmMember;
import io.metastore.api.rpc.AlarmType;
import io.metastore.raft.Leadership;
import io.metastore.server.config.FeatureGates;
import io.metastore.server.config.Version;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.cluster.Membership;
import io.metastore.server.internal.replication.lease.LeaseKeeper;
import io.metastore.server.internal.services.http.Health;
import io.metastore.storage.cluster.AlarmStore;
import io.metastore.storage.watch.WatchHub;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Exports a member's state under etcd's metric names and types, so that etcd's dashboards and alerts work (etcd: the
 * metrics.go files, contrib/mixin). As in etcd, some names that end in {@code _total} are gauges.
 */
public final class MemberMetrics {
    private final Metrics metrics;
    private final Parts parts;
    private final Replica replica;

    /** The components that supply the values. */
    public record Parts(
            Replica replica,
            WatchHub hub,
            LeaseKeeper leases,
            Membership membership,
            Health health,
            List<FeatureGates.State> features) {}

    public MemberMetrics(Metrics metrics, Parts parts) {
        this.metrics = metrics;
        this.parts = parts;
        this.replica = parts.replica();
    }

    /** Register this listener before Raft starts: the first leader counts as a change, as does a returning one. */
    public static Consumer<Leadership> leaderChanges(Metrics metrics) {
        LongAdder changes = new LongAdder();
        AtomicLong last = new AtomicLong();
        metrics.counter("etcd_server_leader_changes_seen_total", "The number of leader changes seen.", changes::sum);
        return leadership -> {
            long leader = leadership.leaderMemberId();
            if (last.getAndSet(leader) != leader && leader != 0) {
                changes.increment();
            }
        };
    }

    public static void slowApplies(Metrics metrics, LongSupplier count) {
        metrics.counter(
                "etcd_server_slow_apply_total",
                "The total number of slow apply requests (likely overloaded from slow disk).",
                count::getAsLong);
    }

    public void bind() {
        RaftMetrics.bind(metrics, replica.raft());
        new StoreMetrics(metrics).bind(replica.state(), parts.hub());
        new PeerMetrics(metrics, replica.peers(), replica.memberId())
                .bind(replica.state().members());
        metrics.whenAsked(() -> new ProcessMetrics(metrics).bind());
        LevelMetrics.bind(metrics, replica.state());
        identity();
        proposals();
        leases();
        promotions();
        health(parts.health());
        alarms(replica.state().alarms());
    }

    private void identity() {
        metrics.gauge(
                "etcd_server_version",
                "Which version is running. 1 for 'server_version' label with current version.",
                () -> 1,
                "server_version",
                Version.ETCD);
        metrics.gauge(
                "etcd_server_id",
                "Server or member ID in hexadecimal format. 1 for 'server_id' label with current ID.",
                () -> 1,
                "server_id",
                Long.toHexString(replica.memberId()));
        metrics.gauges(
                "etcd_cluster_version",
                "Which version is running. 1 for 'cluster_version' label with current cluster version",
                () -> clusterVersion(replica.state().members().clusterVersion()));
        metrics.gauge(
                "etcd_server_is_learner",
                "Whether or not this member is a learner. 1 if is, 0 otherwise.",
                () -> replica.state().members().find(replica.memberId()).stream()
                                .anyMatch(member -> member.learner())
                        ? 1
                        : 0);
        metrics.gauge(
                "etcd_server_quota_backend_bytes",
                "Current backend storage quota size in bytes.",
                replica.quota()::reportedBytes);
        parts.features()
                .forEach(feature -> metrics.gauge(
                        "etcd_server_feature_enabled",
                        "Whether or not a feature is enabled. 1 is enabled, 0 is not.",
                        () -> feature.on() ? 1 : 0,
                        "name",
                        feature.name(),
                        "stage",
                        feature.stage()));
    }

    /** Exports major.minor, or no series until a cluster version is committed. */
    private static Map<Tags, Number> clusterVersion(String version) {
        int end = version.lastIndexOf('.');
        return end < 0 ? Map.of() : Map.of(Tags.of("cluster_version", version.substring(0, end)), 1);
    }

    private void proposals() {
        metrics.gauge(
                "metastore_apply_lag_seconds",
                "Time for which this member has known of a committed entry that it has not applied.",
                () -> replica.raft().applyLag().toNanos() / 1e9);
        metrics.counter(
                "metastore_write_pacing_seconds_total",
                "Time that connections with bulk writes waited for a lagging voter or a RocksDB write stall.",
                replica.pacer()::delaySeconds);
        metrics.gauge(
                "etcd_server_proposals_pending",
                "The current number of pending proposals to commit.",
                replica.proposer()::pendingCommands);
        metrics.counter(
                "etcd_server_proposals_failed_total",
                "The total number of failed proposals seen.",
                replica.proposer()::failedCommands);
        metrics.gauge(
                "etcd_server_snapshot_apply_in_progress_total",
                "1 if the server is applying the incoming snapshot. 0 if none.",
                () -> replica.applier().isLoading() ? 1 : 0);
    }

    private void leases() {
        metrics.counter(
                "etcd_debugging_lease_renewed_total",
                "The number of renewed leases seen by the leader.",
                parts.leases()::renewals);
        metrics.counter(
                "etcd_debugging_server_lease_expired_total",
                "The total number of expired leases.",
                parts.leases()::expirations);
    }

    private void promotions() {
        metrics.counter(
                "etcd_server_learner_promote_successes",
                "The total number of successful learner promotions while this member is leader.",
                parts.membership()::promotions);
        metrics.counters(
                "etcd_server_learner_promote_failures",
                "The total number of failed learner promotions (likely learner not ready) while this member is leader.",
                () -> {
                    Map<Tags, Number> reasons = new HashMap<>();
                    parts.membership()
                            .failedPromotions()
                            .forEach((error, count) -> reasons.put(Tags.of("Reason", reason(error)), count));
                    return reasons;
                });
    }

    /** Uses etcd's internal error text, not the one clients see (etcd: api/membership/errors.go). */
    private static String reason(EtcdError error) {
        return switch (error) {
            case MEMBER_NOT_FOUND -> "membership: ID not found";
            case MEMBER_NOT_LEARNER -> "membership: can only promote a learner member";
            default -> error.text();
        };
    }

    private void health(Health health) {
        metrics.counter("etcd_server_health_success", "The total number of successful health checks", health::passed);
        metrics.counter("etcd_server_health_failures", "The total number of failed health checks", health::failed);
        metrics.gauges("etcd_server_healthcheck", "The result of each kind of healthcheck.", health.checks()::results);
        metrics.counters(
                "etcd_server_healthchecks_total",
                "The total number of each kind of healthcheck.",
                health.checks()::totals);
    }

    /** A disarmed alarm is exported as 0 if an earlier scrape exported it as 1. */
    private void alarms(AlarmStore alarms) {
        Set<Tags> seen = ConcurrentHashMap.newKeySet();
        metrics.gauges(
                "etcd_debugging_server_alarms",
                "Alarms for every member in cluster. 1 for 'server_id' label with current ID. 2 for 'alarm_type' label with type of this alarm",
                () -> {
                    Map<Tags, Number> raised = new HashMap<>();
                    seen.forEach(labels -> raised.put(labels, 0));
                    for (AlarmMember alarm : alarms.active(AlarmType.NONE)) {
                        Tags labels = Tags.of(
                                "server_id",
                                Long.toHexString(alarm.getMemberID()),
                                "alarm_type",
                                alarm.getAlarm().name());
                        seen.add(labels);
                        raised.put(labels, 1);
                    }
                    return raised;
                });
    }
}
