package io.metastore.server.internal.member;

import io.metastore.api.peer.MembersResponse;
import io.metastore.server.internal.member.MemberReport.Join;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Converts between a poll's response and a {@link MemberReport}. */
final class PeerResponses {
    private PeerResponses() {}

    static MemberReport read(MembersResponse response) {
        boolean leads = response.getLeader() && response.getMembersCount() > 0;
        return MemberReport.builder()
                .cluster(response.getClusterId())
                .responder(Member.fromProto(response.getResponder()))
                .members(members(response.getMembersList()))
                .initial(members(response.getInitialMembersList()))
                .former(members(response.getFormerMembersList()))
                .founder(members(response.getSoleFounderList()))
                .history(historyOf(response))
                .appliedIndex(response.getAppliedIndex())
                .automatic(response.getAutomatic())
                .noData(response.getNoData())
                .restores(response.getRestores())
                .serving(response.getServingMillis() > 0)
                .provisional(response.getProvisional())
                .waitingProcess(response.getStartingProcess())
                .join(new Join(leads, response.getJoinedId(), response.getJoinRefusal()))
                .build();
    }

    static Map<URI, MemberReport> read(Map<URI, MembersResponse> responses) {
        Map<URI, MemberReport> reports = new LinkedHashMap<>();
        responses.forEach((url, response) -> reports.put(url, read(response)));
        return reports;
    }

    static MembersResponse write(MemberReport report) {
        MembersResponse.Builder response = MembersResponse.newBuilder()
                .setClusterId(report.clusterId())
                .setResponder(report.responder().toProto())
                .setHistory(report.history() == null ? "" : report.history().encode())
                .setAutomatic(report.automatic())
                .setNoData(report.noData())
                .setRestores(report.restores())
                .setServingMillis(report.serving() ? 1 : 0)
                .setProvisional(report.provisional())
                .setStartingProcess(report.waitingProcess());
        report.members().forEach(member -> response.addMembers(member.toProto()));
        report.initial().forEach(member -> response.addInitialMembers(member.toProto()));
        report.former().forEach(member -> response.addFormerMembers(member.toProto()));
        report.founder().forEach(member -> response.addSoleFounder(member.toProto()));
        return response.setAppliedIndex(report.appliedIndex()).build();
    }

    private static List<Member> members(List<io.metastore.api.rpc.Member> members) {
        return members.stream().map(Member::fromProto).toList();
    }

    private static @Nullable TimelineClaim historyOf(MembersResponse response) {
        try {
            return response.getHistory().isEmpty() ? null : TimelineClaim.decode(response.getHistory());
        } catch (IllegalArgumentException malformed) {
            return null;
        }
    }
}
