package io.metastore.server.cluster;

import static io.metastore.server.cluster.BootstrapFlags.overlap;
import static io.metastore.server.cluster.BootstrapFlags.urlsOf;
import static io.metastore.server.cluster.PeerResponses.isWaiting;
import static io.metastore.server.cluster.PeerResponses.listed;
import static io.metastore.server.cluster.PeerResponses.responder;

import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.server.cluster.BootstrapStep.Exit;
import io.metastore.server.cluster.BootstrapStep.Poll;
import io.metastore.server.cluster.BootstrapStep.Resume;
import io.metastore.server.cluster.BootstrapStep.Start;
import io.metastore.server.data.Identity;
import io.metastore.server.data.StopMark;
import io.metastore.server.peer.ClusterIdentityClaim;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a server founds a cluster, joins one, waits or exits. It does no I/O and reads no clock: {@link
 * BootstrapDriver} and {@link ExitWatch} carry out its steps, and so does a simulation. Times are in milliseconds. Thread-safe.
 *
 * <pre>
 * From     To       When
 * OPENING  FORCING  it has data and --force-new-cluster, and no stop mark that the same flag has already met
 *          WAITING  with auto: it has no data, has lost it, or has never voted and its flags give another identity
 *          EXITED   it has a stop mark
 *          RUNNING  otherwise
 * FORCING  RUNNING  not forced: its previous start had the flag too, and some peer may have data
 *          EXITED   a leader of its cluster has a member at its URLs, and it is not a copy of that running member
 *          RUNNING  forced, otherwise
 * WAITING  RUNNING  founds: it has listened for callers, no member of its cluster has data, and each other initial
 *                   member has confirmed that for the same token and member list
 *          RUNNING  joins without a leader: its cluster lists its unused identity, or an earlier release has reserved one
 *          JOINING  exactly one leader of its cluster responds
 * JOINING  RUNNING  that leader returns an ID
 *          WAITING  otherwise
 * RUNNING  EXITED   it was removed (REMOVED), or has served before without this data (LOST)
 *          EXITED   the leader contradicts an applied entry (SUPERSEDED)
 *          EXITED   the voters of another history leave its own no quorum
 *          EXITED   with auto: another cluster of the same configuration has {@link Precedence} (SUPERSEDED, or LOST)
 * </pre>
 */
class BootstrapMachine {
    static final String REMOVED = "the member has been permanently removed from the cluster";

    /** A member dials its peers every second. Members that were added later are known only by these calls. */
    static final long LISTEN = 2_000;

    /** Exceeds a member's longest connect timeout, for which it can be dialing a former address. */
    static final long REDIAL = 15_000;

    /** A running member polls the initial members that its cluster does not list this often. */
    static final long UNLISTED_INTERVAL = 5_000;

    private static final int MAX_CONTACTS = 64;

    enum State {
        OPENING,
        FORCING,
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
     * @param flagSeen whether the previous start in this place had {@code --force-new-cluster}
     * @param peers the members that it knew
     * @param served see {@link ServiceRecord#earlier}
     */
    record Disk(
            @Nullable Identity identity,
            boolean used,
            StopMark mark,
            boolean flagSeen,
            List<Member> peers,
            List<Long> served) {}

    private final BootstrapFlags flags;
    private final Disk disk;
    private State state = State.OPENING;

    /** The servers with data that have called without being admitted, and when. */
    private final Map<URI, Long> callers = new HashMap<>();

    /** The servers that belong to another cluster, according to the latest poll. */
    private Set<URI> strangers = Set.of();

    private long listeningSince;
    private boolean foundNoData;
    private long joiningClusterId;

    private ServiceRecord service;
    private long polledAt;
    private long unlistedPolledAt;

    BootstrapMachine(BootstrapFlags flags, Disk disk, long now) {
        this.flags = flags;
        this.disk = disk;
        service = new ServiceRecord(disk.served, now);
        unlistedPolledAt = now - UNLISTED_INTERVAL;
    }

    BootstrapFlags flags() {
        return flags;
    }

    synchronized State state() {
        return state;
    }

    /** The first step. */
    synchronized BootstrapStep open() {
        Identity stored = disk.identity;
        StopMark mark = stored == null ? StopMark.NONE : disk.mark;
        boolean overridesMark = mark == StopMark.NONE || (mark != StopMark.LOST && !disk.flagSeen);
        if (flags.forces() && disk.used && stored != null && overridesMark) {
            state = State.FORCING;
            List<Member> contacts = new ArrayList<>(disk.peers);
            contacts.addAll(flags.initial());
            contacts.add(flags.self());
            return poll(urlsOf(contacts), "");
        }
        boolean empty = (stored == null && !disk.used) || mark == StopMark.LOST;
        if (flags.automatic()
                && (empty || (!disk.used && mark == StopMark.NONE && !founding().equals(stored)))) {
            return keepWaiting(List.of(), "");
        }
        return switch (mark) {
            case NONE -> run(new Resume(false));
            case LOST -> exit(mark, dataIsGone(stored == null ? 0 : stored.memberId()));
            case REMOVED -> exit(mark, REMOVED);
            case SUPERSEDED -> exit(mark, mismatch("a history that its peers have not continued"));
        };
    }

    /** Call when a waiting server has opened its peer port. */
    synchronized void listening(long now) {
        listeningSince = now;
    }

    /** The step after a {@link Poll} of a server that is not running yet. */
    synchronized BootstrapStep polled(Map<URI, MembersResponse> responses, long now) {
        return switch (state) {
            case FORCING -> decideForce(responses.values());
            case WAITING -> decideWait(responses, now);
            case JOINING -> decideJoin(responses);
            default -> throw new IllegalStateException("no poll is in flight in state " + state);
        };
    }

    /** Reports a server with data that has called, or responded, but is not a member of this server's cluster and history. */
    synchronized void called(List<URI> urls, long now) {
        for (URI url : urls) {
            if (callers.size() < MAX_CONTACTS || callers.containsKey(url)) {
                callers.put(url, now);
            }
        }
    }

    /** The response of a waiting server, which has no cluster ID. */
    synchronized MembersResponse describeWaiting() {
        return flags.describe(flags.self().id())
                .setNoData(foundNoData && strangers.containsAll(callers.keySet()))
                .build();
    }

    // FORCING

    private BootstrapStep decideForce(Collection<MembersResponse> responses) {
        if (disk.flagSeen) {
            // Silent peers may only be restarting too.
            boolean allEmpty = !disk.peers.isEmpty()
                    && disk.peers.stream().allMatch(peer -> responses.stream()
                            .anyMatch(response -> isWaiting(response) && overlap(responder(response), peer)));
            return run(new Resume(allEmpty));
        }
        List<MembersResponse> cluster =
                responses.stream().filter(this::hasStoredClusterId).toList();
        if (cluster.stream().noneMatch(flags::isAtOwnUrls)
                && cluster.stream()
                        .anyMatch(peer -> peer.getLeader() && flags.seatIn(peer).isPresent())) {
            return exit(
                    StopMark.NONE,
                    "cannot force a new cluster: the other members have a leader, and their latest writes would be lost."
                            + " To rejoin them, remove --force-new-cluster. To replace their data, stop them first."
                            + " To force a copy, give it other --initial-advertise-peer-urls");
        }
        return run(new Resume(true));
    }

    // WAITING

    private BootstrapStep decideWait(Map<URI, MembersResponse> responses, long now) {
        callers.values().removeIf(called -> now - called > REDIAL);
        Map<URI, MembersResponse> own = new TreeMap<>();
        strangers = new TreeSet<>();
        responses.forEach((url, response) -> {
            if (isWaiting(response) || response.getNoData()) {
                return;
            }
            if (isOwnCluster(url, response)) {
                own.put(url, response);
            } else if (!callers.containsKey(url) || urlsOf(listed(response)).contains(url)) {
                strangers.add(url);
            }
        });
        // A caller may be a member, unless its own cluster has responded at its URL.
        Set<URI> withData = new TreeSet<>(callers.keySet());
        withData.removeAll(strangers);
        withData.addAll(own.keySet());
        Optional<String> notListened = whyNotListened(responses, now);
        foundNoData = notListened.isEmpty() && withData.isEmpty();
        if (!withData.isEmpty()) {
            return approach(own, withData);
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
                            + " anyway, set its data directory aside");
        }
        if (!unconfirmed.isEmpty()) {
            boolean disagree = unconfirmed.stream()
                    .map(responses::get)
                    .anyMatch(response -> response != null && response.getNoData());
            return keepWaiting(
                    List.of(),
                    "the initial members " + unconfirmed + " have not confirmed that they have no data"
                            + (disagree ? " for the same --initial-cluster and --initial-cluster-token" : ""));
        }
        return notListened.isPresent()
                ? keepWaiting(List.of(), notListened.get())
                : run(new Start(new Bootstrap(founding(), flags.initial(), flags.initial())));
    }

    /** A member that has not replayed its member list yet may belong to any cluster. */
    boolean isOwnCluster(URI url, MembersResponse response) {
        return response.getMembersCount() == 0 || flags.describes(url, response) || hasStoredClusterId(response);
    }

    /** Whether the response is that member's own, and it would found the same cluster, or has done so. */
    boolean confirms(Member member, MembersResponse response) {
        long clusterId = isWaiting(response)
                ? BootstrapFlags.clusterIdOf(PeerResponses.initial(response))
                : response.getClusterId();
        return response.getNoData()
                && clusterId == flags.clusterId()
                && (!response.hasResponder() || response.getResponder().getID() == member.id());
    }

    /**
     * No other server confirms that a sole initial member can be reached. The absence of callers means nothing until its own
     * name leads to it, and they have had time to dial again.
     */
    Optional<String> whyNotListened(Map<URI, MembersResponse> responses, long now) {
        if (checksOwnName() && responses.values().stream().noneMatch(own -> isWaiting(own) && flags.isAtOwnUrls(own))) {
            listeningSince = now;
            return Optional.of(
                    "its peer URL " + flags.self().peerUrls() + " does not lead to this server, so other"
                            + " members could not call it. For a cluster of one, --initial-cluster-state=new needs no peer URL");
        }
        return now - listeningSince >= (checksOwnName() ? REDIAL : LISTEN)
                ? Optional.empty()
                : Optional.of("listening for members that have data");
    }

    private boolean checksOwnName() {
        return flags.otherInitialMembers().isEmpty() && flags.isKnownByName();
    }

    /** An added member's ID does not derive from the token. */
    private boolean knowsOfCluster() {
        return disk.identity != null
                && (disk.mark == StopMark.LOST
                        || disk.identity.memberId() != flags.self().id());
    }

    private BootstrapStep approach(Map<URI, MembersResponse> own, Set<URI> withData) {
        List<Member> known =
                own.values().stream().flatMap(peer -> listed(peer).stream()).toList();
        Identity stored = disk.identity;
        if (stored != null && isUnusedIn(stored, own.values())) {
            return run(new Start(new Bootstrap(stored, List.of(), known)));
        }
        List<Map.Entry<URI, MembersResponse>> leaders = own.entrySet().stream()
                .filter(peer -> PeerResponses.isLeader(peer.getValue()))
                .toList();
        if (leaders.isEmpty()) {
            return reservedByEarlierRelease(own)
                    .map(this::run)
                    .orElseGet(() -> keepWaiting(known, noLeader(withData, own.values())));
        }
        MembersResponse leader = leaders.get(0).getValue();
        if (!leaders.stream().allMatch(other -> isSameServer(leader, other.getValue()))) {
            return keepWaiting(
                    known,
                    "several leaders respond: "
                            + leaders.stream().map(Map.Entry::getKey).toList());
        }
        if (reservedIn(leader).isEmpty()
                && own.values().stream()
                        .anyMatch(peer -> !peer.getAutomatic() && peer.getClusterId() == leader.getClusterId())) {
            return keepWaiting(known, JoinRule.NOT_OPTED_IN);
        }
        state = State.JOINING;
        joiningClusterId = leader.getClusterId();
        Member joiner = new Member(0, flags.self().name(), flags.self().peerUrls(), List.of(), true);
        MembersRequest request = MembersRequest.newBuilder()
                .setJoin(joiner.toProto())
                .setClusterId(joiningClusterId)
                .build();
        return new Poll(Set.of(leaders.get(0).getKey()), request, "");
    }

    /** The directory proves that this identity has not voted, and the cluster may need that vote to elect a leader. */
    private boolean isUnusedIn(Identity stored, Collection<MembersResponse> cluster) {
        return disk.mark == StopMark.NONE
                && !cluster.isEmpty()
                && cluster.stream()
                        .allMatch(peer -> hasStoredClusterId(peer)
                                && listed(peer).stream()
                                        .anyMatch(member ->
                                                member.id() == stored.memberId() && !Bootstrap.hasRun(member)));
    }

    /** Releases without auto report no leader. One member's list can be stale, so a majority of the voters must agree. */
    Optional<BootstrapStep> reservedByEarlierRelease(Map<URI, MembersResponse> own) {
        MembersResponse first = own.values().stream()
                .filter(PeerResponses::predatesAuto)
                .findFirst()
                .orElse(MembersResponse.getDefaultInstance());
        List<Member> listed = listed(first);
        List<Member> voters =
                listed.stream().filter(m -> !m.learner() && m.hasStarted()).toList();
        long responding = voters.stream()
                .filter(voter -> ClusterPeers.urls(voter).stream().anyMatch(own::containsKey))
                .count();
        return reservedIn(first)
                .filter(reserved -> responding > voters.size() / 2)
                .filter(reserved ->
                        own.values().stream().allMatch(peer -> reservedIn(peer).equals(Optional.of(reserved))))
                .map(reserved ->
                        new Start(new Bootstrap(new Identity(first.getClusterId(), reserved.id()), List.of(), listed)));
    }

    private static String noLeader(Set<URI> withData, Collection<MembersResponse> responses) {
        return "the members " + withData + " have data, but no leader that accepts new members. "
                + (responses.stream().anyMatch(PeerResponses::predatesAuto)
                        ? "Some run without --initial-cluster-state=auto. If they have a leader, run etcdctl member remove"
                                + " for this member's former ID, and then member add"
                        : "Start the other members. If a majority has lost its data, restore a backup, or start one member"
                                + " with --force-new-cluster");
    }

    private Poll keepWaiting(List<Member> listed, String reason) {
        state = State.WAITING;
        List<URI> contacts = new ArrayList<>(urlsOf(flags.initial()));
        contacts.addAll(new TreeSet<>(callers.keySet()));
        contacts.addAll(urlsOf(disk.peers));
        contacts.addAll(urlsOf(listed));
        if (!checksOwnName()) {
            contacts.removeAll(ClusterPeers.urls(flags.self()));
        }
        String ignored = strangers.isEmpty() || reason.isEmpty()
                ? ""
                : "; ignoring " + strangers + ", whose cluster is not that of --initial-cluster and its token";
        return poll(contacts, reason + ignored);
    }

    // JOINING

    private BootstrapStep decideJoin(Map<URI, MembersResponse> responses) {
        MembersResponse response = responses.values().stream().findFirst().orElse(null);
        if (response == null || response.getClusterId() != joiningClusterId) {
            return keepWaiting(List.of(), "the leader has not responded");
        }
        List<Member> listed = listed(response);
        return response.getJoinedId() == 0
                ? keepWaiting(listed, "the leader cannot add this member yet: " + response.getJoinRefusal())
                : run(new Start(
                        new Bootstrap(new Identity(joiningClusterId, response.getJoinedId()), List.of(), listed)));
    }

    // RUNNING

    /**
     * Call about once a second while the member serves clients and has a leader.
     *
     * @return whether {@link #polls} may have any
     */
    synchronized boolean served(List<Member> listed, long now) {
        service.served(now);
        return flags.automatic()
                && (!recentCallers(now).isEmpty() || !dueUnlisted(listed, now).isEmpty());
    }

    /** The value for {@link Disk#served}, if the member stopped now. */
    synchronized List<Long> serviceSoFar(long now) {
        return service.stopped(now);
    }

    private Set<URI> recentCallers(long now) {
        callers.values().removeIf(called -> now - called > UNLISTED_INTERVAL);
        return callers.keySet();
    }

    private List<Member> dueUnlisted(List<Member> listed, long now) {
        return now - unlistedPolledAt < UNLISTED_INTERVAL
                ? List.of()
                : flags.otherInitialMembers().stream()
                        .filter(initial -> listed.stream().noneMatch(member -> overlap(member, initial)))
                        .toList();
    }

    /**
     * Completes the response of a running member.
     *
     * @param facts its cluster ID, member list, history and whether it is provisional
     * @param writable whether it serves clients and has a leader
     */
    synchronized MembersResponse describe(MembersResponse facts, long memberId, boolean writable, long now) {
        MembersResponse.Builder response = flags.describe(memberId).mergeFrom(facts);
        if (writable && state == State.RUNNING && Precedence.competes(flags, response.build())) {
            service.served(now);
            response.setServingMillis(service.age(now));
        }
        return response.addAllEarlierMillis(service.earlier(now)).build();
    }

    /** The polls that can find a second cluster. A healthy cluster that lists all its initial members needs none. */
    synchronized List<Poll> polls(MembersResponse own, long now) {
        polledAt = now;
        List<Poll> polls = new ArrayList<>();
        List<Member> unlisted = dueUnlisted(listed(own), now);
        unlistedPolledAt = now - unlistedPolledAt < UNLISTED_INTERVAL ? unlistedPolledAt : now;
        if (!Precedence.competes(flags, own)) {
            return polls;
        }
        if (!unlisted.isEmpty()) {
            // They have no other way to learn of this cluster.
            MembersRequest introduction = MembersRequest.newBuilder()
                    .addAllFromUrls(flags.self().peerUrls())
                    .build();
            polls.add(new Poll(new LinkedHashSet<>(urlsOf(unlisted)), introduction, ""));
        }
        if (!recentCallers(now).isEmpty() || !polls.isEmpty()) {
            List<URI> contacts = new ArrayList<>(new TreeSet<>(callers.keySet()));
            contacts.addAll(urlsOf(listed(own)));
            // First, so that this cluster's age is never newer than the other's.
            polls.add(0, poll(contacts, ""));
        }
        return polls;
    }

    /**
     * Compares this member's cluster, which has a leader, with the responses to its {@link #polls}.
     *
     * @param own its own response from before the polls
     * @param removed whether its cluster has removed a member
     */
    synchronized Optional<Exit> compare(
            MembersResponse own, Map<URI, MembersResponse> responses, LongPredicate removed, long now) {
        // Stale DNS can lead to a server of another installation that has the same flags.
        List<MembersResponse> reached = responses.entrySet().stream()
                .filter(peer -> responder(peer.getValue()).peerUrls().stream()
                        .anyMatch(peer.getKey().toString()::equalsIgnoreCase))
                .map(Map.Entry::getValue)
                .toList();
        return Precedence.winner(flags, own, now - polledAt, reached, removed)
                .map(winner -> exit(
                        own.getProvisional() ? StopMark.LOST : StopMark.SUPERSEDED,
                        mismatch("a second cluster under one configuration, and " + winner + " serves the first")));
    }

    /** @param needed whether Raft may still need the member to commit its removal, after a restart */
    synchronized Exit removed(boolean needed) {
        return exit(needed ? StopMark.NONE : StopMark.REMOVED, REMOVED);
    }

    /**
     * A peer knows that this member has served, but the directory does not.
     *
     * @param startedEmpty whether this start found no data
     */
    synchronized Exit lostData(long memberId, boolean startedEmpty, boolean foundedAlone) {
        // Otherwise the next start would serve without asking a peer, or would resume instead of joining.
        boolean lasting = startedEmpty && (foundedAlone || flags.automatic());
        return exit(lasting ? StopMark.LOST : StopMark.NONE, dataIsGone(memberId));
    }

    /** The leader would later overwrite the state with a snapshot, so the member must stay out. */
    synchronized Exit contradicted(String contradiction) {
        return exit(
                StopMark.SUPERSEDED,
                mismatch("writes that its leader lacks (" + contradiction
                        + "), probably because an older copy of a member has formed a quorum"));
    }

    /** @param others the running voters that have another history */
    synchronized Optional<Exit> outvoted(@Nullable ClusterIdentityClaim own, int voters, List<String> others) {
        return others.isEmpty() || voters - others.size() > voters / 2
                ? Optional.empty()
                : Optional.of(exit(
                        StopMark.NONE,
                        mismatch(own + ", but the members " + others
                                + " have another, so they were started empty, restored or forced without it")));
    }

    // Helpers

    private BootstrapStep run(BootstrapStep step) {
        state = State.RUNNING;
        callers.clear();
        if (!step.equals(new Resume(false))) {
            service = new ServiceRecord(List.of(), 0);
        }
        return step;
    }

    private Exit exit(StopMark mark, String reason) {
        state = State.EXITED;
        return new Exit(mark, reason);
    }

    private static Poll poll(List<URI> contacts, String reason) {
        Set<URI> limited = new LinkedHashSet<>(
                contacts.stream().distinct().limit(MAX_CONTACTS).toList());
        return new Poll(limited, MembersRequest.getDefaultInstance(), reason);
    }

    private Identity founding() {
        return new Identity(flags.clusterId(), flags.self().id());
    }

    private boolean hasStoredClusterId(MembersResponse response) {
        return disk.identity != null && disk.identity.clusterId() == response.getClusterId();
    }

    private Optional<Member> reservedIn(MembersResponse response) {
        return flags.seatIn(response).filter(member -> JoinRule.isReservedFor(member, flags.self()));
    }

    private static boolean isSameServer(MembersResponse first, MembersResponse second) {
        return PeerResponses.haveSameHistory(first, second)
                && first.getResponder().equals(second.getResponder())
                && first.getMembersList().equals(second.getMembersList());
    }

    private static String dataIsGone(long member) {
        return String.valueOf(Bootstrap.dataIsGone(member).getMessage());
    }

    private static String mismatch(String has) {
        return "history mismatch: this member has " + has
                + ". Its keys and log are unchanged. To keep this member's data,"
                + " stop the others, set their data aside, and start this one with --force-new-cluster. To keep theirs, set"
                + " this member's data aside and replace it";
    }
}
