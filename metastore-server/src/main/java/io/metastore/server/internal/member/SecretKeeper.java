package io.metastore.server.internal.member;

import io.metastore.api.peer.MembersRequest;
import io.metastore.internal.tls.PeerSecrets;
import io.metastore.server.config.PeerDoor;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.internal.base.auth.SecretFiles;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.StartMarks;
import io.metastore.server.internal.net.peer.PeerDialer;
import io.metastore.server.internal.net.peer.PeerDiscovery;
import io.metastore.server.internal.net.tls.SecretTls;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.Levels;
import io.metastore.storage.cluster.Member;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether a member with a peer secret still allows plaintext, and tells its peers of a new secret.
 *
 * <p>A member that gets the secret in a rolling restart allows plaintext until it has reached every peer with TLS, and stores that.
 * A member that starts without data never allows it. A hold below the level of peer secrets allows it again, so that the members can
 * restart without the secret, or with the previous release. Confined to one worker.
 */
public final class SecretKeeper {
    public static final Duration INTERVAL = Duration.ofMillis(250);

    private static final Logger LOG = LoggerFactory.getLogger(SecretKeeper.class);

    private static final long WARNING_MILLIS = 60_000;

    private final SecretTls tls;
    private final PeerDialer dialer;
    private final StartMarks marks;
    private final Replica replica;
    private final Duration pollTimeout;
    private PeerSecrets presented;
    private long warnedAt = PollLoop.now();

    public SecretKeeper(ServerConfig config, SecretTls tls, PeerDialer dialer, StartMarks marks, Replica replica) {
        this.tls = tls;
        this.dialer = dialer;
        this.marks = marks;
        this.replica = replica;
        this.pollTimeout = PollLoop.timeout(config);
        this.presented = tls.secrets();
    }

    /**
     * Returns null if the member has no peer secret.
     *
     * @param given the host application's secrets, which replace the file
     * @throws IOException if the settings are unusable, with a message for the operator
     */
    public static @Nullable SecretTls load(ServerConfig config, @Nullable PeerSecrets given, DataDirectory data)
            throws IOException {
        Path file = config.peers().secretFile();
        SecretTls tls;
        if (given != null && !config.peers().fitsSecret()) {
            throw new IOException(PeerDoor.SECRET_CONFLICT);
        }
        if (given != null) {
            tls = SecretTls.of(given);
        } else if (file != null) {
            SecretFiles.warnIfShared(file);
            tls = SecretTls.from(file);
        } else {
            return null;
        }
        tls.setRequired(!data.hasLog() || data.marks().requiresSecret());
        return tls;
    }

    /** Call it periodically, with whether the member list and the hold are current. Blocks. */
    public void tick(boolean caughtUp) throws InterruptedException {
        tls.reload();
        List<Member> peers = replica.state().members().members().stream()
                .filter(member -> member.id() != replica.memberId())
                .toList();
        PeerSecrets current = tls.secrets();
        if (!current.equals(presented)) {
            // The handshake of a poll proves the new secret in both directions, for the open connections too.
            var _ = PeerDiscovery.askAll(
                    dialer,
                    BootstrapFlags.urlsOf(peers),
                    MembersRequest.getDefaultInstance(),
                    pollTimeout,
                    failure -> {});
            presented = current;
        }
        if (caughtUp) {
            decide(peers);
        }
    }

    private void decide(List<Member> peers) {
        Levels levels = replica.state().members().levels();
        boolean held = levels.isHeld() && levels.hold().getLevel() < FeatureLevel.PEER_SECRET;
        List<String> without = peers.stream()
                .filter(peer -> peer.hasStarted() && !replica.peers().usesSecret(peer.id()))
                .map(Member::name)
                .toList();
        boolean required = !held && (tls.isRequired() || without.isEmpty());
        try {
            if (required != tls.isRequired()) {
                marks.noteRequiresSecret(required);
                tls.setRequired(required);
                LOG.info(
                        required
                                ? "all members have the peer secret; refusing plaintext peers"
                                : "the feature level is held; allowing plaintext peers");
            } else if (!required && isWarningDue()) {
                LOG.warn("plaintext peers are still allowed held={} members-without-secret={}", held, without);
            }
        } catch (IOException failure) {
            if (isWarningDue()) {
                LOG.warn("cannot record whether plaintext peers are allowed error={}", failure.toString());
            }
        }
    }

    private boolean isWarningDue() {
        if (PollLoop.now() - warnedAt < WARNING_MILLIS) {
            return false;
        }
        warnedAt = PollLoop.now();
        return true;
    }
}
