package io.metastore.raft.internal.runtime;

import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.util.Endpoint;
import io.metastore.raft.RaftMembers;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Converts between member IDs and jraft peer IDs. jraft identifies a peer by address. Using the member ID instead makes
 * a replacement at the same address a new peer, and lets a member move. {@code PeerTransport} resolves the real
 * address.
 */
public final class PeerIds {

    /** jraft requires a port. */
    private static final int PORT = 1;

    private PeerIds() {}

    public static PeerId of(long memberId) {
        return new PeerId(Long.toHexString(memberId), PORT);
    }

    public static Configuration configuration(RaftMembers members) {
        Configuration configuration = new Configuration();
        members.voters().forEach(id -> configuration.addPeer(of(id)));
        members.learners().forEach(id -> configuration.addLearner(of(id)));
        return configuration;
    }

    public static RaftMembers members(Configuration configuration) {
        return new RaftMembers(idsOf(configuration.getPeers()), idsOf(configuration.getLearners()));
    }

    private static Set<Long> idsOf(Collection<PeerId> peers) {
        Set<Long> ids = new LinkedHashSet<>();
        peers.forEach(peer -> ids.add(memberId(peer)));
        return ids;
    }

    /** 0 for an empty peer ID. */
    public static long memberId(@Nullable PeerId peer) {
        return peer == null || peer.isEmpty() ? 0 : memberId(peer.getEndpoint());
    }

    public static long memberId(Endpoint endpoint) {
        return Long.parseUnsignedLong(endpoint.getIp(), 16);
    }
}
