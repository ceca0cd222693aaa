package io.metastore.server.internal.member.startup;

import io.metastore.raft.RaftNode;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.auth.SimpleTokens;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.StartMarks;
import io.metastore.server.internal.features.backup.Origin;
import io.metastore.server.internal.features.backup.store.Marker;
import io.metastore.server.internal.member.Bootstrap;
import io.metastore.server.internal.member.running.MemberAttributesPublisher;
import io.metastore.server.internal.member.timeline.TimelineDriver;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.state.Command;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Phase 6 of a start: the member has applied all entries that were committed before it started, and the member list has
 * its name, client URLs and profile.
 *
 * <p>On disk, in addition to {@link Prepared}: {@code member/new} is deleted, the log has this member's own entries, and
 * {@code member/history} may name the committed timeline. A joining member has written this release's feature level to
 * {@code member/identity}.
 */
final class CaughtUp {
    private static final Logger LOG = LoggerFactory.getLogger(CaughtUp.class);
    /** Running peers dial twice a second, so a member that knows no leader after this time has no quorum. */
    private static final Duration WAIT_CHECK_INTERVAL = Duration.ofSeconds(2);

    private static final int CHECKS_PER_LOG_LINE = 5;
    private static final long VOTER_POLL_MILLIS = 50;
    private static final int VOTER_POLLS_PER_LOG_LINE = 200;

    private final Prepared prepared;
    private final StartContext context;
    private final Replica replica;

    private CaughtUp(Prepared prepared) {
        this.prepared = prepared;
        this.context = prepared.context();
        this.replica = prepared.replica();
    }

    /** Runs this phase. Waits for a quorum without a timeout. */
    static CaughtUp catchUp(Prepared prepared)
            throws StartException, IOException, ExecutionException, InterruptedException {
        CaughtUp phase = new CaughtUp(prepared);
        phase.awaitReady();
        phase.enterMemberList();
        prepared.identified().timeline().caughtUp(prepared.replica());
        prepared.context().caughtUp().complete(null);
        return phase;
    }

    Prepared prepared() {
        return prepared;
    }

    /** Waits until a leader is known and this member has applied all committed entries. */
    private void awaitReady() throws StartException, IOException, ExecutionException, InterruptedException {
        Identified identified = prepared.identified();
        DataDirectory data = prepared.opened().data();
        RaftNode raft = replica.raft();
        await(raft.awaitReady(), StartupCondition.LEADER);
        if (!identified.exits().dataLoss().serves()) {
            throw Bootstrap.dataIsGone(replica.memberId());
        }
        LOG.debug("leader known leader={}", Long.toHexString(raft.leadership().leaderMemberId()));
        if (prepared.opened().auth().tokens() instanceof SimpleTokens simple) {
            // After the replay, whose tokens may have expired long ago.
            // Before catching up, so that tokens issued while this member was down are valid here.
            replica.state().auth().addListener(simple);
            context.threads().repeat(Duration.ofSeconds(1), simple::expire);
        }
        if (!data.marks().isNew() || identified.cluster().effective().founders().isEmpty()) {
            // The state on disk may lack acknowledged writes, such as revoked permissions.
            // A joining member must know the state to check that it fits.
            // An initial member catches up by publishing its attributes, as etcd does at every start.
            await(raft.reads().catchUp(), StartupCondition.COMMITTED_ENTRIES);
            LOG.debug("caught up appliedIndex={}", replica.state().appliedIndex());
            if (identified.timeline().foundingCommands().isEmpty()) {
                // Before publishing can make it a voter, or raise the level.
                identified.timeline().caughtUp(replica);
            }
        }
        context.catchUpGuard().disarm();
        data.marks().noteServing();
    }

    /** Commits the initial members of a new cluster, and then this member's attributes and profile. */
    private void enterMemberList() throws StartException, IOException, InterruptedException {
        Identified identified = prepared.identified();
        TimelineDriver timeline = identified.timeline();
        publisher().bootstrap(identified.cluster().effective().founders(), timeline.foundingCommands());
        List<Command> restored = revisionSkip();
        List<Command> profile = new ArrayList<>(prepared.levels().admit());
        profile.addAll(timeline.foundingCommands()); // after the profile, which sets the level that they need
        profile.addAll(restored); // not before the timeline, which names the restored revision
        publish(context.config().advertiseClientUrls(), profile);
    }

    /** Returns no commands unless the member was restored, and no member has served since. */
    private List<Command> revisionSkip() throws IOException {
        // Every member commits the cluster version before it serves.
        if (!replica.state().members().clusterVersion().isEmpty()) {
            return List.of();
        }
        return Marker.read(Origin.fileIn(prepared.opened().data().directory().resolve("member")))
                .map(origin -> Origin.skipOf(origin, Instant.now()))
                .orElse(List.of());
    }

    /**
     * Keeps the member that has restored the backup of a larger cluster from serving alone. Its disk would have the only copy
     * of a write. Call it once other servers can join.
     */
    void awaitSecondVoter() throws StartException, IOException, InterruptedException {
        StartMarks marks = prepared.opened().data().marks();
        int initialMembers = context.config().initialCluster().peerUrlsByName().size();
        // After a removal or a force, the operator means the cluster to be smaller.
        boolean hasShrunk = !replica.state().members().removed().isEmpty()
                || prepared.identified().timeline().isForced();
        boolean waits = marks.isOnlyCopy() && context.host().backup() != null && initialMembers > 1 && !hasShrunk;
        for (long polls = 1; waits && replica.raft().isSoleVoter(); polls++) {
            if (context.closing().isDone()) {
                throw new StartException("closed while waiting for a second voter");
            }
            if (context.exit().isDone()) {
                throw context.exit().join();
            }
            if (polls % VOTER_POLLS_PER_LOG_LINE == 0) {
                LOG.warn("waiting for a second voter: the backup is restored, and no other member has copied it yet."
                        + " Start the other members, or start this one without restoreFrom to serve alone");
            }
            Thread.sleep(VOTER_POLL_MILLIS);
        }
        marks.noteOnlyCopy(false);
    }

    /** Commits this member's name and client URLs to the member list. */
    void publish(List<URI> clientUrls, List<Command> profile) throws StartException, InterruptedException {
        ServerConfig config = context.config();
        Member self = new Member(
                replica.memberId(),
                config.name(),
                Bootstrap.texts(config.advertisePeerUrls()),
                Bootstrap.texts(clientUrls),
                false);
        publisher().publish(self, profile);
    }

    private MemberAttributesPublisher publisher() {
        return new MemberAttributesPublisher(
                replica.state().members(),
                replica.proposer()::submitTogether,
                context.removal()::isDone,
                () -> context.closing().isDone() || context.exit().isDone());
    }

    /** A start-up condition that depends on peers, with the likely reason for a long wait. */
    private enum StartupCondition {
        LEADER("a leader", "not enough members have started, or they cannot reach each other"),
        COMMITTED_ENTRIES("committed entries", "this member lags far behind the leader, or cannot reach a quorum");

        final String description;
        final String likelyCause;

        StartupCondition(String description, String likelyCause) {
            this.description = description;
            this.likelyCause = likelyCause;
        }
    }

    /** Waits without a timeout, until the condition holds or the member is closed, removed, too small, or has lost data or another timeline. */
    private void await(CompletableFuture<Void> done, StartupCondition awaited)
            throws IOException, ExecutionException, InterruptedException, StartException {
        CompletableFuture<Void> removal = context.removal();
        CompletableFuture<Void> closing = context.closing();
        CompletableFuture<StartException> exit = context.exit();
        CatchUpGuard catchUpGuard = context.catchUpGuard();
        CompletableFuture<?> ready = CompletableFuture.anyOf(done, removal, closing, exit, catchUpGuard.refusal());
        for (long checks = 1; ; checks++) {
            try {
                ready.get(WAIT_CHECK_INTERVAL.toSeconds(), TimeUnit.SECONDS);
                if (removal.isDone()) {
                    throw Bootstrap.removed(null);
                }
                if (closing.isDone()) {
                    throw new StartException("closed while waiting for " + awaited.description);
                }
                if (exit.isDone()) {
                    throw exit.join();
                }
                catchUpGuard.check();
                return;
            } catch (TimeoutException notYet) {
                boolean alone = replica.raft().isSoleVoter();
                if (!alone) {
                    boolean leaderless = replica.raft().leadership().leaderMemberId() == 0;
                    prepared.opened().locked().listeners().clients().awaitsQuorum(leaderless);
                }
                if (checks % CHECKS_PER_LOG_LINE != 0) {
                    continue;
                }
                if (alone) {
                    LOG.info(
                            "replaying the raft log applied-index={}",
                            replica.applier().appliedIndex());
                } else {
                    LOG.warn("waiting for {}: {}", awaited.description, awaited.likelyCause);
                }
            }
        }
    }
}
