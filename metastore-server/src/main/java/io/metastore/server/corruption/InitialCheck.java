package io.metastore.server.corruption;

import io.metastore.server.data.StartException;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.mvcc.KvHash;
import io.metastore.storage.state.StateMachine;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares this member's stored data with its peers' before it votes or serves (etcd:
 * server/etcdserver/corrupt.go, InitialCheck). Peers that do not respond or no longer have the
 * revision are ignored.
 */
public final class InitialCheck {
    private static final Logger LOG = LoggerFactory.getLogger(InitialCheck.class);

    private InitialCheck() {}

    /**
     * Runs the check, waiting up to the connect and request timeouts.
     * @throws StartException if a peer has a different hash for the same revision and compact
     * revision
     */
    public static void run(long self, StateMachine state, PeerHashes hashes)
            throws StartException, InterruptedException, ExecutionException {
        List<Long> others = state.members().members().stream()
                .map(Member::id)
                .filter(id -> id != self)
                .toList();
        if (others.isEmpty()) {
            return;
        }
        LOG.info("starting initial corruption check member={} others={}", Long.toHexString(self), others.size());
        for (long other : others) {
            hashes.awaitConnection(other);
        }
        KvHash localHash = hashes.here(0).get();
        boolean same = true;
        for (PeerHash other : hashes.of(others, localHash.hashRevision()).get()) {
            same &= agrees(localHash, other);
        }
        if (!same) {
            throw new StartException(String.format(Locale.ROOT, "%x found data inconsistency with peers", self));
        }
        LOG.info("initial corruption checking passed; no corruption member={}", Long.toHexString(self));
    }

    private static boolean agrees(KvHash localHash, PeerHash other) {
        if (!(other instanceof PeerHash.Told reported)) {
            LOG.warn("cannot fetch hash from remote peer mine={} peer={}", localHash, other);
            return true;
        }
        if (reported.hash() == localHash.hash()) {
            return true;
        }
        if (reported.compactRevision() != localHash.compactRevision()) {
            LOG.warn("found different compact revision values from remote peer mine={} peer={}", localHash, reported);
            return true;
        }
        LOG.warn("found different hash values from remote peer mine={} peer={}", localHash, reported);
        return false;
    }
}
