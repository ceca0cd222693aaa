package io.metastore.server.internal.member.peers;

import io.metastore.api.peer.MembersRequest;
import io.metastore.internal.tls.PeerSecrets;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.auth.SecretFiles;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.StartMarks;
import io.metastore.server.internal.member.Bootstrap;
import io.metastore.server.internal.member.MemberLists;
import io.metastore.server.internal.net.peer.PeerDialer;
import io.metastore.server.internal.net.peer.PeerDiscovery;
import io.metastore.server.internal.net.tls.SecretTls;
import io.metastore.server.internal.replication.Replica;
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
 * A member that starts without data, or first after a restore or an import, never allows it. Confined to one worker.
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
            throws IOException, StartException {
        Path file = config.peers().secretFile();
        SecretTls tls;
        if (given != null) {
            tls = SecretTls.of(given);
        } else if (file != null) {
            SecretFiles.warnIfShared(file);
            tls = SecretTls.from(file);
        } else {
            if (data.marks().requiresSecret()) {
                LOG.warn(
                        "this member has required a peer secret, and now starts without one. Unless it has peer certificates,"
                                + " its peer traffic is plaintext. If you are not turning the secret off, restart it with --peer-secret-file");
            }
            return null;
        }
        tls.setRequired(!data.hasLog()
                || data.marks().requiresSecret()
                || (data.isFounded() && Bootstrap.isUnusedRestore(data)));
        return tls;
    }

    /** Call it periodically, with whether the member list is current. Blocks. */
    public void tick(boolean caughtUp) throws InterruptedException {
        tls.reload();
        List<Member> peers = replica.state().members().members().stream()
                .filter(member -> member.id() != replica.memberId())
                .toList();
        PeerSecrets current = tls.secrets();
        if (!current.equals(presented)) {
            // The handshake of a poll proves the new secret in both directions, for the open connections too.
            var _ = PeerDiscovery.askAll(
                    dialer, MemberLists.urlsOf(peers), MembersRequest.getDefaultInstance(), pollTimeout, failure -> {});
            presented = current;
        }
        if (caughtUp && !tls.isRequired()) {
            decide(peers);
        }
    }

    private void decide(List<Member> peers) {
        List<String> without = peers.stream()
                .filter(peer -> peer.hasStarted() && !replica.peers().usesSecret(peer.id()))
                .map(Member::name)
                .toList();
        try {
            if (without.isEmpty()) {
                marks.noteRequiresSecret(true);
                tls.setRequired(true);
                LOG.info("all members have the peer secret; refusing plaintext peers");
            } else if (isWarningDue()) {
                LOG.warn("plaintext peers are still allowed members-without-secret={}", without);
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
