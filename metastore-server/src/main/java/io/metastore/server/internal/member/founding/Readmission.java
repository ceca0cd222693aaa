package io.metastore.server.internal.member.founding;

import io.metastore.internal.tls.PeerSecrets;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.config.value.UrlEquivalence;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.base.data.PeerUrlFile;
import io.metastore.server.internal.member.Bootstrap;
import io.metastore.server.internal.member.MemberReport;
import io.metastore.server.internal.member.peers.SecretKeeper;
import io.metastore.server.internal.net.peer.PeerDialer;
import io.metastore.server.internal.net.peer.PeerDiscovery;
import io.metastore.server.internal.net.peer.PeerUrls;
import io.metastore.server.internal.net.tls.PeerClientTls;
import java.io.IOException;
import java.net.URI;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lets a removed member start again as a new one, once an operator has added its peer URL again. */
public final class Readmission {
    private static final Logger LOG = LoggerFactory.getLogger(Readmission.class);

    private Readmission() {}

    /** Whether the flags would make an empty directory join a running cluster. */
    public static boolean isPossible(ServerConfig config) {
        return (config.membership().joinExisting() || config.initialCluster().automatic())
                && !config.membership().forceNewCluster();
    }

    /**
     * Sets the member's files aside if its cluster has replaced it with a member at this server's URLs that has not started.
     * Call it only if the member was removed or reset: the list of a lagging peer alone does not prove a removal. Blocks.
     *
     * @param secrets the host application's, if it has set any
     * @return whether the data directory is now empty
     */
    public static boolean setAsideIfAddedAgain(ServerConfig config, @Nullable PeerSecrets secrets)
            throws InterruptedException {
        try (DataDirectory data = DataDirectory.open(config.dataDir())) {
            if (!data.isFounded()) {
                return false;
            }
            Identity identity = Identity.read(data);
            Set<URI> peers = new LinkedHashSet<>();
            config.initialCluster().peerUrlsByName().values().forEach(peers::addAll);
            PeerUrlFile.in(config.dataDir(), identity).peers().forEach(peer -> peers.addAll(PeerUrls.of(peer)));
            peers.removeAll(config.advertisePeerUrls());
            PeerDialer dialer =
                    new PeerDialer(PeerClientTls.load(config.peers().tls()), SecretKeeper.load(config, secrets, data));
            if (PeerDiscovery.askAllRunning(dialer, List.copyOf(peers)).values().stream()
                    .map(MemberReport::of)
                    .noneMatch(cluster -> awaitsSuccessor(cluster, identity, config.advertisePeerUrls()))) {
                return false;
            }
            data.logLocation().attach(config.walDir());
            LOG.warn(
                    "this member was permanently removed, and its URL added again; set aside its files, and joining as a new member dir={}",
                    data.setAsideAsRemoved());
            return true;
        } catch (IOException | StartException failure) {
            LOG.warn("cannot replace this member with the one that may have been added error={}", failure.getMessage());
            return false;
        }
    }

    private static boolean awaitsSuccessor(MemberReport cluster, Identity former, List<URI> urls) {
        return cluster.clusterId() == former.clusterId()
                && cluster.find(former.memberId()).isEmpty()
                && cluster.members().stream()
                        .anyMatch(member -> !Bootstrap.hasRun(member) && UrlEquivalence.are(PeerUrls.of(member), urls));
    }
}
