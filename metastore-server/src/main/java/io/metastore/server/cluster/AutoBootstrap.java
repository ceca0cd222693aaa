package io.metastore.server.cluster;

import io.metastore.api.peer.MembersRequest;
import io.metastore.api.peer.MembersResponse;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.Identity;
import io.metastore.server.data.StartException;
import io.metastore.server.peer.ClusterView;
import io.metastore.server.peer.PeerDialer;
import io.metastore.server.peer.PeerDiscovery;
import io.metastore.storage.cluster.Member;
import java.net.URI;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code --initial-cluster-state=auto} for a server without data. It polls its peers until a leader adds it
 * ({@link JoinRequests}), or all initial members confirm that they have no data either. It answers their polls meanwhile,
 * and writes nothing.
 */
final class AutoBootstrap implements ClusterView {
    private static final Logger LOG = LoggerFactory.getLogger(AutoBootstrap.class);

    /** A member dials its peers every second. Members that were added later are known only by these calls. */
    private static final Duration LISTEN = Duration.ofSeconds(2);

    /** Exceeds a member's longest connect timeout. */
    private static final Duration CALLER_MEMORY = Duration.ofSeconds(15);

    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration LOG_INTERVAL = Duration.ofSeconds(10);
    private static final int MAX_CONTACTS = 64;

    private final String name;
    private final List<URI> ownUrls;
    private final List<URI> initialPeers;
    private final @Nullable Bootstrap founding;
    private final PeerDialer dialer;
    private final Duration electionTimeout;

    /** When each member with data last tried to connect. */
    private final Map<URI, Long> callers = new ConcurrentHashMap<>();

    private volatile boolean foundNoData;

    // Confined to the starting thread.
    private List<URI> listed = List.of();
    private String reason = "";

    /** @param founding the result if this server founds the cluster; null if it is not an initial member */
    AutoBootstrap(
            ServerConfig config,
            List<URI> ownUrls,
            List<URI> initialPeers,
            @Nullable Bootstrap founding,
            PeerDialer dialer) {
        this.name = config.name();
        this.ownUrls = ownUrls;
        this.initialPeers = initialPeers;
        this.founding = founding;
        this.dialer = dialer;
        this.electionTimeout = config.electionTimeout();
    }

    /** Waits without a timeout. The peer listener must be open, with this view. */
    Bootstrap await(BooleanSupplier closing) throws StartException, InterruptedException {
        long start = System.nanoTime();
        long loggedAt = start;
        String logged = "";
        while (!closing.getAsBoolean()) {
            boolean listened = System.nanoTime() - start >= LISTEN.toNanos();
            Optional<Bootstrap> found = poll(listened);
            if (found.isPresent()) {
                return found.get();
            }
            if (listened && (!reason.equals(logged) || System.nanoTime() - loggedAt >= LOG_INTERVAL.toNanos())) {
                LOG.warn("waiting to found or join a cluster reason={}", reason);
                logged = reason;
                loggedAt = System.nanoTime();
            }
            // All initial members should see each other's confirmation before the first election.
            TimeUnit.NANOSECONDS.sleep(electionTimeout.toNanos() / 4);
        }
        throw new StartException("closed while waiting to found or join a cluster");
    }

    private Optional<Bootstrap> poll(boolean listened) throws InterruptedException {
        callers.values().removeIf(called -> System.nanoTime() - called > CALLER_MEMORY.toNanos());
        Set<URI> contacts = new LinkedHashSet<>(initialPeers);
        contacts.addAll(callers.keySet());
        contacts.addAll(listed);
        contacts.removeAll(ownUrls);
        Set<String> failures = new ConcurrentSkipListSet<>();
        Map<URI, MembersResponse> responses = PeerDiscovery.askAll(
                dialer,
                contacts,
                MembersRequest.getDefaultInstance(),
                LISTEN.plus(electionTimeout.multipliedBy(2)),
                failures::add);
        listed = responses.values().stream()
                .flatMap(response -> members(response).stream())
                .flatMap(member -> ClusterPeers.urls(member).stream())
                .distinct()
                .limit(MAX_CONTACTS)
                .toList();
        // A waiting server has no cluster ID.
        Set<URI> withData = new ConcurrentSkipListSet<>(callers.keySet());
        responses.forEach((url, response) -> {
            if (response.getClusterId() != 0 && !response.getNoData()) {
                withData.add(url);
            }
        });
        foundNoData = listened && withData.isEmpty();
        if (!withData.isEmpty()) {
            return join(responses, withData);
        }
        List<URI> unconfirmed = unconfirmed(responses);
        String details = failures.isEmpty() ? "" : ": " + String.join("; ", failures);
        if (founding == null) {
            return waitFor("this server is not in --initial-cluster, and no member is running" + details);
        }
        if (!listened || !unconfirmed.isEmpty()) {
            return waitFor(
                    "the initial members " + unconfirmed + " have not confirmed that they have no data" + details);
        }
        LOG.info("no initial member has data; founding a new cluster");
        return Optional.of(founding);
    }

    /** The URLs of the other initial members that have not confirmed on any URL. */
    private List<URI> unconfirmed(Map<URI, MembersResponse> responses) {
        return (founding == null ? List.<Member>of() : founding.founders())
                .stream()
                        .map(ClusterPeers::urls)
                        .filter(urls -> !urls.equals(ownUrls)
                                && urls.stream()
                                        .map(responses::get)
                                        .noneMatch(response -> response != null && response.getNoData()))
                        .flatMap(List::stream)
                        .toList();
    }

    private Optional<Bootstrap> join(Map<URI, MembersResponse> responses, Set<URI> withData)
            throws InterruptedException {
        List<Map.Entry<URI, MembersResponse>> leaders = responses.entrySet().stream()
                .filter(response -> response.getValue().getLeader())
                .toList();
        if (leaders.isEmpty()) {
            return waitFor("the members " + withData + " have data, but no leader that accepts new members. Start the"
                    + " other members. If a majority has lost its data, restore a backup, or start one member with"
                    + " --force-new-cluster");
        }
        if (leaders.stream().map(Map.Entry::getValue).distinct().count() > 1) {
            return waitFor("several leaders respond: "
                    + leaders.stream().map(Map.Entry::getKey).toList());
        }
        if (!mayJoin(leaders.get(0).getValue(), responses.values())) {
            return waitFor(JoinRequests.NOT_OPTED_IN);
        }
        return requestJoin(leaders.get(0).getKey());
    }

    private boolean mayJoin(MembersResponse leader, Collection<MembersResponse> all) {
        return members(leader).stream().anyMatch(member -> JoinRequests.isReservedFor(member, Bootstrap.texts(ownUrls)))
                || all.stream().allMatch(peer -> peer.getAutomatic() || peer.getClusterId() != leader.getClusterId());
    }

    private Optional<Bootstrap> requestJoin(URI leader) throws InterruptedException {
        Member self = new Member(0, name, Bootstrap.texts(ownUrls), List.of(), true);
        MembersRequest request =
                MembersRequest.newBuilder().setJoin(self.toProto()).build();
        Set<String> failures = new ConcurrentSkipListSet<>();
        MembersResponse response = PeerDiscovery.askAll(dialer, List.of(leader), request, JOIN_TIMEOUT, failures::add)
                .get(leader);
        if (response == null) {
            return waitFor(String.join("; ", failures));
        }
        if (response.getJoinedId() == 0) {
            return waitFor("the leader " + leader + " cannot add this member yet: " + response.getJoinRefusal());
        }
        LOG.info("joining a running cluster member={} leader={}", Long.toHexString(response.getJoinedId()), leader);
        return Optional.of(new Bootstrap(
                new Identity(response.getClusterId(), response.getJoinedId()), List.of(), members(response)));
    }

    private Optional<Bootstrap> waitFor(String why) {
        reason = why;
        return Optional.empty();
    }

    private static List<Member> members(MembersResponse response) {
        return response.getMembersList().stream().map(Member::fromProto).toList();
    }

    @Override
    public MembersResponse members() {
        return MembersResponse.newBuilder()
                .setAutomatic(true)
                .setNoData(foundNoData && callers.isEmpty())
                .build();
    }

    @Override
    public boolean acceptsPeers(List<URI> callerUrls, boolean callerHasData) {
        for (URI url : callerHasData ? callerUrls : List.<URI>of()) {
            if (callers.size() < MAX_CONTACTS || callers.containsKey(url)) {
                callers.put(url, System.nanoTime());
            }
        }
        return false;
    }

    @Override
    public boolean wasRemoved(long member) {
        return false;
    }
}
