package io.metastore.server.internal.features.standby.following;

import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.api.log.HashComparison;
import io.metastore.api.log.StandbyState;
import io.metastore.api.log.StandbyStep;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.server.internal.features.standby.source.Scope;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.features.standby.source.SourceAddresses;
import io.metastore.server.internal.features.standby.source.SourceInfo;
import io.metastore.server.internal.features.standby.source.SourceProbe;
import io.metastore.server.internal.features.standby.source.StandbyException;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A member's remaining contact with the source after a promotion. */
public final class FormerSource {
    private static final Logger LOG = LoggerFactory.getLogger(FormerSource.class);
    private static final Duration MAX_CHECK_INTERVAL = Duration.ofSeconds(30);

    /** Lets the clients move before both clusters hash. */
    private static final Duration FINAL_HASH_DELAY = Duration.ofSeconds(1);

    private static final String RUNNING =
            "the source is running after a forced promotion, so two clusters may accept writes: stop it, or remove --standby-of if you have rebuilt it";

    private final Replica replica;
    private final StateMachine state;
    private final Supplier<Source> connections;
    private final SourceProbe probe;
    private final SourceAddresses addresses;
    private final Scope lifetime;
    private final Duration checkInterval;
    private volatile boolean running;

    /** @param connections fails unless the server has the source's cluster ID */
    FormerSource(
            Replica replica,
            Supplier<Source> connections,
            SourceProbe probe,
            SourceAddresses addresses,
            Scope lifetime) {
        this.replica = replica;
        this.state = replica.state();
        this.connections = connections;
        this.probe = probe;
        this.addresses = addresses;
        this.lifetime = lifetime;
        this.checkInterval = Comparators.min(probe.config().verifyInterval(), MAX_CHECK_INTERVAL);
    }

    /** Empty while all is well. Any thread may call it. */
    public String error() {
        return running ? RUNNING : "";
    }

    /** Can block until the member stops, and then throw {@link StandbyException}. */
    void run(boolean promotedBeforeStart) {
        Thread keeper =
                probe.threads().newThread(new FenceKeeper(replica, connections, lifetime, promotedBeforeStart)::run);
        if (FenceKeeper.isWanted(state.standby())) {
            keeper.start();
        }
        try {
            if (state.standby().getPromotionBump() > 0) {
                reportReturn();
            } else if (!promotedBeforeStart) {
                verifyFinalRevision();
            }
        } finally {
            Uninterruptibles.joinUninterruptibly(keeper);
        }
    }

    private void reportReturn() {
        while (true) {
            try {
                Optional<String> url =
                        addresses.clientUrls().stream().filter(this::respondsAt).findFirst();
                if (url.isPresent() && !running) {
                    LOG.error(RUNNING + " endpoint={}", url.get());
                }
                running = url.isPresent();
            } catch (IOException unreadable) {
                LOG.warn("cannot read the source's addresses error={}", unreadable.toString());
            }
            lifetime.sleep(checkInterval);
        }
    }

    private boolean respondsAt(String url) {
        lifetime.check();
        try {
            return !isOwn(probe.withoutLogin(url)
                    .query(state.standby().getSourceClusterId(), lifetime, SourceInfo::requireSameCluster));
        } catch (StandbyException failed) {
            // The connection logs its own failures, except for an unusable TLS file or URL.
            if (failed.getCause() instanceof IllegalArgumentException) {
                LOG.warn("cannot check the former source endpoint={} error={}", url, failed.reason());
            }
            return false;
        }
    }

    /** A failover can move the source's address to this cluster, which may also have the same IDs. */
    private boolean isOwn(SourceInfo.Responder responder) {
        Optional<String> history = state.members().levels().history().map(own -> Long.toHexString(own.getId()));
        if (responder.history() != null && history.isPresent()) {
            return history.get().equals(responder.history());
        }
        ResponseHeader header = responder.header();
        StandbyState promoted = state.standby();
        return header.getRevision() >= promoted.getPromotedRevision() + promoted.getPromotionBump()
                && state.members().members().stream().anyMatch(member -> member.id() == header.getMemberId());
    }

    /** Hashes the revisions that arrived between the last comparison and the fence. */
    private void verifyFinalRevision() {
        StandbyState promoted = state.standby();
        long revision = promoted.getPromotedRevision();
        if (!promoted.getFenced()
                || promoted.getVerifiedRevision() == revision
                || !replica.raft().leadership().self()) {
            return;
        }
        lifetime.sleep(FINAL_HASH_DELAY);
        try (Source source = connections.get()) {
            if (source.current().getRevision() != revision) {
                throw new StandbyException("the source takes writes again");
            }
            HashComparison result =
                    Verifier.compareHashes(state.store(), source, () -> Optional.of("the source takes writes again"));
            lifetime.await(replica.proposer()
                            .submit(new Command.Standby(StandbyStep.newBuilder()
                                    .setComparison(result)
                                    .build())))
                    .orThrow();
            if (result.getEqual()) {
                LOG.info("verified the source's final revision revision={}", revision);
            } else {
                LOG.error("promoted cluster differs from its source revision={}", revision);
            }
        } catch (RuntimeException failed) {
            LOG.warn("cannot verify the source's final revision revision={} error={}", revision, failed.getMessage());
        }
    }
}
