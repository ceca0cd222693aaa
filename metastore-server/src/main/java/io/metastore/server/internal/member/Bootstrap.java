package io.metastore.server.internal.member;

import io.metastore.api.peer.MembersResponse;
import io.metastore.internal.tls.ChainVerifier;
import io.metastore.internal.tls.Pem;
import io.metastore.internal.tls.TlsFiles;
import io.metastore.raft.RaftSeed;
import io.metastore.server.config.ConfigException;
import io.metastore.server.config.InitialCluster;
import io.metastore.server.config.PeerConfig;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.config.value.CertificateFiles;
import io.metastore.server.config.value.UrlEquivalence;
import io.metastore.server.data.StartException;
import io.metastore.server.data.StartException.Kind;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.data.StopMark;
import io.metastore.server.internal.net.dns.Resolver;
import io.metastore.server.internal.net.peer.PeerDialer;
import io.metastore.server.internal.net.peer.PeerDiscovery;
import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.server.internal.replication.cluster.InitialMembers;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.Member;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The identity of this member, and the members it can contact at first (etcd: etcdserver/bootstrap.go). The identity is
 * read from the data directory. Without one there, or without a log, an initial member computes it from {@code
 * --initial-cluster} or DNS ({@link DnsDiscovery}), and a joining member queries a running member.
 *
 * @param founders the members of a new cluster; empty if there is a cluster already
 * @param contacts the peers to contact until the member list is known here
 */
public record Bootstrap(Identity identity, List<Member> founders, List<Member> contacts) {
    public static final String REMOVED = "the member has been permanently removed from the cluster";

    private static final Logger LOG = LoggerFactory.getLogger(Bootstrap.class);
    /** How long to wait for peers to learn of a newly added member. */
    private static final Duration JOIN_TIMEOUT = Duration.ofSeconds(2);

    /**
     * Resolves the identity without storing it.
     *
     * @throws StartException if the cluster does not know this member, or it has already run elsewhere
     */
    public static Bootstrap of(ServerConfig config, InitialCluster cluster, DataDirectory data, PeerDialer dialer)
            throws StartException {
        if (data.isFounded()) {
            // The --initial-* flags matter only until the member list is committed. etcd also ignores them after that.
            Identity identity = Identity.read(data);
            List<URI> mine = cluster.peerUrlsByName().getOrDefault(config.name(), List.of());
            Bootstrap configured = forNewCluster(cluster, mine);
            if (identity.equals(configured.identity)) {
                return configured;
            }
            if (data.hasLog()) {
                return new Bootstrap(identity, soleInitialMember(identity, config), List.of());
            }
            // An earlier start with different flags failed before voting, for example on an address in use.
        }
        Bootstrap found;
        try {
            if (config.membership().joinExisting()) {
                requireServerCertificate(config.peers());
                found = joining(cluster, cluster.requireMember(config.name()), dialer);
            } else {
                List<URI> mine = cluster.requireFounder(config.name(), config.advertisePeerUrls());
                found = forNewCluster(cluster, mine);
                checkInitialPeers(found, others(cluster, mine), dialer);
            }
        } catch (ConfigException wrong) {
            throw new StartException(String.valueOf(wrong.getMessage()), wrong);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new StartException("interrupted while fetching the cluster's member list", e);
        }
        return found;
    }

    /** The initial cluster from flags or DNS. A restarting member rarely needs either. */
    public static InitialCluster configuredCluster(ServerConfig config, DataDirectory data) throws StartException {
        if (!discovers(config, data)) {
            return config.initialCluster();
        }
        try {
            return discover(new DnsDiscovery(Resolver.SYSTEM), config);
        } catch (ConfigException wrong) {
            throw new StartException("error setting up initial cluster: " + wrong.getMessage(), wrong);
        }
    }

    public static boolean discovers(ServerConfig config, DataDirectory data) {
        boolean hasServed =
                data.isFounded() && data.hasLog() && !data.marks().isNew() && StopMark.of(data) != StopMark.LOST;
        return config.discovery().isAsked() && !hasServed;
    }

    private static InitialCluster discover(DnsDiscovery dns, ServerConfig config) throws ConfigException {
        String token = config.initialCluster().token();
        return dns.find(config.discovery(), config.name(), config.advertisePeerUrls(), token);
    }

    /**
     * Adds contacts for a member that has served but was killed before its member list was flushed. The log has the
     * list, but replaying it needs the peers. Queries DNS again unless the flags name them.
     */
    public Bootstrap withOthers(ServerConfig config) {
        return withOthers(config, new DnsDiscovery(Resolver.SYSTEM));
    }

    Bootstrap withOthers(ServerConfig config, DnsDiscovery dns) {
        if (!config.discovery().isAsked() || !founders.isEmpty() || !contacts.isEmpty()) {
            return this;
        }
        try {
            InitialCluster cluster = discover(dns, config);
            Bootstrap configured =
                    forNewCluster(cluster, cluster.peerUrlsByName().getOrDefault(config.name(), List.of()));
            return identity.equals(configured.identity) ? configured : this;
        } catch (ConfigException unknown) {
            LOG.warn("peer addresses are unknown until peers connect reason={}", unknown.getMessage());
            return this;
        }
    }

    /**
     * Writes the identity to the data directory, replacing one left by a failed start.
     *
     * @param appliedIndex the applied index of the stored state
     * @throws StartException if that state belongs to another member, whose log may yet be restored
     */
    public void store(DataDirectory data, long appliedIndex) throws StartException {
        if (data.isFounded()) {
            Identity stored = Identity.read(data);
            if (identity.equals(stored)) {
                return;
            }
            if (appliedIndex > 0) {
                throw new StartException(String.format(
                        Locale.ROOT,
                        "%s holds entries of member %x up to %d, but there is no raft log in %s: restore it, or remove this member and add it again",
                        data.state(),
                        stored.memberId(),
                        appliedIndex,
                        data.raft()));
            }
        }
        identity.write(data);
    }

    /** The same identity as a single-member cluster. */
    public Bootstrap alone() {
        List<Member> localMember = founders.stream()
                .filter(member -> member.id() == identity.memberId())
                .toList();
        return new Bootstrap(identity, localMember, List.of());
    }

    public static Bootstrap forNewCluster(InitialCluster cluster, List<URI> ownUrls) {
        InitialMembers initial = InitialMembers.of(cluster, ownUrls);
        return new Bootstrap(initial.identity(), initial.members(), initial.members());
    }

    /**
     * This member, if the cluster ID shows that it was the only initial member. It may have been killed before logging
     * its configuration, and no peer can supply that.
     */
    private static List<Member> soleInitialMember(Identity identity, ServerConfig config) {
        long self = identity.memberId();
        return identity.wasFoundedAloneBy(self)
                ? List.of(new Member(self, config.name(), texts(config.advertisePeerUrls()), List.of(), false))
                : List.of();
    }

    /** Peers connect back to a joining member. It would wait forever if they all rejected its certificate. */
    public static void requireServerCertificate(PeerConfig peers) throws StartException {
        CertificateFiles files = peers.tls().server();
        if (files == null
                || peers.urls().stream().anyMatch(url -> url.getScheme().equals("http"))) {
            return;
        }
        try {
            ChainVerifier.checkLeaf(
                    Pem.certificates(TlsFiles.bytes(files.certificate()))[0], ChainVerifier.Usage.SERVER);
        } catch (IOException | CertificateException unusable) {
            throw new StartException(
                    "peers would reject the TLS certificate in --peer-cert-file: " + unusable.getMessage(), unusable);
        }
    }

    private static Bootstrap joining(InitialCluster configured, List<URI> mine, PeerDialer dialer)
            throws StartException, InterruptedException {
        int expected = configured.peerUrlsByName().size();
        Set<String> failures = new LinkedHashSet<>();
        MembersResponse cluster = PeerDiscovery.askUntil(
                        dialer,
                        others(configured, mine),
                        response -> response.getMembersCount() == expected
                                && find(mine, response)
                                        .filter(known -> !hasRun(known))
                                        .isPresent(),
                        JOIN_TIMEOUT,
                        failure -> failures.add(failure.message()))
                .orElseThrow(() -> new StartException(
                        "cannot fetch cluster info from peer urls: could not retrieve cluster information from"
                                + " the given URLs"
                                + (failures.isEmpty() ? "" : ": " + String.join("; ", failures))));
        List<Member> members = MemberReport.of(cluster).members();
        Member localMember = find(mine, cluster)
                .orElseThrow(() -> new StartException(
                        "error validating peerURLs %s: the cluster's members are %s: add this member first"
                                .formatted(mine, members)));
        if (members.size() != expected) {
            throw new StartException("error validating peerURLs: member count is unequal: the cluster's members are %s"
                    .formatted(members));
        }
        if (hasRun(localMember)) {
            throw dataIsGone(localMember.id());
        }
        return new Bootstrap(new Identity(cluster.getClusterId(), localMember.id()), List.of(), members);
    }

    private static Optional<Member> find(List<URI> peerUrls, MembersResponse cluster) {
        return MemberReport.of(cluster).members().stream()
                .filter(member -> UrlEquivalence.are(PeerUrls.of(member), peerUrls))
                .findFirst();
    }

    /**
     * For {@code --membership-checks=false}, which founds without waiting for silent peers. Checks that an initial member has not run before. After data loss it could vote twice in one term, and the quorum
     * relies on entries that it no longer has. Also checks that it would not form a second cluster beside a listed peer.
     */
    private static void checkInitialPeers(Bootstrap found, List<URI> others, PeerDialer dialer)
            throws StartException, InterruptedException {
        if (found.founders.size() == 1) {
            return;
        }
        List<URI> foreign = new ArrayList<>();
        for (var peer : PeerDiscovery.askAllRunning(dialer, others).entrySet()) {
            MembersResponse cluster = peer.getValue();
            if (cluster.getClusterId() != found.identity.clusterId()) {
                foreign.add(peer.getKey());
            } else if (MemberReport.of(cluster).members().stream()
                    .anyMatch(member -> member.id() == found.identity.memberId() && hasRun(member))) {
                throw dataIsGone(found.identity.memberId());
            } else {
                return; // this member's cluster is running already
            }
        }
        if (!foreign.isEmpty()) {
            throw new StartException(belongToAnotherCluster(foreign));
        }
    }

    /** An initial member has a name from the beginning, but client URLs only when it has published its attributes. */
    public static boolean hasRun(Member member) {
        return !member.clientUrls().isEmpty();
    }

    /** The error for a member that has served before but has no data. */
    public static StartException dataIsGone(long member) {
        String message = "member " + Long.toHexString(member)
                + " has already been bootstrapped: its data is gone; remove it and add it again";
        return new StartException(Kind.DATA_LOST, message, null);
    }

    /** The error for a member that its cluster has removed. */
    public static StartException removed(@Nullable Throwable cause) {
        return new StartException(Kind.REMOVED, REMOVED, cause);
    }

    private static List<URI> others(InitialCluster cluster, List<URI> mine) {
        return cluster.peerUrlsByName().values().stream()
                .flatMap(List::stream)
                .filter(url -> !mine.contains(url))
                .toList();
    }

    public static List<String> texts(List<URI> urls) {
        return urls.stream().map(URI::toString).toList();
    }

    public static String belongToAnotherCluster(Collection<URI> peers) {
        return "cannot form a new cluster: the listed peers " + peers
                + " belong to another cluster; join that cluster (add this member, and start it with"
                + " --initial-cluster-state=existing), or stop those peers";
    }

    /**
     * Whether no member has run on the directory since a restore or an import. Most releases raise its level at its first start, but
     * level 3's restore raises it at once.
     */
    public static boolean isUnusedRestore(DataDirectory data) throws IOException, StartException {
        return Identity.levelOf(data) < FeatureLevel.PROFILES
                || (Files.exists(data.raft().resolveSibling("restored-from")) && RaftSeed.isInFirstTerm(data.raft()));
    }
}
