package io.metastore.server.internal.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.peers.PeerPort;
import io.metastore.server.internal.net.peer.ClusterKey;
import io.metastore.server.internal.net.peer.ClusterView;
import io.metastore.server.internal.net.peer.Handshake;
import io.metastore.server.internal.net.peer.KeyExchange;
import io.metastore.server.internal.net.peer.PeerHeaders;
import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;

/** DNS and the peer ports of {@link SimulatedPods}: delivers polls, and calls to the real {@link Handshake}. */
final class SimulatedNetwork {
    /** Parsing would take a third of the simulation's time. */
    private static final Map<List<String>, List<URI>> PARSED = new ConcurrentHashMap<>();

    /** Knows every ID and URL, and offers the oldest possible key. */
    private static final KeyExchange STRANGER = new KeyExchange(ClusterKey.random(0), key -> {});

    final Map<String, Integer> dns = new HashMap<>();
    /** The polls of serving members that have reached no server, by caller and URL. */
    final Map<String, Integer> unanswered = new HashMap<>();

    boolean losesMessages;
    /** A pod that reaches no other, or null. */
    SimulatedPod cutOff;
    /** A fault in the handshake, which {@code StopRules} must survive: forced clusters report their dropped members as removed. */
    boolean forcesReportRemovals;

    private final SimulatedPods world;
    private long createdKeys;

    SimulatedNetwork(SimulatedPods world) {
        this.world = world;
    }

    SimulatedPod resolve(URI url) {
        Integer address = dns.get(url.toString());
        for (SimulatedPod pod : world.pods) {
            if (address != null && pod.address == address && pod.process != null) {
                return pod;
            }
        }
        return null;
    }

    /** Names can resolve differently on each host. */
    private SimulatedPod resolveOn(SimulatedPod caller, URI url) {
        return caller.resolvesItselfLocally && url.equals(caller.url) ? null : resolve(url);
    }

    /** Attempts a connection. Each side that is starting learns of a refusal for the secret, as far as the real one can. */
    private boolean connects(SimulatedPod caller, URI url, SimulatedPod target) {
        if (target == null || (caller == cutOff) != (target == cutOff)) {
            return false;
        }
        if (caller.secret == target.secret) {
            return true;
        }
        if (!target.runs()) {
            target.process.starting.refusedCallerForSecret(world.now);
        }
        if (caller.process != null && !caller.runs() && target.secret != SimulatedPod.NO_SECRET) {
            caller.process.starting.lacksSecretOf(Set.of(url));
        }
        return false;
    }

    boolean isReliable() {
        return !losesMessages && cutOff == null;
    }

    // Polls

    Map<URI, MembersResponse> ask(SimulatedPod caller, Poll poll) {
        Map<URI, MembersResponse> responses = new LinkedHashMap<>();
        poll.greetings().forEach((url, headers) -> {
            SimulatedPod target = resolve(url);
            if (connects(caller, url, target) && !target.runs()) {
                target.process.starting.dialed(headers, world.now);
            }
        });
        for (URI url : poll.contacts()) {
            SimulatedPod target = resolveOn(caller, url);
            // With new, a removed sole founder listens only briefly, so it is called every second.
            boolean founder = !caller.process.flags.automatic()
                    && caller.volume.former.isEmpty()
                    && MemberLists.urlsOf(caller.volume.soleFounder).contains(url);
            if (target == null && caller.serves() && !founder) {
                unanswered.merge(caller + " to " + url, 1, Integer::sum);
            }
            if (connects(caller, url, target) && !isLost()) {
                MembersResponse response = respond(target, poll.request());
                if (!isLost()) {
                    responses.put(url, response);
                }
            }
        }
        return responses;
    }

    private boolean isLost() {
        return losesMessages && world.random.nextInt(5) == 0;
    }

    private MembersResponse respond(SimulatedPod pod, MembersRequest request) {
        if (!pod.runs()) {
            pod.process.starting.called(PeerPort.callerOf(request), world.now);
            return pod.process.starting.describe(world.now).message();
        }
        pod.process.machine.metOtherCluster(PeerPort.callerOf(request));
        MembersResponse.Builder response = MembersResponse.newBuilder();
        boolean leads = pod.process.leader == pod && pod.serves();
        boolean meant = request.getClusterId() == pod.volume.identity.clusterId();
        if (request.hasJoin() && meant && leads) {
            response.setJoinedId(world.raft.admit(pod, Member.fromProto(request.getJoin())));
        }
        response.mergeFrom(pod.process.machine.respond()).setLeader(leads);
        return response.build();
    }

    // Handshakes

    /** Also opens the pod's cluster key. The clocks disagree, so a new key can pass for the oldest. */
    Handshake handshakeOf(SimulatedPod pod) {
        SimulatedPod.Volume volume = pod.volume;
        if (pod.process.forces) {
            volume.key = null;
        }
        ClusterKey key =
                volume.key != null ? volume.key : ClusterKey.random(++createdKeys + (createdKeys % 5 == 0 ? 0 : 2));
        pod.process.keys = new KeyExchange(key, shared -> volume.key = shared);
        return world.fault.handshake(pod, new View(pod));
    }

    /** Handshakes are retried many times in a round, so they are never lost. The second pass dials new callers back. */
    void connect() {
        for (SimulatedPod pod : world.pods) {
            if (pod.runs()) {
                pod.process.links.clear();
                pod.process.otherHistories.clear();
                pod.process.host.removed().forEach(pod.process.handshake::refuse);
            }
        }
        world.pods.forEach(this::dialAll);
        world.pods.stream()
                .filter(pod -> pod.runs() && pod.process.hasNewCaller)
                .forEach(this::dialAll);
    }

    private void dialAll(SimulatedPod pod) {
        if (pod.runs()) {
            pod.process.hasNewCaller = false;
            addressesOf(pod).forEach((member, urls) -> urls.forEach(url -> dial(pod, member, url)));
        }
    }

    private static Map<Long, List<URI>> addressesOf(SimulatedPod pod) {
        Map<Long, List<URI>> addresses = new TreeMap<>();
        if (!pod.process.seat.isDisplacedIn(pod.volume.members())) {
            pod.volume.members().forEach(member -> addresses.put(member.id(), urls(member)));
        }
        pod.process.announced.forEach((member, urls) -> addresses.merge(
                member, urls, (listed, same) -> listed.equals(urls) ? listed : MemberLists.union(listed, urls)));
        addresses
                .keySet()
                .removeIf(id -> id == pod.id()
                        || (pod.volume.log != null && pod.volume.log.removed().contains(id)));
        return addresses;
    }

    private static List<URI> urls(Member member) {
        return PARSED.computeIfAbsent(member.peerUrls(), texts -> PeerUrls.of(member));
    }

    private void dial(SimulatedPod caller, long member, URI url) {
        SimulatedPod target = resolve(url);
        if (!connects(caller, url, target) || !caller.runs() || caller.process.links.containsKey(member)) {
            return;
        }
        PeerHeaders headers = caller.process.handshake.headersTo(member, url);
        if (!target.runs()) {
            target.process.starting.dialed(headers, world.now);
            return;
        }
        target.process.machine.dialed(headers);
        if (forcesReportRemovals && hasDropped(target, caller)) {
            target.process.machine.metOtherCluster(headers.fromUrls());
            caller.process.machine.metOtherCluster(List.of(url));
            caller.process.machine.reportedRemoved(url);
            return;
        }
        Status refusal = target.process.handshake.refusalOf(headers);
        if (refusal == null && !exchangeKeys(caller, url, target)) {
            return;
        }
        if (refusal == null) {
            caller.process.links.put(member, target);
            List<URI> earlier = target.process.announced.put(headers.from(), headers.fromUrls());
            target.process.hasNewCaller |= !headers.fromUrls().equals(earlier);
            return;
        }
        Handshake.Kind kind = Handshake.kindOf(refusal);
        if (kind == Handshake.Kind.REMOVED) {
            caller.process.machine.reportedRemoved(url);
        } else if (kind != Handshake.Kind.OTHER && caller.runs()) {
            caller.process.machine.metOtherCluster(List.of(url));
            if (kind == Handshake.Kind.OTHER_TIMELINE) {
                caller.process.otherHistories.add(member);
            }
        }
    }

    /** Returns whether the target accepts the caller's key, if necessary after it has dialed back. A stranger calls first. */
    private boolean exchangeKeys(SimulatedPod caller, URI url, SimulatedPod target) {
        if (caller.volume.key != null && caller.volume.key.equals(target.volume.key)) {
            return true; // signing would double the simulation's time
        }
        PeerHeaders forged = STRANGER.sign(caller.process.handshake.headersTo(target.id(), url), true, true);
        assertThat(accepts(target, forged)).as("%s accepts a stranger", target).isFalse();
        for (int attempt = 0; attempt < 2; attempt++) {
            if (accepts(target, signed(caller, target.id(), url))) {
                return true;
            }
            for (URI back : addressesOf(target).getOrDefault(caller.id(), List.of())) {
                if (resolve(back) == caller) {
                    var unused = accepts(caller, signed(target, caller.id(), back));
                }
            }
        }
        return false;
    }

    private static PeerHeaders signed(SimulatedPod caller, long member, URI url) {
        boolean listed = caller.volume.members().stream()
                .anyMatch(one -> one.id() == member && urls(one).contains(url));
        return caller.process.keys.sign(caller.process.handshake.headersTo(member, url), listed, false);
    }

    private static boolean accepts(SimulatedPod pod, PeerHeaders caller) {
        boolean listed = pod.volume.members().stream().anyMatch(one -> one.id() == caller.from());
        KeyExchange.Verdict verdict = pod.process.keys.check(caller, listed, false);
        return verdict == KeyExchange.Verdict.PROVEN || verdict == KeyExchange.Verdict.ADOPTED;
    }

    private static boolean hasDropped(SimulatedPod forced, SimulatedPod caller) {
        return forced.volume.log != null
                && caller.volume.log != null
                && forced.volume.log.historyId() != caller.volume.log.historyId()
                && forced.volume.identity.clusterId() == caller.volume.identity.clusterId()
                && forced.volume.log.dropped().stream().anyMatch(member -> member.id() == caller.id());
    }

    /**
     * With {@link #forcesReportRemovals}, a joining member dials the members of each list that it replays. Those that accept it dial back,
     * when it has applied their removal.
     */
    void replayOldList(SimulatedPod joiner, SimulatedLog log) {
        for (Member member : forcesReportRemovals ? log.dropped() : List.<Member>of()) {
            SimulatedPod old = resolve(urls(member).get(0));
            if (old != null
                    && connects(joiner, old.url, old)
                    && old.runs()
                    && old.volume.log != null
                    && old.process.handshake.refusalOf(joiner.process.handshake.headersTo(member.id(), old.url))
                            == null) {
                old.process.machine.reportedRemoved(joiner.url);
            }
        }
    }

    private final class View implements ClusterView {
        private final SimulatedPod pod;

        View(SimulatedPod pod) {
            this.pod = pod;
        }

        @Override
        public long storedIndexOf(long member, URI url) {
            boolean stored = pod.volume.members().stream()
                    .anyMatch(one -> one.id() == member && urls(one).contains(url));
            return stored && pod.volume.log != null && pod.applied() == null ? pod.volume.log.index() : 0;
        }

        @Override
        public boolean isAlone() {
            return pod.applied() != null && pod.applied().members().stream().allMatch(one -> one.id() == pod.id());
        }

        @Override
        public boolean wasRemoved(long member) {
            return pod.process.host.removed().contains(member);
        }

        @Override
        public MembersResponse members() {
            return pod.process.machine.respond();
        }

        @Override
        public List<URI> urlsOf(long member) {
            return listed(member).stream().flatMap(one -> urls(one).stream()).toList();
        }

        @Override
        public long appliedIndex() {
            return pod.process.host.appliedIndex();
        }

        @Override
        public List<URI> updatedUrls() {
            return pod.process.machine.furtherUrls(urlsOf(pod.id()));
        }

        @Override
        public TimelineClaim timeline() {
            return pod.process.history.keeper.claim();
        }

        @Override
        public boolean hasServed(long member) {
            return listed(member).stream().anyMatch(Bootstrap::hasRun);
        }

        /** A model of {@code DataLossDetector}. */
        @Override
        public boolean remembersServing(long reporter) {
            boolean lost = !pod.volume.served
                    || (pod.isYoungAndAlone(world.now) && listed(reporter).isEmpty());
            if (lost) {
                world.exit(
                        pod,
                        world.stopRules.lostData(
                                pod.id(),
                                pod.process.startedEmpty && (pod.foundedAlone() || pod.process.flags.automatic())));
            }
            return !lost;
        }

        @Override
        public void servedInOtherTimeline(long reporter) {
            if (pod.process.startedEmpty) {
                var unused = remembersServing(reporter);
            }
        }

        @Override
        public void metOtherCluster(List<URI> urls) {
            pod.process.machine.metOtherCluster(urls);
        }

        private List<Member> listed(long member) {
            return pod.applied() == null
                    ? List.of()
                    : pod.applied().find(member).stream().toList();
        }
    }
}
