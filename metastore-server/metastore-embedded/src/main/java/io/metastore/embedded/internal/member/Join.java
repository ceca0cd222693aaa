package io.metastore.embedded.internal.member;

import static java.util.Objects.requireNonNull;

import io.metastore.api.EtcdError;
import io.metastore.embedded.StartupException;
import io.metastore.embedded.client.ClusterMember;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.OutcomeUnknownException;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.server.config.Flag;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.Identity;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a member that joins a running cluster. Each step can be repeated after a crash: an unstarted learner with the same
 * peer URL is reused, a data directory with an identity skips the add, and the member requests its own promotion.
 */
public final class Join {
    private static final Logger LOG = LoggerFactory.getLogger(Join.class);
    private static final int ADD_ATTEMPTS = 3;
    /** A restart must not wait long for the cluster, whose quorum may need this member. */
    private static final Duration VERIFY_TIMEOUT = Duration.ofSeconds(3);

    private final MetaStoreClient cluster;
    private final Map<Flag, String> flags;
    private final String name;
    private final URI peerUrl;
    private final Path dataDir;

    /** Whether the member replaces itself after it has lost its data, and lets its peers do so. */
    private final boolean automatic;

    private Join(MetaStoreClient cluster, Map<Flag, String> given) {
        this.cluster = cluster;
        this.flags = new EnumMap<>(given);
        this.name = requireNonNull(given.get(Flag.NAME));
        this.peerUrl = URI.create(requireNonNull(given.get(Flag.INITIAL_ADVERTISE_PEER_URLS)));
        this.dataDir = Path.of(requireNonNull(given.get(Flag.DATA_DIR)));
        flags.put(Flag.INITIAL_CLUSTER, name + "=" + peerUrl);
        this.automatic = "auto".equals(given.get(Flag.INITIAL_CLUSTER_STATE));
        flags.put(Flag.INITIAL_CLUSTER_STATE, automatic ? "auto" : "existing");
        flags.put(Flag.PROMOTE_WHEN_READY, "true");
    }

    /**
     * Blocks until the member is in the member list. Once started, it is ready when it votes.
     *
     * @param isTemporary whether the data directory is discarded, so that no later start can complete this join
     */
    public static LocalMember start(
            MetaStoreClient cluster, Map<Flag, String> flags, Set<URI> blockedPeers, boolean isTemporary) {
        try {
            return new Join(cluster, flags).start(blockedPeers, isTemporary);
        } catch (MetaStoreException | StartException | IOException failure) {
            throw new StartupException(
                    failure instanceof StartException known && known.kind() != StartException.Kind.OTHER
                            ? LocalMember.reasonOf(known)
                            : StartupException.Reason.JOIN_FAILED,
                    "cannot join the cluster: " + failure.getMessage(),
                    failure);
        }
    }

    private LocalMember start(Set<URI> blockedPeers, boolean isTemporary) throws StartException, IOException {
        LocalMember.configure(flags); // rejects invalid flags before the cluster is changed
        Optional<Identity> stored = storedIdentity();
        if (stored.isPresent()) {
            verifyCluster(stored.get());
            return new LocalMember(flags, blockedPeers);
        }
        Entry self = enroll();
        for (ClusterMember member : cluster.admin().members()) {
            if (member.id() != self.id()) {
                // With auto, the member recognizes its cluster by the names too.
                String peer = automatic && !member.name().isEmpty() ? member.name() : Long.toHexString(member.id());
                member.peerUrls()
                        .forEach(url -> flags.merge(Flag.INITIAL_CLUSTER, "," + peer + "=" + url, String::concat));
            }
        }
        return new LocalMember(flags, blockedPeers, member -> {}, () -> undo(self, isTemporary));
    }

    private Optional<Identity> storedIdentity() throws StartException, IOException {
        try (DataDirectory data = DataDirectory.open(dataDir)) {
            return data.isFounded() && data.hasLog() ? Optional.of(Identity.read(data)) : Optional.empty();
        }
    }

    /**
     * Rejects a data directory of another cluster. A member that once ran alone would otherwise keep serving its own
     * data.
     */
    private void verifyCluster(Identity stored) throws StartException {
        boolean beganAlone = stored.wasFoundedAloneBy(stored.memberId());
        try {
            if (cluster.withTimeout(VERIFY_TIMEOUT).admin().status().clusterId() != stored.clusterId()) {
                throw new StartException(dataDir + " belongs to another cluster; join with an empty directory");
            }
        } catch (MetaStoreException unreachable) {
            if (beganAlone) {
                throw new StartException(
                        dataDir + " began as a cluster of its own; start it with cluster() instead of join()",
                        unreachable);
            }
        }
    }

    /** This member's place in the member list, and whether this start added it. */
    private record Entry(long id, boolean added) {}

    private Entry enroll() throws StartException {
        for (int attempt = 1; ; attempt++) {
            try {
                OptionalLong earlier = findEarlierEntry();
                return earlier.isPresent()
                        ? new Entry(earlier.getAsLong(), false)
                        : new Entry(cluster.admin().addLearner(peerUrl).id(), true);
            } catch (MetaStoreException failure) {
                boolean mayBeListed = Errors.is(failure, EtcdError.PEER_URL_EXIST)
                        || (failure instanceof OutcomeUnknownException && Errors.isTransient(failure));
                // The ID derives from the URL and the current second, so it can equal that of a member just removed.
                if (attempt == ADD_ATTEMPTS
                        || !(mayBeListed
                                || Errors.is(failure, EtcdError.MEMBER_EXIST)
                                || Errors.is(failure, EtcdError.MEMBER_NOT_FOUND))) {
                    throw failure;
                }
                Futures.sleep(Duration.ofSeconds(1));
            }
        }
    }

    private OptionalLong findEarlierEntry() throws StartException {
        OptionalLong found = OptionalLong.empty();
        for (ClusterMember member : cluster.admin().members()) {
            boolean sameUrl = member.peerUrls().contains(peerUrl);
            if (sameUrl
                    && (member.clientUrls().isEmpty()
                            || (automatic && member.name().equals(name)))) {
                found = OptionalLong.of(member.id());
            } else if (sameUrl || member.name().equals(name)) {
                throw new StartException("member " + Long.toHexString(member.id()) + " already has the "
                        + (sameUrl ? "peer URL " + peerUrl : "name " + name)
                        + "; start it with its data directory, or remove it first if that is lost");
            }
        }
        return found;
    }

    /** Undoes the MemberAdd, because a learner that never starts would block other joins. */
    private void undo(Entry self, boolean isTemporary) {
        try {
            if (self.added() && (isTemporary || storedIdentity().isEmpty())) {
                cluster.admin().remove(self.id());
            }
        } catch (MetaStoreException | StartException | IOException failure) {
            LOG.warn("cannot remove the learner of a failed join member={}", Long.toHexString(self.id()), failure);
        }
    }
}
