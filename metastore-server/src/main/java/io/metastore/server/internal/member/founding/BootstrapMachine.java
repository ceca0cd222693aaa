package io.metastore.server.internal.member.founding;

import static io.metastore.server.internal.member.MemberLists.urlsOf;

import io.metastore.api.peer.MembersRequest;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.member.Bootstrap;
import io.metastore.server.internal.member.BootstrapFlags;
import io.metastore.server.internal.member.BootstrapStep;
import io.metastore.server.internal.member.BootstrapStep.Exit;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.BootstrapStep.Resume;
import io.metastore.server.internal.member.BootstrapStep.Start;
import io.metastore.server.internal.member.Callers;
import io.metastore.server.internal.member.MemberLists;
import io.metastore.server.internal.member.MemberReport;
import io.metastore.server.internal.member.peers.PollLoop;
import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a server resumes, founds a cluster, joins one, waits or exits. It does no I/O and reads no clock: {@link
 * BootstrapDriver} carries out its steps, and so does a simulation. {@code Placement} then checks a server that resumes, and
 * {@code RunningMachine} takes over once it runs. Times are in milliseconds. Thread-safe.
 *
 * <pre>
 * From     To       When
 * OPENING  RUNNING  forces: it has data that is not marked as lost, and --force-new-cluster for the first time
 *                   or with --membership-checks=false
 *          WAITING  with auto: it has no data, has lost it, or has never voted and its flags give another identity
 *                   with new: it is an initial member, and has no identity
 *          EXITED   it has a stop mark
 *          RUNNING  otherwise
 * WAITING  RUNNING  founds: it has listened for callers and refused none for its peer secret, neither a member of its
 *                   cluster nor its backup has data, and each other initial member has confirmed that for the same token and member list
 *          RUNNING  joins without a leader: its cluster lists its unused identity
 *          JOINING  with auto: exactly one leader of its cluster responds
 *          EXITED   with new: its cluster runs, and has no unused identity for it; or a listed peer has another cluster
 * JOINING  RUNNING  that leader returns an ID
 *          WAITING  otherwise
 * </pre>
 */
public class BootstrapMachine implements PollLoop.Rules {

    private static final String QUORUM_LOSS =
            ". If a majority has lost its data, restore a backup, or start one member with --force-new-cluster";

    enum State {
        OPENING,
        WAITING,
        JOINING,
        RUNNING,
        EXITED
    }

    /**
     * The data directory at the start.
     *
     * @param identity null if there is none, or only that of a start that failed before it created the log
     * @param used whether a member may have voted, received an entry or served here
     * @param flagSeen whether the previous start in this place had {@code --force-new-cluster}, even if it was refused
     * @param peers the members that it knew
     */
    public record Disk(
            @Nullable Identity identity, boolean used, StopMark mark, boolean flagSeen, List<Member> peers) {}

    private final BootstrapFlags flags;
    private final Disk disk;
    private State state = State.OPENING;

    /** Only those with data. */
    private final Callers callers = new Callers(Callers.REDIAL);
    /** The servers that belong to another cluster, according to the latest poll. */
    private Set<URI> strangers = Set.of();

    /** The recent callers at the latest poll. */
    private Set<URI> calling = Set.of();

    private boolean restores;
    /** The other member that founds the cluster, if it starts from a backup. */
    private @Nullable String restorer;

    /** Why the continuous backup forbids founding; empty if it does not. */
    private String backupObjection = "";

    private long listeningSince;
    private boolean foundNoData;

    /** Until this time, a caller with another peer secret, or without one, may call again. */
    private volatile long refusedCallerUntil = Long.MIN_VALUE;

    private long joiningClusterId;

    public BootstrapMachine(BootstrapFlags flags, Disk disk) {
        this.flags = flags;
        this.disk = disk;
    }

    BootstrapFlags flags() {
        return flags;
    }

    synchronized State state() {
        return state;
    }

    /**
     * Makes the cluster start from a backup. The initial member with the lowest name founds it alone and the others join, so
     * members that were given different files cannot diverge.
     */
    synchronized void foundFromBackup() {
        restores = true;
        restorer = flags.initial().stream()
                .map(Member::name)
                .min(Comparator.naturalOrder())
                .filter(name -> !name.equals(flags.self().name()))
                .orElse(null);
    }

    synchronized void backupObjects(String reason) {
        backupObjection = reason;
    }

    /** Makes an empty initial member that {@link #open} has let run wait as with {@code new}. */
    synchronized BootstrapStep waitToFound() {
        return keepWaiting(List.of(), "");
    }

    /** The first step. */
    public synchronized BootstrapStep open() {
        Identity stored = disk.identity;
        StopMark mark = stored == null ? StopMark.NONE : disk.mark;
        boolean repeated = disk.flagSeen && flags.checks();
        if (flags.forces() && !repeated && disk.used && stored != null && mark != StopMark.LOST) {
            return run(new Resume(true));
        }
        boolean empty = (stored == null && !disk.used) || mark == StopMark.LOST;
        if (flags.automatic()
                && (empty || (!disk.used && mark == StopMark.NONE && !founding().equals(stored)))) {
            return keepWaiting(List.of(), "");
        }
        if (flags.waitsToFound() && stored == null && empty) {
            return disk.mark == StopMark.LOST
                    ? exit(Exit.dataLost(
                            StopMark.LOST,
                            flags.self().id(),
                            ". To found a new cluster anyway, move its data directory aside"))
                    : keepWaiting(List.of(), "");
        }
        return switch (mark) {
            case NONE -> run(new Resume(false));
            case LOST -> exit(Exit.dataLost(mark, stored == null ? 0 : stored.memberId(), ""));
            case REMOVED -> exit(Exit.removed(mark));
            case SUPERSEDED -> exit(Exit.mismatch(mark, "a history that other members have not continued"));
        };
    }

    /** All initial members should see each other's confirmation before the first election. */
    @Override
    public Duration pause(Duration electionTimeout) {
        return Duration.ofMillis(Math.min(electionTimeout.toMillis(), 1_000) / 4);
    }

    @Override
    public synchronized void listening(long now) {
        listeningSince = now;
    }

    @Override
    public synchronized BootstrapStep polled(Map<URI, MemberReport> responses, long now) {
        return switch (state) {
            case WAITING -> decideWait(responses, now);
            case JOINING -> decideJoin(responses);
            default -> throw new IllegalStateException("no poll is in flight in state " + state);
        };
    }

    @Override
    public void called(List<URI> urls, long now) {
        callers.add(urls, now);
    }

    @Override
    public void refusedCallerForSecret(long now) {
        refusedCallerUntil = now + Callers.REDIAL;
    }

    /** The response of a waiting server, which has no cluster ID. */
    @Override
    public synchronized MemberReport describe(long now) {
        return MemberReport.of(flags.describe(flags.self().id(), List.of())
                .setResponder(flags.self().toProto())
                .setNoData(foundNoData && strangers.containsAll(callers.recent(now)))
                .setRestores(restores)
                .build());
    }

    // WAITING

    private BootstrapStep decideWait(Map<URI, MemberReport> responses, long now) {
        calling = callers.recent(now);
        Map<URI, MemberReport> own = new TreeMap<>();
        strangers = new TreeSet<>();
        responses.forEach((url, response) -> {
            if (response.waitsForCluster() || response.noData()) {
                return;
            }
            if (isOwnCluster(url, response)) {
                own.put(url, response);
            } else if (!calling.contains(url) || urlsOf(response.members()).contains(url)) {
                strangers.add(url);
            }
        });
        // A caller may be a member with data, unless the poll of its URL has shown an unrelated cluster.
        Set<URI> withData = new TreeSet<>(calling);
        withData.removeAll(strangers);
        withData.addAll(own.keySet());
        Optional<String> notListened = whyNotListened(responses, now);
        foundNoData = notListened.isEmpty() && withData.isEmpty() && backupObjection.isEmpty();
        if (!withData.isEmpty()) {
            return flags.automatic() ? approach(own, withData) : meet(own, withData);
        }
        List<URI> foreign = urlsOf(flags.otherInitialMembers()).stream()
                .filter(strangers::contains)
                .toList();
        if (!flags.automatic() && !foreign.isEmpty()) {
            return exit(new Exit(StopMark.NONE, Bootstrap.belongToAnotherCluster(foreign)));
        }
        List<URI> unconfirmed = urlsOf(flags.otherInitialMembers().stream()
                .filter(member -> urlsOf(List.of(member)).stream()
                        .map(responses::get)
                        .noneMatch(response -> response != null && confirms(member, response)))
                .toList());
        if (!flags.isInitialMember()) {
            return keepWaiting(List.of(), "this server is not in --initial-cluster, and no member is running");
        }
        if (knowsOfCluster()) {
            return keepWaiting(
                    List.of(),
                    "this server has met a cluster with data, and none of its members is running. To found a new cluster"
                            + " anyway, move its data directory aside");
        }
        if (!backupObjection.isEmpty()) {
            return keepWaiting(List.of(), backupObjection);
        }
        if (unconfirmed.stream()
                .map(responses::get)
                .anyMatch(peer -> peer != null && peer.waitsForCluster() && peer.restores() != restores)) {
            return keepWaiting(
                    List.of(), "only some initial members start from a backup. Call restoreFrom on all or none");
        }
        if (!unconfirmed.isEmpty()) {
            boolean disagree = unconfirmed.stream()
                    .map(responses::get)
                    .anyMatch(response -> response != null && response.noData());
            return keepWaiting(
                    List.of(),
                    "the initial members " + unconfirmed + " have not confirmed that they have no data"
                            + (disagree ? " for the same --initial-cluster and --initial-cluster-token" : "")
                            + (flags.automatic()
                                    ? ""
                                    : ". Start them, or set --membership-checks=false to found the cluster without them"));
        }
        if (restorer != null) {
            return keepWaiting(List.of(), "member " + restorer + " has not restored the backup yet");
        }
        return notListened.isPresent() ? keepWaiting(List.of(), notListened.get()) : found();
    }

    /** A member that has not replayed its member list yet may belong to any cluster. */
    public boolean isOwnCluster(URI url, MemberReport response) {
        return response.members().isEmpty() || flags.describes(url, response) || hasStoredClusterId(response);
    }

    /** Whether the response is that member's own, and it would found the same cluster, or has done so. */
    public boolean confirms(Member member, MemberReport response) {
        long clusterId =
                response.waitsForCluster() ? BootstrapFlags.clusterIdOf(response.initial()) : response.clusterId();
        return response.noData()
                && response.restores() == restores
                && clusterId == flags.clusterId()
                && response.id() == member.id();
    }

    /**
     * Empty once this server has listened long enough for members with data. Suppose that m1 is the only initial
     * member, m2 was added later, and m1 returns empty at a new address. Then m2's silence means nothing until m1's
     * host name leads to m1, and m2 has had time to dial again.
     */
    public Optional<String> whyNotListened(Map<URI, MemberReport> responses, long now) {
        if (now < refusedCallerUntil) {
            return Optional.of("a caller and this server do not share a peer secret, and the caller may be a member"
                    + " with data. Give all members the same --peer-secret-file, or stop the caller"
                    + flags.checksHint());
        }
        if (checksOwnName()
                && responses.values().stream().noneMatch(own -> own.waitsForCluster() && flags.isAtOwnUrls(own))) {
            listeningSince = now;
            return Optional.of(
                    "its peer URL " + flags.self().peerUrls() + " does not lead to this server, so other"
                            + " members could not call it. For a cluster of one, --initial-cluster-state=new needs no peer URL");
        }
        // Several members with new listen later: they wait an election timeout before their first election.
        long listen = flags.automatic() || (flags.otherInitialMembers().isEmpty() && flags.waitsToFound())
                ? Callers.LISTEN
                : 0;
        return now - listeningSince >= (checksOwnName() ? Callers.REDIAL : listen)
                ? Optional.empty()
                : Optional.of("listening for members that have data");
    }

    private boolean checksOwnName() {
        return flags.automatic() && flags.otherInitialMembers().isEmpty() && BootstrapFlags.isKnownByName(flags.self());
    }

    /**
     * Whether a cluster has existed: the directory is marked as lost, or has the ID of an added member,
     * which does not derive from the token.
     */
    private boolean knowsOfCluster() {
        return disk.mark == StopMark.LOST
                || (disk.identity != null
                        && disk.identity.memberId() != flags.self().id());
    }

    /** With {@code new}, a server replaces no member. It can only be an initial member that has not started yet. */
    private BootstrapStep meet(Map<URI, MemberReport> own, Set<URI> withData) {
        if (own.values().stream().allMatch(peer -> peer.members().isEmpty())) {
            return keepWaiting(
                    List.of(),
                    "the members " + withData
                            + " have data, and have not shown their member list. Start the other members"
                            + QUORUM_LOSS);
        }
        List<MemberReport> cluster = own.values().stream()
                .filter(peer -> peer.clusterId() == flags.clusterId())
                .toList();
        List<Member> entries = cluster.stream()
                .flatMap(peer -> peer.find(flags.self().id()).stream())
                .toList();
        boolean alone = flags.otherInitialMembers().isEmpty();
        if (!alone && !entries.isEmpty() && entries.stream().noneMatch(Bootstrap::hasRun)) {
            return found();
        }
        // A sole member would found a cluster at a later start, if its peers were silent just then.
        StopMark mark = alone ? StopMark.LOST : StopMark.NONE;
        if (!entries.isEmpty()) {
            boolean serves = cluster.stream().anyMatch(MemberReport::serving);
            return exit(Exit.dataLost(mark, flags.self().id(), serves ? "" : QUORUM_LOSS));
        }
        return exit(new Exit(
                mark,
                cluster.isEmpty() && !alone
                        ? Bootstrap.belongToAnotherCluster(own.keySet())
                        : "cannot form a new cluster: a member at this peer URL has belonged to the cluster at "
                                + own.keySet()
                                + ". Remove that member if it is still listed, add this one, and start it with --initial-cluster-state=existing. For a separate cluster,"
                                + " use an empty directory and another --initial-cluster-token"));
    }

    private BootstrapStep approach(Map<URI, MemberReport> own, Set<URI> withData) {
        List<Member> known =
                own.values().stream().flatMap(peer -> peer.members().stream()).toList();
        Identity stored = disk.identity;
        if (stored != null && isUnusedIn(stored, own.values())) {
            return run(new Start(new Bootstrap(stored, List.of(), known)));
        }
        List<Map.Entry<URI, MemberReport>> leaders = own.entrySet().stream()
                .filter(peer -> peer.getValue().isLeader())
                .toList();
        if (leaders.isEmpty()) {
            return keepWaiting(
                    known,
                    "the members " + withData + " have data, but no leader that accepts new members. Start the other"
                            + " members" + QUORUM_LOSS);
        }
        MemberReport leader = leaders.getFirst().getValue();
        if (!leaders.stream().allMatch(other -> isSameServer(leader, other.getValue()))) {
            return keepWaiting(
                    known,
                    "several leaders respond: "
                            + leaders.stream().map(Map.Entry::getKey).toList());
        }
        if (reservedIn(leader).isEmpty()
                && own.values().stream()
                        .anyMatch(peer -> !peer.automatic() && peer.clusterId() == leader.clusterId())) {
            return keepWaiting(known, JoinRule.NOT_OPTED_IN);
        }
        state = State.JOINING;
        joiningClusterId = leader.clusterId();
        Member joiner = new Member(0, flags.self().name(), flags.self().peerUrls(), List.of(), true);
        MembersRequest request = MembersRequest.newBuilder()
                .setJoin(joiner.toProto())
                .setClusterId(joiningClusterId)
                .build();
        return new Poll(Set.of(leaders.getFirst().getKey()), request, "");
    }

    /**
     * Whether to resume with the stored ID. If m2 was added and crashed before its first vote, m1 may need that vote to
     * elect a leader, so m2 cannot wait for one.
     */
    private boolean isUnusedIn(Identity stored, Collection<MemberReport> cluster) {
        return disk.mark == StopMark.NONE
                && !cluster.isEmpty()
                && cluster.stream()
                        .allMatch(peer -> hasStoredClusterId(peer)
                                && peer.members().stream()
                                        .anyMatch(member ->
                                                member.id() == stored.memberId() && !Bootstrap.hasRun(member)));
    }

    private Poll keepWaiting(List<Member> listed, String reason) {
        state = State.WAITING;
        List<URI> contacts = new ArrayList<>(urlsOf(flags.initial()));
        contacts.addAll(calling);
        contacts.addAll(urlsOf(disk.peers));
        contacts.addAll(urlsOf(listed));
        if (!checksOwnName()) {
            contacts.removeAll(PeerUrls.of(flags.self()));
        }
        String ignored = strangers.isEmpty() || reason.isEmpty()
                ? ""
                : "; ignoring " + strangers + ", whose cluster is not that of --initial-cluster and its token";
        return Poll.of(contacts, reason + ignored);
    }

    // JOINING

    private BootstrapStep decideJoin(Map<URI, MemberReport> responses) {
        MemberReport response = responses.values().stream().findFirst().orElse(null);
        if (response == null || response.clusterId() != joiningClusterId) {
            return keepWaiting(List.of(), "the leader has not responded");
        }
        List<Member> listed = response.members();
        return response.message().getJoinedId() == 0
                ? keepWaiting(
                        listed,
                        "the leader cannot add this member yet: "
                                + response.message().getJoinRefusal())
                : run(new Start(new Bootstrap(
                        new Identity(joiningClusterId, response.message().getJoinedId()), List.of(), listed)));
    }

    // Helpers

    private BootstrapStep run(BootstrapStep step) {
        state = State.RUNNING;
        return step;
    }

    private BootstrapStep found() {
        return run(new Start(new Bootstrap(founding(), flags.initial(), flags.initial())));
    }

    private Exit exit(Exit step) {
        state = State.EXITED;
        return step;
    }

    private Identity founding() {
        return new Identity(flags.clusterId(), flags.self().id());
    }

    private boolean hasStoredClusterId(MemberReport response) {
        return disk.identity != null && disk.identity.clusterId() == response.clusterId();
    }

    private Optional<Member> reservedIn(MemberReport response) {
        return flags.memberAtOwnUrls(response).filter(member -> MemberLists.isReservedFor(member, flags.self()));
    }

    private static boolean isSameServer(MemberReport first, MemberReport second) {
        return first.hasTimelineOf(second)
                && first.responder().equals(second.responder())
                && first.members().equals(second.members());
    }
}
