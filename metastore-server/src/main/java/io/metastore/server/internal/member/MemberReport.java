package io.metastore.server.internal.member;

import com.google.common.collect.Maps;
import io.metastore.api.peer.MembersResponse;
import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A server's description of itself and its cluster. The rules see peers, and their own member, only in this form. {@code
 * MembersResponse} documents the fields.
 *
 * @param members its member list; empty until it has applied one
 * @param timeline null until it is committed, and below feature level 4
 */
public record MemberReport(
        MembersResponse message,
        Member responder,
        List<Member> members,
        @Nullable TimelineClaim timeline) {

    public static MemberReport of(MembersResponse message) {
        return new MemberReport(
                message,
                Member.fromProto(message.getResponder()),
                decode(message.getMembersList()),
                decode(message.getHistory()));
    }

    public static Map<URI, MemberReport> of(Map<URI, MembersResponse> responses) {
        return new LinkedHashMap<>(Maps.transformValues(responses, response -> of(response)));
    }

    public static List<io.metastore.api.rpc.Member> encode(List<Member> members) {
        return members.stream().map(Member::toProto).toList();
    }

    public static String encode(@Nullable TimelineClaim claim) {
        return claim != null && claim.committed() ? claim.encode() : "";
    }

    private static List<Member> decode(List<io.metastore.api.rpc.Member> members) {
        return members.stream().map(Member::fromProto).toList();
    }

    private static @Nullable TimelineClaim decode(String claim) {
        try {
            return claim.startsWith("committed") ? TimelineClaim.decode(claim) : null;
        } catch (IllegalArgumentException malformed) {
            return null;
        }
    }

    /** Returns a changed copy. */
    public MemberReport with(UnaryOperator<MembersResponse.Builder> change) {
        return of(change.apply(message.toBuilder()).build());
    }

    public long clusterId() {
        return message.getClusterId();
    }

    /** Its {@code --initial-cluster}, with the IDs that derive from its token; empty if unknown. */
    public List<Member> initial() {
        return decode(message.getInitialMembersList());
    }

    /** The members that it has dropped by a force or a restore. */
    public List<Member> former() {
        return decode(message.getFormerMembersList());
    }

    /** See {@code RelatedClusters.founderToCall}. */
    List<Member> founder() {
        return decode(message.getSoleFounderList());
    }

    public long appliedIndex() {
        return message.getAppliedIndex();
    }

    public boolean automatic() {
        return message.getAutomatic();
    }

    public boolean noData() {
        return message.getNoData();
    }

    public boolean restores() {
        return message.getRestores();
    }

    public boolean serving() {
        return message.getServingMillis() > 0;
    }

    public boolean provisional() {
        return message.getProvisional();
    }

    public long waitingProcess() {
        return message.getStartingProcess();
    }

    public long id() {
        return responder.id();
    }

    public List<URI> urls() {
        return PeerUrls.of(responder);
    }

    public boolean waitsForCluster() {
        return clusterId() == 0;
    }

    public boolean waitsForPlace() {
        return waitingProcess() != 0;
    }

    public boolean isLeader() {
        return message.getLeader() && !members.isEmpty();
    }

    public Optional<Member> find(long member) {
        return members.stream().filter(one -> one.id() == member).findFirst();
    }

    /** The peer URLs that its list has for a member; empty if it lacks the member. */
    public List<URI> urlsOf(long member) {
        return find(member).map(PeerUrls::of).orElse(List.of());
    }

    public List<Member> voters() {
        return members.stream().filter(member -> !member.learner()).toList();
    }

    /** Whether the responder runs where its own list has it. */
    public boolean runsAtItsUrls() {
        return PeerUrls.overlap(urlsOf(id()), urls());
    }

    /** Whether its member list is older than the other's. */
    public boolean isOlderThan(MemberReport other) {
        return appliedIndex() < other.appliedIndex();
    }

    /** The entry of the other responder among the members that this one has dropped by a force. */
    public Optional<Member> dropped(MemberReport other) {
        return former().stream()
                .filter(member -> member.id() == other.id() && !other.noData())
                .findFirst();
    }

    /** True unless the reports show a difference. Below feature level 4, only the former members show a force. */
    public boolean hasTimelineOf(MemberReport other) {
        return isOfTimeline(other.clusterId(), other.timeline)
                && dropped(other).isEmpty()
                && other.dropped(this).isEmpty();
    }

    /** @param committed null if unknown */
    boolean isOfTimeline(long cluster, @Nullable TimelineClaim committed) {
        return clusterId() == cluster
                && (timeline == null
                        || committed == null
                        || timeline.history().getId() == committed.history().getId());
    }
}
