package io.metastore.server.internal.member.metrics;

import io.metastore.api.log.MemberProfile;
import io.metastore.server.internal.base.metrics.Metrics;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.state.StateMachine;
import io.micrometer.core.instrument.Tags;
import java.util.HashMap;
import java.util.Map;
import java.util.function.ToLongFunction;

/** Exports the cluster's feature level, and the replicated profile of each member. */
final class LevelMetrics {
    private LevelMetrics() {}

    static void bind(Metrics metrics, StateMachine state) {
        MemberStore members = state.members();
        metrics.gauge(
                "metastore_cluster_feature_level",
                "The feature level that the cluster uses.",
                () -> state.members().levels().level());
        metrics.gauge(
                "metastore_cluster_feature_level_hold",
                "The level at which an operator holds the cluster for a rollback; 0 if none.",
                () -> members.levels().hold().getLevel());
        metrics.gauges(
                "metastore_member_feature_level",
                "The highest feature level that each member's binary supports.",
                () -> perMember(members, MemberProfile::getSupportedLevel));
        metrics.gauges(
                "metastore_member_heap_bytes",
                "Each member's heap for leases and requests. The smallest sets the cluster's limits.",
                () -> perMember(members, profile -> profile.getCapacity().getHeapBytes()));
    }

    private static Map<Tags, Number> perMember(MemberStore members, ToLongFunction<MemberProfile> value) {
        Map<Tags, Number> series = new HashMap<>();
        for (MemberProfile profile : members.levels().toRecord().getProfilesList()) {
            series.put(
                    Tags.of("server_id", Long.toHexString(profile.getMemberId()), "commit", profile.getCommit()),
                    value.applyAsLong(profile));
        }
        return series;
    }
}
