package io.metastore.server.internal.member.copies;

import static io.metastore.server.internal.member.MemberLists.union;

import com.google.common.net.InetAddresses;
import io.metastore.server.config.Flag;
import io.metastore.server.config.Listener;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.config.value.HostPort;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.data.PeerUrlFile;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.member.BootstrapFlags;
import io.metastore.server.internal.member.BootstrapStep;
import io.metastore.server.internal.member.BootstrapStep.Exit;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.BootstrapStep.Run;
import io.metastore.server.internal.member.MemberReport;
import io.metastore.server.internal.member.Seat;
import io.metastore.server.internal.member.founding.BootstrapDriver;
import io.metastore.server.internal.member.peers.PollLoop;
import io.metastore.server.internal.member.timeline.TimelineDriver;
import io.metastore.server.internal.member.timeline.TimelineFile;
import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.URI;
import java.nio.file.Files;
import java.security.SecureRandom;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries out the steps of {@link Placement}, once the state is open. Confined to the starting thread. */
public final class PlacementDriver {
    private static final Logger LOG = LoggerFactory.getLogger(PlacementDriver.class);
    private static final List<URI> UNSET = List.of(URI.create(Flag.INITIAL_ADVERTISE_PEER_URLS.defaultValue()));

    private final ServerConfig config;
    private final DataDirectory data;
    private final Identity identity;
    private final boolean forced;
    private final Runnable onRemoved;

    private final List<Member> members;
    private final List<URI> advertised;
    private final Seating seating;
    private final Placement placement;
    private final BootstrapStep first;

    /** Null unless this is the first start after a restore in the place of an old member. */
    private final @Nullable MemberReport restored;

    /** @param restored whether this is the first start after a restore */
    public PlacementDriver(
            ServerConfig config,
            BootstrapFlags flags,
            DataDirectory data,
            StateMachine state,
            BootstrapDriver.Decision decision,
            boolean restored,
            Runnable onRemoved)
            throws StartException {
        this.onRemoved = onRemoved;
        this.config = config;
        this.data = data;
        this.identity = decision.bootstrap().identity();
        this.forced = decision.forced();
        long self = identity.memberId();
        // Even an outdated mark counts: a force that has not seen the removal changes the timeline.
        boolean removed = state.members().wasRemoved(self) || Files.exists(StopMark.REMOVED.fileIn(data));
        this.advertised = config.advertisePeerUrls().equals(UNSET) ? List.of() : config.advertisePeerUrls();

        boolean resumes =
                data.isFounded() && data.hasLog() && Identity.read(data).equals(identity);
        TimelineClaim claim = resumes ? TimelineFile.validIn(data) : null;
        this.members = resumes
                ? storedMembers(state, claim, flags)
                : decision.bootstrap().contacts();
        List<URI> flagged = flaggedUrls(flags);
        MemberReport described = MemberReport.of(flags.describe(self, flagged)
                .setClusterId(identity.clusterId())
                .setAppliedIndex(state.appliedIndex())
                .addAllMembers(MemberReport.encode(members))
                .setHistory(MemberReport.encode(claim))
                .addAllFormerMembers(MemberReport.encode(
                        resumes ? PeerUrlFile.in(config.dataDir(), identity).former() : List.of()))
                .build());
        Placement.Flagged place =
                new Placement.Flagged(flagged, advertised, config.advertisePeerUrls(), listenerUrls());
        this.seating = new Seating(flags, place, described, removed);
        long urlsIndex = resumes ? PeerUrlFile.in(config.dataDir(), identity).index() : 0;
        this.placement = new Placement(flags, place, described, urlsIndex, forced, new SecureRandom().nextLong() | 1);
        // A first start has just checked its URLs against --initial-cluster or the running cluster.
        // Without a peer port, waiting is useless. The start then fails later, unless this is the only voter.
        boolean checks = resumes && (forced || !config.peers().listeners().isEmpty());
        this.restored = restored && checks && !forced && !described.former().isEmpty() ? described : null;
        List<URI> listed = described.urlsOf(self);
        this.first = checks ? placement.open(PollLoop.now()) : new Run(listed, listed);
    }

    /** A crash can leave either the state or the file with the newer URLs. The memory engine has only the file. */
    private List<Member> storedMembers(StateMachine state, @Nullable TimelineClaim claim, BootstrapFlags flags) {
        List<Member> applied = TimelineDriver.precedesForce(state, claim)
                ? List.of()
                : PeerUrlFile.withVotes(state.members().members());
        Map<Long, Member> known = new LinkedHashMap<>();
        Stream.concat(applied.stream(), PeerUrlFile.in(config.dataDir(), identity).members().stream())
                .forEach(member -> known.merge(
                        member.id(),
                        member,
                        (one, other) -> one.withPeerUrls(union(one.peerUrls(), other.peerUrls()))));
        flags.initial().stream()
                .filter(member -> member.id() == identity.memberId())
                .forEach(self -> known.putIfAbsent(self.id(), self));
        return List.copyOf(known.values());
    }

    /** The URLs at which the flags put this server. */
    private List<URI> flaggedUrls(BootstrapFlags flags) {
        List<URI> urls = advertised.isEmpty() ? config.peers().urls() : union(advertised, PeerUrls.of(flags.self()));
        if (members.stream().anyMatch(member -> member.id() != identity.memberId() && member.hasStarted())) {
            return urls;
        }
        // A cluster of one polls nobody, because a former address can take seconds to time out. So the default URL
        // counts too, as does any listed URL at which this server listens.
        List<URI> known = union(urls, config.advertisePeerUrls());
        List<URI> local = members.stream()
                .filter(member -> member.id() == identity.memberId())
                .flatMap(self -> PeerUrls.of(self).stream())
                .filter(url -> !PeerUrls.overlap(List.of(url), known) && isListenedOn(url))
                .toList();
        return union(known, local);
    }

    /** Whether the URL names an address of this machine, and a peer listener has its port. Blocks on DNS. */
    private boolean isListenedOn(URI url) {
        HostPort place = HostPort.of(url).orElseThrow();
        try {
            for (InetAddress address : InetAddress.getAllByName(place.host())) {
                boolean local = address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
                for (Listener listener : config.peers().listeners()) {
                    if (listener.address() instanceof InetSocketAddress bound
                            && bound.getPort() == place.port()
                            && (address.equals(bound.getAddress())
                                    || (local
                                            && bound.getAddress() != null
                                            && bound.getAddress().isAnyLocalAddress()))) {
                        return true;
                    }
                }
            }
            return false;
        } catch (IOException unknownHost) {
            return false;
        }
    }

    /** Whether {@link #await} needs responses from peers. */
    public boolean polls() {
        return first instanceof Poll || restored != null;
    }

    /**
     * Waits without a timeout.
     *
     * @throws StartException if a force is refused, which the next start then does not repeat, or the member was removed
     */
    public Seat await(PollLoop loop) throws StartException, IOException, InterruptedException {
        BootstrapStep step = loop.run(first, placement, "waiting for the cluster to list this server");
        if (step instanceof Exit refusal) {
            if (forced) {
                data.marks().noteForce(true);
            } else {
                onRemoved.run();
            }
            throw refusal.failure();
        }
        Run run = (Run) step;
        if (restored != null) {
            RestoreWait wait = new RestoreWait(restored, run, new SecureRandom().nextLong() | 1);
            var _ = loop.run(wait.open(), wait, "waiting for the old cluster to stop");
        }
        if (forced) {
            return seating.forced(run);
        }
        Seat seat = seating.resumed(run);
        if (seat.place() instanceof Seat.AtItsPlace place && !place.withheld().isEmpty()) {
            LOG.warn(
                    "peers will dial this member only at its listed URLs; if it has moved, run etcdctl member"
                            + " update listed={} unlisted={}",
                    run.listed(),
                    place.withheld());
        }
        if (run.moved()) {
            LOG.info("running as the member, although the flags name none of its peer URLs listed={}", run.listed());
        }
        return seat;
    }

    /** The URLs of the peer listeners, with the advertised host in place of a wildcard address. */
    private List<URI> listenerUrls() {
        return config.peers().urls().stream()
                .flatMap(url -> isWildcard(url)
                        ? advertised.stream().map(own -> URI.create(url.getScheme() + "://" + own.getRawAuthority()))
                        : Stream.of(url).filter(listener -> advertised.isEmpty()))
                .toList();
    }

    private static boolean isWildcard(URI url) {
        String host = String.valueOf(url.getHost());
        return InetAddresses.isUriInetAddress(host)
                && InetAddresses.forUriString(host).isAnyLocalAddress();
    }
}
