package io.metastore.server.internal.features.console;

import io.metastore.api.log.MemberProfile;
import io.metastore.api.rpc.AlarmType;
import io.metastore.internal.concurrent.Completions;
import io.metastore.server.internal.base.metrics.Scrapes;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.cluster.PeerStatus;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.state.StateMachine;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Summarizes the cluster as this member sees it. Needs no leader. */
final class OverviewQuery {
    /** Only the root role gets {@code storage}, because it covers all keys. */
    record Overview(
            long self,
            long leader,
            long term,
            long revision,
            long keys,
            int featureLevel,
            @Nullable Storage storage,
            List<MemberRow> members,
            List<Alarm> alarms,
            RequestTotals requests) {}

    record Storage(long bytes, long bytesInUse, long quota) {}

    record Alarm(long member, String type) {}

    /** The {@code lag} counts committed entries that the member has not applied. It and the priority are null if it did not respond. */
    record MemberRow(
            long id,
            String name,
            List<String> clientUrls,
            boolean learner,
            @Nullable Integer leaderPriority,
            @Nullable Long lag,
            @Nullable Double backupAgeSeconds,
            @Nullable Integer featureLevel,
            @Nullable String commit) {}

    private final Replica replica;
    private final PeerStatus peers;
    private final Scrapes scrapes;
    private final Executor executor;

    OverviewQuery(Replica replica, PeerStatus peers, Scrapes scrapes, Executor executor) {
        this.replica = replica;
        this.peers = peers;
        this.scrapes = scrapes;
        this.executor = executor;
    }

    CompletableFuture<Overview> read(Viewer viewer) {
        long committed = replica.raft().committedIndex();
        return Completions.callAll(replica.state().members().members(), member -> peers.of(member.id()))
                .thenCompose(reports -> scrapes.text()
                        .thenApplyAsync(
                                scrape -> overview(viewer, rows(reports, committed), RequestTotals.of(scrape)),
                                executor));
    }

    private List<MemberRow> rows(Map<Member, Optional<PeerStatus.Report>> reports, long committed) {
        // If this member lags, its own commit index is stale.
        long newest = reports.values().stream()
                .flatMap(Optional::stream)
                .mapToLong(PeerStatus.Report::appliedIndex)
                .reduce(committed, Math::max);
        return reports.entrySet().stream()
                .map(entry -> row(entry.getKey(), entry.getValue(), newest))
                .sorted(Comparator.comparing(MemberRow::name))
                .toList();
    }

    private MemberRow row(Member member, Optional<PeerStatus.Report> report, long committed) {
        Optional<MemberProfile> profile = replica.state().members().levels().profile(member.id());
        return new MemberRow(
                member.id(),
                member.name(),
                member.clientUrls(),
                member.learner(),
                report.map(PeerStatus.Report::priority).orElse(null),
                report.map(status -> committed - status.appliedIndex()).orElse(null),
                report.map(PeerStatus.Report::backupAgeSeconds)
                        .filter(Double::isFinite)
                        .orElse(null),
                profile.map(MemberProfile::getSupportedLevel).orElse(null),
                profile.map(MemberProfile::getCommit).orElse(null));
    }

    private Overview overview(Viewer viewer, List<MemberRow> members, RequestTotals requests) {
        StateMachine state = replica.state();
        var leadership = replica.raft().leadership();
        return new Overview(
                replica.memberId(),
                leadership.leaderMemberId(),
                leadership.term(),
                state.store().currentRevision(),
                viewer.readableKeyCount(state.store()),
                state.members().levels().level(),
                viewer.isAdmin()
                        ? new Storage(
                                state.dbSize(),
                                state.dbSizeInUse(),
                                replica.quota().reportedBytes())
                        : null,
                members,
                state.alarms().active(AlarmType.NONE).stream()
                        .map(alarm ->
                                new Alarm(alarm.getMemberID(), alarm.getAlarm().name()))
                        .toList(),
                requests);
    }
}
