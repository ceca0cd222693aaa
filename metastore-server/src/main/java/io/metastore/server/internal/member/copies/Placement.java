package io.metastore.server.internal.member.copies;

import static io.metastore.server.internal.member.MemberLists.urlsOf;

import io.metastore.server.internal.base.data.PeerUrlFile;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.member.Bootstrap;
import io.metastore.server.internal.member.BootstrapFlags;
import io.metastore.server.internal.member.BootstrapStep;
import io.metastore.server.internal.member.BootstrapStep.Exit;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.BootstrapStep.Run;
import io.metastore.server.internal.member.Callers;
import io.metastore.server.internal.member.MemberLists;
import io.metastore.server.internal.member.MemberReport;
import io.metastore.server.internal.member.peers.PollLoop;
import io.metastore.server.internal.member.timeline.RelatedClusters;
import io.metastore.server.internal.net.peer.PeerHeaders;
import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a server with data is the member that its directory names, or a copy of that member.
 *
 * <p>It is the member if it runs at a peer URL that the newest member list has for it: its flags name that URL, or the URL
 * leads to this process, as its own poll or a peer's call shows. A copy introduces itself to no running member, and waits until a
 * member update makes it the member. A cluster's only voter needs no peer, and runs anywhere. A removed member exits at any URL.
 *
 * <p>A copy can always be forced. The member itself cannot, while another member of its cluster is running.
 *
 * <p>With {@code --membership-checks=false}, the server polls nobody: it is the member at any URL, and every force acts.
 *
 * <p>It does no I/O and reads no clock. Times are in milliseconds. Only the methods that event loops call are
 * thread-safe.
 *
 * <p>A poll of its own URL is not enough, because a host can resolve its own name to a loopback address. That is why a
 * peer's handshake also counts, if it says that the peer has dialed the listed URL.
 */
public class Placement implements PollLoop.Rules {
    /**
     * Where the flags put this server.
     *
     * @param urls those that count as its place
     * @param advertised {@code --initial-advertise-peer-urls}; empty unless it is set
     * @param fallback the same flag or its default
     * @param listening the URLs of the peer listeners that a peer could dial, unless the advertised ones say that
     */
    public record Flagged(List<URI> urls, List<URI> advertised, List<URI> fallback, List<URI> listening) {}

    private final BootstrapFlags flags;
    private final Flagged flagged;
    private final MemberReport stored;
    private final long storedUrlsIndex;
    private final boolean forces;
    private final long process;
    private final long self;
    private final Callers callers = new Callers(Callers.REDIAL);
    /** The servers that a poll has reached, and whose peer secret this one lacks. They may be members with later writes. */
    private final Set<URI> withOtherSecret = new TreeSet<>();

    private Set<URI> polled = Set.of();
    private Map<URI, PeerHeaders> greetings = Map.of();
    private volatile Witnesses witnesses = new Witnesses(List.of(), 0, Set.of(), new AtomicBoolean());

    /**
     * The peers whose call proves that this server is at the member's place. Suppose that m1 has moved from A to B, and
     * m2 has missed the update. Then m2 still dials A, where m1's old directory may run, so m2 is no witness.
     *
     * @param listed the member's URLs in the newest list of the latest poll
     * @param index the applied index of that list
     * @param peers those whose lists agreed with it
     * @param dialed whether one of them has since reached this server at one of those URLs, or at one that it has stored later
     */
    private record Witnesses(List<URI> listed, long index, Set<Long> peers, AtomicBoolean dialed) {}

    /**
     * @param stored the directory's cluster ID, timeline, members and applied index, with this server as the responder
     * @param storedUrlsIndex see {@link PeerUrlFile#index}
     * @param process a random number other than 0
     */
    public Placement(
            BootstrapFlags flags,
            Flagged flagged,
            MemberReport stored,
            long storedUrlsIndex,
            boolean forces,
            long process) {
        this.flags = flags;
        this.flagged = flagged;
        this.stored = stored;
        this.storedUrlsIndex = storedUrlsIndex;
        this.forces = forces;
        this.process = process;
        this.self = stored.id();
    }

    /** The first step. A member that restarts with its usual flags polls nobody. */
    public BootstrapStep open(long now) {
        Run run = runBy(stored, Map.of());
        if (!flags.checks()) {
            if (forces) {
                return isCopy(run, Map.of()) ? run.asCopy() : new Run(run.listed(), run.listed());
            }
            return run.confirmed().isEmpty() ? run.asMoved() : run;
        }
        boolean alone = stored.members().stream().allMatch(member -> member.id() == self);
        return !forces && (alone || (!run.confirmed().isEmpty() && !claimsNewUrls(run))) ? run : poll(stored, "", now);
    }

    /** The response to a poll meanwhile. It lists no members, because its list may be that of a copy. */
    @Override
    public MemberReport describe(long now) {
        return stored.with(message -> message.clearMembers().setStartingProcess(process));
    }

    /** Reports a caller, which may be a member that the stored list lacks. */
    @Override
    public void called(List<URI> urls, long now) {
        callers.add(urls, now);
    }

    @Override
    public void dialed(PeerHeaders caller, long now) {
        PollLoop.Rules.super.dialed(caller, now);
        Witnesses latest = witnesses;
        boolean knowsOfLaterUpdate =
                storedUrlsIndex != 0 && caller.toUrlListedAt() > Math.max(storedUrlsIndex, latest.index);
        if (caller.clusterId() == stored.clusterId()
                && caller.to() == self
                && (caller.hasDialed(latest.listed) || knowsOfLaterUpdate)
                && latest.peers.contains(caller.from())) {
            latest.dialed.set(true);
        }
    }

    @Override
    public void lacksSecretOf(Set<URI> servers) {
        withOtherSecret.addAll(servers);
    }

    /** A copy can wait for days, and each poll costs the original's members a TLS handshake. */
    @Override
    public Duration pause(Duration electionTimeout) {
        return electionTimeout.multipliedBy(2);
    }

    @Override
    public BootstrapStep polled(Map<URI, MemberReport> all, long now) {
        // This member announces the URLs of the newest list, and its peers dial them. So a stranger must not supply
        // that list.
        Map<URI, MemberReport> responses = flags.verifiesCallers().getAsBoolean()
                ? all
                : Callers.vouchedBy(MemberLists.union(stored.members(), flags.initial()), all);
        MemberReport newest = responses.values().stream()
                .filter(peer -> stored.hasTimelineOf(peer) && !peer.urlsOf(self).isEmpty())
                .filter(peer -> !peer.isOlderThan(stored))
                .filter(peer -> peer.appliedIndex() >= storedUrlsIndex)
                .max(Comparator.comparingLong(MemberReport::appliedIndex))
                .orElse(stored);
        Run run = runBy(newest, responses);
        boolean reached = witnesses.dialed.get() && witnesses.listed.equals(run.listed());
        witnesses = witnessesOf(newest, responses);
        greetings = greetingsTo(newest, responses);
        if (!forces && run.confirmed().isEmpty() && showsRemoval(newest, responses)) {
            // Without a mark: m2's list may lack m1 only because m2 has not applied its addition yet.
            return new Exit(StopMark.NONE, Bootstrap.REMOVED);
        }
        if (run.confirmed().isEmpty()
                && run.listed().stream().noneMatch(polled::contains)
                && !run.listed().isEmpty()) {
            return poll(newest, "", now);
        }
        if (forces) {
            return isCopy(run, responses) ? run.asCopy() : guardForce(run, all.values());
        }
        Optional<URI> original = originalAmong(responses);
        if (original.isPresent() && (!run.confirmed().isEmpty() || reached)) {
            String member = "member " + Long.toHexString(self);
            return poll(
                    newest,
                    PeerUrls.overlap(List.of(original.get()), run.listed())
                            ? member + " runs at its peer URL " + original.get()
                                    + ", so this server is a copy. Stop it, or give it other --initial-advertise-peer-urls and --force-new-cluster"
                                    + flags.checksHint()
                            : member + " has moved here, but still runs at " + original.get() + "; stop it there"
                                    + flags.checksHint(),
                    now);
        }
        if (run.confirmed().isEmpty() && reached) {
            return run.asMoved();
        }
        if (!run.confirmed().isEmpty() && othersAreAQuorum(newest, responses)) {
            return run.asCopy(); // with a quorum, only a member update gives a member other URLs
        }
        if (!run.confirmed().isEmpty() && anyServes(responses)) {
            // Either this poll has missed a voter, or the leader has not yet noticed that it has lost its quorum.
            boolean dialed = run.listed().stream().anyMatch(url -> isThisProcess(responses.get(url)));
            return dialed || !claimsNewUrls(run)
                    ? run.asCopy()
                    : poll(
                            newest,
                            "the cluster serves without this server. If member " + Long.toHexString(self)
                                    + " has moved here, run etcdctl member update" + flags.checksHint(),
                            now);
        }
        // The directory may not have this member's URLs. Its peers then check them in the handshake.
        if (run.listed().isEmpty() || !run.confirmed().isEmpty() || isOnlyVoter(newest)) {
            return run;
        }
        return poll(
                newest,
                "the cluster has " + run.listed() + " for member " + Long.toHexString(self)
                        + ", but this server runs at " + flagged.urls
                        + ", so it may be a copy. If the member has moved, run etcdctl member update; if that needs this member's vote,"
                        + " first put both URLs in --initial-advertise-peer-urls. If it has not moved, set that flag to the listed URL."
                        + " If its peers have moved or were replaced, name a running member in --initial-cluster."
                        + " To use a copy as a cluster of its own, add --force-new-cluster" + flags.checksHint(),
                now);
    }

    public boolean isOnlyVoter(MemberReport list) {
        return list.voters().stream().allMatch(voter -> voter.id() == self);
    }

    /**
     * Whether this member was removed. For m1 that holds if m2 serves at its own listed URL, and m2's list lacks m1 and
     * is not older than any list that has m1.
     */
    public boolean showsRemoval(MemberReport newest, Map<URI, MemberReport> responses) {
        return responses.entrySet().stream()
                .anyMatch(peer -> peer.getValue().serving()
                        && !peer.getValue().isOlderThan(newest)
                        && peer.getValue().find(self).isEmpty()
                        && stored.hasTimelineOf(peer.getValue())
                        && PeerUrls.overlap(
                                List.of(peer.getKey()),
                                peer.getValue().urlsOf(peer.getValue().id())));
    }

    /**
     * If m2 restarts with the memory engine, it has no list and dials m1 at the URL in its {@link PeerUrlFile}. It
     * still counts, because its call names that URL, and the log index as of which it has stored it.
     */
    private Witnesses witnessesOf(MemberReport newest, Map<URI, MemberReport> responses) {
        List<URI> listed = newest.urlsOf(self);
        Set<Long> peers = new HashSet<>();
        responses.values().forEach(peer -> {
            List<URI> theirs = (peer.members().isEmpty() ? stored : peer).urlsOf(self);
            if (stored.hasTimelineOf(peer) && peer.id() != self && PeerUrls.overlap(theirs, listed)) {
                peers.add(peer.id());
            }
        });
        return new Witnesses(listed, newest.appliedIndex(), peers, new AtomicBoolean());
    }

    /**
     * If m1 and m2 both wait for a call that proves their place, neither would dial the other. So m1 sends m2 a
     * handshake.
     *
     * <p>The handshake has only m1's listed URL, so m2 cannot learn a copy's from it. If m2 has a newer list it gets
     * none, because m1 may be dialing a URL that m2 has left.
     */
    public Map<URI, PeerHeaders> greetingsTo(MemberReport newest, Map<URI, MemberReport> responses) {
        List<URI> from = newest.urlsOf(self).stream().limit(1).toList();
        Map<URI, PeerHeaders> handshakes = new LinkedHashMap<>();
        responses.forEach((url, peer) -> {
            if (!from.isEmpty()
                    && peer.waitsForPlace()
                    && peer.id() != self
                    && stored.hasTimelineOf(peer)
                    && !newest.isOlderThan(peer)
                    && newest.urlsOf(peer.id()).contains(url)) {
                handshakes.put(
                        url,
                        new PeerHeaders(
                                stored.clusterId(),
                                self,
                                peer.id(),
                                from,
                                false,
                                stored.timeline(),
                                stored.appliedIndex(),
                                url,
                                0,
                                null));
            }
        });
        return handshakes;
    }

    private Run runBy(MemberReport list, Map<URI, MemberReport> responses) {
        List<URI> listed = list.urlsOf(self);
        return new Run(
                listed,
                listed.stream()
                        .filter(url ->
                                PeerUrls.overlap(List.of(url), flagged.urls) || isThisProcess(responses.get(url)))
                        .toList());
    }

    /**
     * Whether the flags add URLs to the listed ones. If m1 moves from A to B and m2 cannot commit the update without
     * it, m1 advertises both.
     */
    private boolean claimsNewUrls(Run run) {
        return !flagged.advertised.isEmpty()
                && flagged.urls.stream().anyMatch(url -> !PeerUrls.overlap(List.of(url), run.listed()));
    }

    private boolean anyServes(Map<URI, MemberReport> responses) {
        return responses.values().stream().anyMatch(peer -> stored.hasTimelineOf(peer) && peer.serving());
    }

    /** Counts running voters, and not whether they serve: that lags behind every loss and election of a leader. */
    private boolean othersAreAQuorum(MemberReport newest, Map<URI, MemberReport> responses) {
        List<Member> voters = newest.voters();
        long running = voters.stream()
                .filter(voter -> voter.id() != self)
                .filter(voter -> responses.entrySet().stream()
                        .anyMatch(response -> runsAs(voter, response.getKey(), response.getValue())))
                .count();
        return running > voters.size() / 2;
    }

    /** If m2 responds at B but does not claim B, no peer dials it there, so it does not count as running. */
    private boolean runsAs(Member member, URI polledUrl, MemberReport response) {
        return !response.waitsForPlace()
                && stored.hasTimelineOf(response)
                && response.id() == member.id()
                && PeerUrls.overlap(List.of(polledUrl), response.urls());
    }

    /** Default flags prove nothing: an operator often forces a member with no more than its data directory. */
    private boolean isCopy(Run run, Map<URI, MemberReport> responses) {
        return originalAmong(responses).isPresent()
                || (!flagged.advertised.isEmpty()
                        && !run.listed().isEmpty()
                        && run.confirmed().isEmpty());
    }

    /** The URL of another process that runs as this member. */
    private Optional<URI> originalAmong(Map<URI, MemberReport> responses) {
        return responses.entrySet().stream()
                .filter(peer -> !peer.getValue().waitsForPlace()
                        && peer.getValue().id() == self
                        && stored.hasTimelineOf(peer.getValue())
                        && peer.getValue().urls().contains(peer.getKey()))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    /**
     * Refuses to force m1 while m2 runs. Even without a leader, m2 may have later writes, or get a quorum when m3
     * restarts.
     */
    public BootstrapStep guardForce(Run run, Collection<MemberReport> responses) {
        Member here = stored.responder().withPeerUrls(Bootstrap.texts(MemberLists.union(stored.urls(), run.listed())));
        MemberReport own = stored.with(message -> message.setResponder(here.toProto()));
        List<String> running = responses.stream()
                .filter(peer -> !isThisProcess(peer))
                .filter(peer -> own.hasTimelineOf(peer)
                        || (!peer.provisional() && RelatedClusters.areRelated(flags, own, peer)))
                .map(peer -> peer.responder().name())
                .distinct()
                .collect(Collectors.toCollection(ArrayList::new));
        urlsOf(stored.members()).stream()
                .filter(withOtherSecret::contains)
                .forEach(url -> running.add(url + ", whose --peer-secret-file this server lacks"));
        return running.isEmpty()
                ? run
                : new Exit(
                        StopMark.NONE,
                        "cannot force a new cluster: other members are running " + running + ", and their latest writes"
                                + " would be lost. The next start ignores --force-new-cluster. To force anyway, stop them,"
                                + " and delete the file member/forced. To force a copy, delete that file and give it other"
                                + " --initial-advertise-peer-urls" + flags.checksHint());
    }

    private boolean isThisProcess(@Nullable MemberReport response) {
        return response != null && response.waitingProcess() == process;
    }

    private Poll poll(MemberReport newest, String reason, long now) {
        List<URI> contacts = new ArrayList<>(newest.urlsOf(self));
        contacts.addAll(urlsOf(newest.members()));
        contacts.addAll(urlsOf(stored.members()));
        contacts.addAll(urlsOf(flags.initial()));
        contacts.addAll(callers.recent(now));
        Poll poll = Poll.of(contacts, reason);
        polled = poll.contacts();
        return new Poll(polled, poll.request(), reason, greetings);
    }
}
