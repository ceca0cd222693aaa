package io.metastore.server;

import io.grpc.Channel;
import io.metastore.internal.tls.PeerSecrets;
import io.metastore.server.internal.member.startup.StoreAdmin;
import io.metastore.server.internal.replication.Replica;
import io.micrometer.core.instrument.MeterRegistry;
import java.net.URI;
import java.nio.file.Path;
import java.util.Set;

/**
 * Privileged access to a server, for MetaStore's own in-process client and test fixtures. Not API: it can change in any release.
 */
public final class MemberControl {
    private final MetaStoreServer server;

    public MemberControl(MetaStoreServer server) {
        this.server = server;
    }

    /** Returns the member's own in-process channel. Its callbacks run on the member's threads and must not block. */
    public Channel directChannel() {
        return server.running().loopback();
    }

    public long memberId() {
        return server.running().replica().memberId();
    }

    /** Returns the leader that this member knows, or 0. */
    public long leaderId() {
        return server.running().replica().raft().leadership().leaderMemberId();
    }

    /** Whether both the member list and the committed Raft configuration have this member as a voter. */
    public boolean isVoter() {
        Replica replica = server.running().replica();
        return replica.state()
                        .members()
                        .find(replica.memberId())
                        .filter(self -> !self.learner())
                        .isPresent()
                && replica.raft().isCommittedVoter(replica.memberId());
    }

    /** Whether the member requests its own promotion when it starts as a learner. */
    public boolean promotesItself() {
        return server.config().membership().promoteWhenReady();
    }

    public StoreAdmin admin() {
        return server.running().admin();
    }

    /** See {@link MetaStoreServer.Builder#meterRegistry}. Call it before the start. */
    public void setMeterRegistry(MeterRegistry registry) {
        server.setMeterRegistry(registry);
    }

    /** See {@link MetaStoreServer.Builder#tracing}. Call it before the start. */
    public void setTracing(OpenTelemetryTracing tracing) {
        server.setTracing(tracing);
    }

    /** Makes a new cluster start from a snapshot file instead of empty. Call it before the start. */
    public void setBackup(Path file) {
        server.setBackup(file);
    }

    /** Replaces {@code --peer-secret-file}. Call it before the start. */
    public void setPeerSecrets(PeerSecrets secrets) {
        server.setPeerSecrets(secrets);
    }

    /** Replaces the peer URLs that the member cannot connect to. */
    public void blockPeers(Set<URI> urls) {
        server.faults().blockPeers(urls);
    }

    /** Rejects all input at once, and stops without a leadership transfer or a flush. */
    public void kill() {
        server.kill();
    }
}
