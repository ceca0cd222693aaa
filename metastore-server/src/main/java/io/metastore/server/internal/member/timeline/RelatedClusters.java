package io.metastore.server.internal.member.timeline;

import static io.metastore.server.internal.member.MemberLists.urlsOf;

import io.metastore.api.peer.MembersRequest;
import io.metastore.server.internal.base.data.PeerUrlFile;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.member.BootstrapFlags;
import io.metastore.server.internal.member.BootstrapStep;
import io.metastore.server.internal.member.BootstrapStep.Exit;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.BootstrapStep.RefuseWrites;
import io.metastore.server.internal.member.Callers;
import io.metastore.server.internal.member.MemberLists;
import io.metastore.server.internal.member.MemberReport;
import io.metastore.server.internal.member.Seat;
import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Finds a related cluster, and decides what this member does about it. The first matching rule applies, and all but the first
 * need the other cluster to serve:
 *
 * <ol>
 *   <li>A cluster that has never stored a key gives way to a member that has data.
 *   <li>A provisional cluster gives way to one that is not. It has no writes, or its only member has just founded it.
 *   <li>A member that starts stays out, unless its own cluster serves.
 *   <li>If both clusters serve, each refuses writes until the operator has chosen one.
 * </ol>
 *
 * <p>It does no I/O and reads no clock. Times are in milliseconds. Thread-safe.
 */
public class RelatedClusters {
    private static final long CALLER_MEMORY = 5_000;

    /** The first pause between polls of a former member, which should reach it before its cluster has elected a leader. */
    private static final long FORMER_INTERVAL = 400;

    /** The first pause between polls of an initial member that an automatic cluster does not list. */
    private static final long UNLISTED_INTERVAL = 5_000;

    /** The pause doubles up to this, which is shorter than {@link Callers#REDIAL}. */
    private static final long MAX_INTERVAL = 10_000;

    /** Shorter than {@link Callers#LISTEN}. */
    private static final long CALL_INTERVAL = 900;

    /** Of two provisional clusters, both choose the same. The smaller one is more likely an accident. */
    private static final Comparator<MemberReport> ORDER = Comparator.<MemberReport>comparingInt(
                    report -> report.members().size())
            .thenComparing(
                    report -> report.timeline() == null ? "" : report.timeline().encode())
            .thenComparingLong(MemberReport::clusterId);

    private final BootstrapFlags flags;
    private final List<Member> former;
    private volatile List<Member> founder;
    private final boolean restored;
    private volatile boolean served;
    private final Callers callers = new Callers(CALLER_MEMORY);

    /** The unlisted URLs that were polled, and have not shown a related member since. */
    private final Map<URI, Pause> pauses = new ConcurrentHashMap<>();

    private record Pause(long since, long millis) {}

    /**
     * Starts without suspects.
     *
     * @param former the members that this one has dropped by a force or a restore. If they have removed it, they never call
     * @param restored whether a restore has dropped them
     * @param founder see {@link #founderToCall}
     */
    public RelatedClusters(BootstrapFlags flags, List<Member> former, boolean restored, List<Member> founder) {
        this.restored = restored;
        this.founder = founder;
        this.flags = flags;
        this.former =
                former.stream().filter(member -> !member.peerUrls().isEmpty()).toList();
    }

    /**
     * The member that has founded this cluster alone, if it is among the known ones. While the list lacks it, this member
     * keeps calling it, unless the operator has put other members in {@code --initial-cluster} instead.
     */
    public static List<Member> founderToCall(BootstrapFlags flags, Seat seat, List<Member> known) {
        List<Member> others = flags.otherInitialMembers();
        return known.stream()
                .filter(member -> flags.checks() && seat.former().isEmpty())
                .filter(member -> member.id() != seat.identity().memberId()
                        && seat.identity().wasFoundedAloneBy(member.id()))
                .limit(1)
                .filter(member ->
                        others.isEmpty() || others.stream().anyMatch(other -> MemberLists.overlap(other, member)))
                .toList();
    }

    public List<Member> founder() {
        return founder;
    }

    /** Reports a server of another cluster or timeline that has called, or has responded at a member's URL. */
    public void met(List<URI> urls, long now) {
        callers.add(urls, now);
    }

    /** Whether {@link #polls} may have any. A healthy cluster that lists all its initial members needs none. */
    public boolean hasSuspects(List<Member> listed, long now) {
        return hasCallers(now) || !dueUnlisted(listed, now).isEmpty();
    }

    public boolean hasCallers(long now) {
        return !callers.recent(now).isEmpty();
    }

    /** Makes all polls due. */
    public void forgetPauses() {
        pauses.clear();
    }

    /**
     * The polls that can find a second cluster. Without callers, a second poll is needed only if the first gets a response.
     *
     * @param hadPeers whether its cluster has removed a member
     */
    public List<Poll> polls(MemberReport own, boolean hadPeers, long now) {
        List<URI> unlisted = dueUnlisted(own.members(), now);
        boolean outlived = hadPeers && hasOutlivedInitialMembers(own);
        // Empty initial members would found a cluster unless they are called while they listen.
        boolean urgent = outlived
                && !(flags.initial().size() == 1
                        && BootstrapFlags.isKnownByName(flags.initial().getFirst()));
        List<URI> brief = urlsOfSoleFounder(own);
        for (URI url : unlisted) {
            pauses.compute(
                    url,
                    (same, last) -> new Pause(
                            now,
                            urgent || brief.contains(url)
                                    ? CALL_INTERVAL
                                    : pauseAfter(last == null ? 0 : last.millis)));
        }
        boolean introduces = !unlisted.isEmpty()
                && (hasMemberAtInitialUrl(own) || outlived || !former.isEmpty() || !founder.isEmpty());
        Set<URI> calling = callers.recent(now);
        if (!own.runsAtItsUrls() || (calling.isEmpty() && !introduces)) {
            return List.of();
        }
        List<URI> contacts = new ArrayList<>(believed(own, calling));
        contacts.addAll(urlsOf(own.members()));
        if (!introduces) {
            return List.of(Poll.of(contacts, ""));
        }
        // If m1 has dropped m2 by a force and m2 has removed m1, m2 never dials m1. It learns of this cluster only from
        // the URLs in the request.
        MembersRequest introduction = MembersRequest.newBuilder()
                .addAllFromUrls(own.responder().peerUrls())
                .build();
        return List.of(new Poll(new LinkedHashSet<>(unlisted), introduction, ""), Poll.of(contacts, ""));
    }

    /**
     * A stranger must not stop a cluster by posing as a related one, so an unverified caller counts only at a known URL. A real
     * rival at another URL has dialed this member, and so finds the conflict itself. A sole voter or a provisional cluster may be
     * the one that has forgotten its members, so it believes every caller.
     */
    private List<URI> believed(MemberReport own, Set<URI> calling) {
        boolean believesAll = flags.verifiesCallers().getAsBoolean()
                || own.provisional()
                || own.members().stream().filter(member -> !member.learner()).count() <= 1;
        List<URI> known = urlsOf(Stream.of(flags.initial(), former, founder)
                .flatMap(List::stream)
                .toList());
        return calling.stream()
                .filter(url -> believesAll || PeerUrls.overlap(List.of(url), known))
                .toList();
    }

    /**
     * Suppose that m1 founded this cluster alone, m2 joined, and m1 was removed. If m1 returns empty, it founds a second
     * cluster unless m2 calls while it listens, which is brief unless m1 has a host name and uses auto. The cluster ID
     * derives from the initial members, so it shows m2 that m1 was the only one.
     */
    private List<URI> urlsOfSoleFounder(MemberReport own) {
        if (!flags.automatic()) {
            return urlsOf(founder);
        }
        return urlsOf(suspects().stream()
                .filter(member -> BootstrapFlags.clusterIdOf(List.of(member)) == own.clusterId()
                        && !BootstrapFlags.isKnownByName(member))
                .toList());
    }

    /** A silent address delays a start by seconds. So the founder and the members before a restore are polled only afterwards. */
    private List<Member> suspects() {
        List<Member> dropped = served ? MemberLists.union(former, founder) : restored ? List.of() : former;
        return MemberLists.union(dropped, flags.automatic() ? flags.otherInitialMembers() : List.of());
    }

    public void serving() {
        served = true;
    }

    /**
     * Whether no initial member is left, as when m2 has joined with an {@code --initial-cluster} of only m1, and m1 was
     * removed.
     */
    public boolean hasOutlivedInitialMembers(MemberReport own) {
        return flags.automatic() && !flags.isInitialMember() && former.isEmpty() && !hasMemberAtInitialUrl(own);
    }

    /**
     * The pause before the next poll of an unlisted URL.
     *
     * @param last the previous pause, or 0
     */
    public long pauseAfter(long last) {
        return Math.clamp(2 * last, former.isEmpty() ? UNLISTED_INTERVAL : FORMER_INTERVAL, MAX_INTERVAL);
    }

    private boolean isDue(URI url, long now) {
        Pause pause = pauses.get(url);
        return pause == null || now - pause.since >= pause.millis;
    }

    private List<URI> dueUnlisted(List<Member> listed, long now) {
        founder = PeerUrlFile.followFounder(founder, listed);
        return suspects().stream()
                .filter(suspect -> listed.stream().noneMatch(member -> MemberLists.overlap(member, suspect)))
                .flatMap(suspect -> PeerUrls.of(suspect).stream())
                .distinct()
                .filter(url -> isDue(url, now))
                .toList();
    }

    /**
     * Returns an {@link Exit} or a {@link RefuseWrites}, if the responses to the {@link #polls} call for one.
     *
     * @param hasServed whether this process has served clients, even if it has no leader now
     * @param keyless whether this member has caught up, and its cluster has never stored a key
     */
    public Optional<BootstrapStep> compare(
            MemberReport own, boolean hasServed, boolean keyless, Map<URI, MemberReport> responses) {
        responses.forEach((url, other) -> {
            if (areRelated(flags, own, other)) {
                pauses.computeIfPresent(url, (same, last) -> new Pause(last.since, pauseAfter(0)));
            }
        });
        // Stale DNS can lead to a server of another installation.
        List<MemberReport> reached = responses.entrySet().stream()
                .filter(peer ->
                        PeerUrls.overlap(List.of(peer.getKey()), peer.getValue().urls()))
                .map(Map.Entry::getValue)
                .filter(peer -> !peer.waitsForCluster())
                .toList();
        if (reached.stream().anyMatch(other -> !own.hasTimelineOf(other) && isAtSameUrls(own, other))) {
            return Optional.empty(); // this is a copy, which the configuration's clients do not reach
        }
        for (MemberReport other : keyless ? reached : List.<MemberReport>of()) {
            if (!other.serving() && isRelatedWithData(own, other)) {
                return Optional.of(giveWay(
                        "a cluster without keys, but " + other.responder() + " has data of the same configuration"));
            }
        }
        boolean serves = hasServed || reached.stream().anyMatch(peer -> own.hasTimelineOf(peer) && peer.serving());
        return reached.stream()
                .filter(other -> other.serving() && areRelated(flags, own, other))
                .flatMap(related -> decide(own, serves, related).stream())
                .findFirst();
    }

    /** A member that has not replayed its log reports no member list. It has passed {@code Placement}, so it is at its URLs. */
    public boolean isRelatedWithData(MemberReport own, MemberReport other) {
        MemberReport placed =
                other.members().isEmpty() ? other.with(message -> message.addMembers(message.getResponder())) : other;
        return !other.provisional()
                && other.timeline() != null
                && !other.waitsForPlace()
                && areRelated(flags, own, placed);
    }

    /** An automatic member moves lost data aside at its next start, and joins the other cluster. */
    private Exit giveWay(String has) {
        return Exit.mismatch(flags.automatic() ? StopMark.LOST : StopMark.SUPERSEDED, has);
    }

    /**
     * Compares this cluster with a related one that serves.
     *
     * @param serves whether any member of this cluster serves clients
     */
    public Optional<BootstrapStep> decide(MemberReport own, boolean serves, MemberReport related) {
        String beside = related.responder() + " serves another cluster of the same configuration";
        if (related.provisional() && !(own.provisional() && ORDER.compare(own, related) < 0)) {
            return Optional.empty();
        }
        if (own.provisional()) {
            return Optional.of(giveWay("a new cluster, but " + beside));
        }
        return Optional.of(
                serves
                        ? new RefuseWrites(
                                "history mismatch: " + beside + ", so this one refuses writes. Compare their keys,"
                                        + " stop one cluster and move its data aside, and run etcdctl alarm disarm on the other")
                        : Exit.mismatch(StopMark.SUPERSEDED, "a cluster that does not serve, while " + beside));
    }

    /**
     * Whether two members have different timelines, and clients can reach either. A copy that runs at other URLs is not related
     * to its original.
     */
    public static boolean areRelated(BootstrapFlags flags, MemberReport own, MemberReport other) {
        if (own.hasTimelineOf(other) || !own.runsAtItsUrls() || !other.runsAtItsUrls()) {
            return false;
        }
        if ((isRestored(own) && succeeds(own, other)) || (isRestored(other) && succeeds(other, own))) {
            return true;
        }
        boolean sameFlags = flags.automatic() && other.automatic() && flags.isSharedBy(other);
        if (lists(own, other) || lists(other, own) || hasDropped(own, other) || hasDropped(other, own)) {
            return sameFlags || own.clusterId() == other.clusterId();
        }
        return sameFlags && stemsFromItsFlags(own) && stemsFromItsFlags(other);
    }

    private static boolean isRestored(MemberReport report) {
        TimelineClaim claim = report.timeline();
        return claim != null && claim.history().getRestoredRevision() != 0;
    }

    /**
     * Whether a member that was restored in place has met the cluster that it replaces. That cluster lists a member at its URL,
     * or one of the snapshot's members with its ID and URL. A server that is reused as a cluster of one gets its former ID
     * again, and does not count.
     */
    public static boolean succeeds(MemberReport restored, MemberReport other) {
        boolean reused =
                other.members().size() == 1 && BootstrapFlags.clusterIdOf(other.members()) == other.clusterId();
        return !restored.former().isEmpty()
                && !reused
                && (lists(other, restored)
                        || restored.former().stream()
                                .anyMatch(member -> PeerUrls.overlap(other.urlsOf(member.id()), PeerUrls.of(member))));
    }

    /**
     * Whether {@code --initial-cluster} still describes the cluster: it has a member at one of those URLs, or has grown
     * from those members. A copy of m1 that is forced or restored at another URL may still have m1 and m2 in that flag,
     * but is neither.
     */
    private static boolean stemsFromItsFlags(MemberReport cluster) {
        TimelineClaim timeline = cluster.timeline();
        boolean joined = cluster.initial().stream()
                .noneMatch(member -> member.name().equals(cluster.responder().name()));
        return hasMemberAtInitialUrl(cluster)
                || (joined
                        && timeline != null
                        && timeline.history().getForcedFrom() == 0
                        && cluster.clusterId() == BootstrapFlags.clusterIdOf(cluster.initial()));
    }

    private static boolean lists(MemberReport cluster, MemberReport server) {
        // If m2 was added at an address where a test copy still runs, m1's list has the copy's URL. So a member counts
        // only once it has started, which m1 knows for certain only when it serves.
        List<Member> members = cluster.members().stream()
                .filter(member -> member.hasStarted() || !cluster.serving())
                .toList();
        return PeerUrls.overlap(urlsOf(members), server.urls());
    }

    /**
     * If m1 has dropped m2 by a force, the server at m2's URL must also have m2's ID. Otherwise it is a test copy at a
     * reused address.
     */
    private static boolean hasDropped(MemberReport forced, MemberReport server) {
        return forced.dropped(server)
                .filter(member -> PeerUrls.overlap(PeerUrls.of(member), server.urls()))
                .isPresent();
    }

    /** Whether the cluster has a member at a URL of the responder's {@code --initial-cluster}. */
    private static boolean hasMemberAtInitialUrl(MemberReport cluster) {
        return PeerUrls.overlap(urlsOf(cluster.members()), urlsOf(cluster.initial()));
    }

    private static boolean isAtSameUrls(MemberReport own, MemberReport other) {
        return PeerUrls.overlap(own.urls(), other.urls());
    }
}
