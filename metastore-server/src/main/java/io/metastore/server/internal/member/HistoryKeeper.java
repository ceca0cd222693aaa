package io.metastore.server.internal.member;

import io.metastore.api.log.History;
import io.metastore.api.log.LevelRecord;
import io.metastore.internal.concurrent.Completions;
import io.metastore.internal.concurrent.GuardedWorker;
import io.metastore.raft.RaftNode;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.net.peer.ClusterIdentityClaim;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.cluster.PeerStatus;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.Levels;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.cluster.MemberStore;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the cluster's history a random identity through the log, and keeps this member's {@link ClusterIdentityClaim} and its
 * file in step with it. Thread-safe.
 */
public final class HistoryKeeper {
    public static final Duration INTERVAL = Duration.ofMillis(100);
    private static final Logger LOG = LoggerFactory.getLogger(HistoryKeeper.class);
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);

    /** A new history has its identity in the first entry with commands. Only entries of failed elections precede it. */
    private static final int SCANNED_ENTRIES = 64;

    private final HistoryFile file;
    private final StateMachine state;
    private final long self;
    private final boolean founder;

    /** The claim of this start, to which {@link #claim} returns if its log is truncated. */
    private final @Nullable ClusterIdentityClaim initial;

    private final @Nullable History forced;
    private volatile @Nullable ClusterIdentityClaim claim;
    private volatile boolean caughtUp;

    /** The content of the file. Written under this object's lock. */
    private volatile @Nullable ClusterIdentityClaim stored;

    /** Confined to the worker's jobs. */
    private String loggedFailure = "";

    /**
     * Reads the claim, and changes no file. Must run before peers can connect.
     *
     * @param restored whether this is the first start after a restore
     * @param forces whether this start forces a new cluster, which begins a history of its own
     */
    public HistoryKeeper(DataDirectory data, StateMachine state, Bootstrap bootstrap, boolean restored, boolean forces)
            throws StartException {
        this.file = new HistoryFile(data.history());
        this.state = state;
        this.self = bootstrap.identity().memberId();
        this.founder = !bootstrap.founders().isEmpty();
        boolean begins = state.appliedIndex() == 0 && !RaftNode.hasTakenPart(data.raft());
        // Below level 4 the file can be stale, because an older release may have run here.
        boolean marked = data.isFounded() && Identity.levelOf(data) >= FeatureLevel.HISTORY_IDENTITY;
        if (begins) {
            initial = ClusterIdentityClaim.pending(0);
        } else if (marked) {
            initial = file.read();
        } else {
            initial = restored ? ClusterIdentityClaim.pending(state.store().currentRevision()) : null;
        }
        stored = marked && !begins ? initial : null;
        forced = forces && (marked || restored) ? successor() : null;
        claim = forced == null ? initial : new ClusterIdentityClaim(forced, true);
    }

    private History successor() {
        History known = levels().history().orElse(History.getDefaultInstance());
        if (initial != null && initial.history().getGeneration() > known.getGeneration()) {
            known = initial.history();
        }
        // The time also exceeds the generation of an entry that is not applied yet.
        return newHistory(Math.max(known.getGeneration() + 1, Instant.now().getEpochSecond()), 0).toBuilder()
                .setForcedFrom(ClusterIdentityClaim.firstId(known))
                .build();
    }

    /** Null below feature level 4. */
    public @Nullable ClusterIdentityClaim claim() {
        return claim;
    }

    /** Whether this history began with a force. */
    boolean isForced() {
        ClusterIdentityClaim now = claim;
        return now != null && now.history().getForcedFrom() != 0;
    }

    /** Whether the state has not reached the force that began this history, so that it lists the members of the old cluster. */
    boolean precedesForce() {
        return precedesForce(state, claim);
    }

    static boolean precedesForce(StateMachine state, @Nullable ClusterIdentityClaim claim) {
        long applied =
                state.members().levels().history().map(History::getGeneration).orElse(0L);
        return claim != null
                && claim.history().getForcedFrom() != 0
                && applied < claim.history().getGeneration();
    }

    /** Whether this is an initial member that has received nothing from its cluster. */
    public boolean isEmptyFounder() {
        ClusterIdentityClaim now = claim;
        return founder
                && now != null
                && now.isEmpty()
                && state.members().members().isEmpty();
    }

    /** Writes the file of a first start, or deletes a stale one. Call it before the directory is marked with level 4. */
    public synchronized void store() throws IOException {
        if (stored == null) {
            file.write(initial);
            stored = initial;
        }
    }

    /** The commands that give a forced cluster its own identity. */
    public List<Command> forcingCommands() {
        return forced == null ? List.of() : List.of(proposalOf(forced));
    }

    /** The commands to add to a member's first entries. The log decides between the proposals of several members. */
    public List<Command> foundingCommands() {
        MemberStore members = state.members();
        ClusterIdentityClaim now = claim;
        if (now == null || now.committed() || members.isJoining(self) || !lacksIdentity()) {
            return List.of();
        }
        // No client has written yet, so a higher revision is that of a snapshot from a restored leader.
        long revision = state.store().currentRevision();
        long restoredRevision = Math.max(now.history().getRestoredRevision(), revision > 1 ? revision : 0);
        return List.of(proposalOf(newHistory(1, restoredRevision)));
    }

    /** Stores the committed identity. Call it once the member has applied all committed entries, and before it serves. */
    public void caughtUp(Replica replica) throws IOException {
        caughtUp = true;
        follow(replica);
    }

    /** Called periodically. Does not block; the worker does. */
    public void tick(Replica replica, GuardedWorker worker) {
        boolean settled = caughtUp ? Objects.equals(stored, committedClaim()) && !lacksIdentity() : !isPending();
        if (!settled) {
            worker.offer(() -> work(replica));
        }
    }

    private void work(Replica replica) throws InterruptedException {
        try {
            follow(replica);
            if (caughtUp && lacksIdentity()) {
                propose(replica);
            }
        } catch (IOException | ExecutionException | RejectedExecutionException failure) {
            if (!loggedFailure.equals(failure.toString())) {
                loggedFailure = failure.toString();
                LOG.warn("cannot store the history's identity yet reason={}", failure.getMessage());
            }
        } catch (IllegalStateException stopped) {
            LOG.debug("the member is stopping", stopped);
        }
    }

    private synchronized void follow(Replica replica) throws IOException {
        if (caughtUp) {
            adopt(committedClaim(), replica);
            return;
        }
        ClusterIdentityClaim first = initial;
        if (first == null || !isPending()) {
            return;
        }
        if (!founder && first.history().getRestoredRevision() == 0) {
            // An added member may replay the identity that its cluster had before it was forced. It is not a voter yet.
            return;
        }
        Optional<History> applied = levels().history();
        if (applied.isPresent()) {
            adopt(new ClusterIdentityClaim(applied.get(), true), replica);
        } else {
            present(
                    firstInLog(replica)
                            .map(logged -> new ClusterIdentityClaim(logged, false))
                            .orElse(first),
                    replica);
        }
    }

    private void adopt(@Nullable ClusterIdentityClaim next, Replica replica) throws IOException {
        if (!Objects.equals(stored, next)) {
            file.write(next);
            stored = next;
            if (next != null) {
                LOG.info(
                        "stored the history's identity history={}",
                        Long.toHexString(next.history().getId()));
            }
        }
        present(next, replica);
    }

    private void present(@Nullable ClusterIdentityClaim next, Replica replica) {
        if (!Objects.equals(claim, next)) {
            claim = next;
            replica.peers().historyChanged();
        }
    }

    /** After a crash, a peer that has stored the identity may have to elect this member, which has only logged it. */
    private Optional<History> firstInLog(Replica replica) {
        long applied = state.appliedIndex();
        long last = Math.min(replica.raft().lastLogIndex(), applied + SCANNED_ENTRIES);
        for (long index = applied + 1; index <= last; index++) {
            Optional<History> found = replica.loggedCommands(index).stream()
                    .filter(Command.MergeLevels.class::isInstance)
                    .map(command -> ((Command.MergeLevels) command).levels())
                    .filter(LevelRecord::hasHistory)
                    .map(LevelRecord::getHistory)
                    .findFirst();
            if (found.isPresent()) {
                return found;
            }
        }
        return Optional.empty();
    }

    /** Gives an upgraded cluster its identity. Asks the peers first, because data below level 4 can lack one that they have. */
    private void propose(Replica replica) throws ExecutionException, InterruptedException {
        Levels known = levels();
        List<Long> peers = state.members().members().stream()
                .filter(member -> member.id() != self && member.hasStarted())
                .map(Member::id)
                .toList();
        var reports = Completions.callAll(peers, peer -> PeerStatus.request(replica.peers(), peer, POLL_TIMEOUT));
        for (Optional<PeerStatus.Report> report : reports.get().values()) {
            known = report.map(PeerStatus.Report::levels).map(known::merge).orElse(known);
        }
        if (lacksIdentity()) {
            Command command = known.history().isPresent()
                    ? new Command.MergeLevels(known.toRecord())
                    : proposalOf(newHistory(1, 0));
            var unused = replica.proposer().submitTogether(List.of(command)).get();
        }
    }

    /** A directory that admits an older release makes no claim, because that release would not maintain it. */
    private @Nullable ClusterIdentityClaim committedClaim() {
        Levels levels = levels();
        boolean marked = levels.profile(self)
                .filter(own -> own.getDirectoryLevel() < FeatureLevel.HISTORY_IDENTITY)
                .isEmpty();
        return levels.history()
                .filter(history -> marked)
                .map(history -> new ClusterIdentityClaim(history, true))
                .orElse(null);
    }

    private boolean isPending() {
        ClusterIdentityClaim now = claim;
        return now != null && !now.committed();
    }

    private boolean lacksIdentity() {
        Levels levels = levels();
        return levels.history().isEmpty() && levels.level() >= FeatureLevel.HISTORY_IDENTITY;
    }

    private Levels levels() {
        return state.members().levels();
    }

    private static Command proposalOf(History history) {
        return new Command.MergeLevels(
                LevelRecord.newBuilder().setHistory(history).build());
    }

    private static History newHistory(long generation, long restoredRevision) {
        return History.newBuilder()
                .setId(new SecureRandom().nextLong() | 1)
                .setGeneration(generation)
                .setRestoredRevision(restoredRevision)
                .build();
    }
}
