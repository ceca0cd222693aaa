package io.metastore.server.internal.member.timeline;

import io.metastore.api.log.History;
import io.metastore.api.log.LevelRecord;
import io.metastore.internal.concurrent.Completions;
import io.metastore.internal.concurrent.GuardedWorker;
import io.metastore.raft.RaftNode;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.Identity;
import io.metastore.server.internal.member.Bootstrap;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.server.internal.net.peer.TimelineClaim.Digests;
import io.metastore.server.internal.replication.Replica;
import io.metastore.server.internal.replication.cluster.PeerStatus;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.cluster.Levels;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects {@link TimelineKeeper} to the state, the log, the timeline file and the peers. Thread-safe. */
public final class TimelineDriver {
    public static final Duration INTERVAL = Duration.ofMillis(100);
    private static final Logger LOG = LoggerFactory.getLogger(TimelineDriver.class);
    private static final Duration POLL_TIMEOUT = Duration.ofSeconds(5);

    /** A new timeline has its ID in the first entry with commands. Only entries of failed elections precede it. */
    private static final int SCANNED_ENTRIES = 64;

    private final StateMachine state;
    private final long self;
    private final TimelineKeeper keeper;
    private volatile Digests digests = Digests.NONE;

    /** Confined to the worker's jobs. */
    private String loggedFailure = "";

    /**
     * Reads the claim, and changes no file. Must run before peers can connect.
     *
     * @param restored whether this is the first start after a restore
     * @param forces whether this start forces a new cluster
     */
    public TimelineDriver(DataDirectory data, StateMachine state, Bootstrap bootstrap, boolean restored, boolean forces)
            throws StartException {
        this.state = state;
        this.self = bootstrap.identity().memberId();
        TimelineFile file = new TimelineFile(data.history());
        TimelineKeeper.Start start = new TimelineKeeper.Start(
                !bootstrap.founders().isEmpty(),
                state.appliedIndex() == 0 && !RaftNode.hasTakenPart(data.raft()),
                data.isFounded() && Identity.levelOf(data) >= FeatureLevel.HISTORY_IDENTITY,
                restored,
                forces);
        this.keeper = new TimelineKeeper(new Host(state, self, file), start, start.hasValidFile() ? file.read() : null);
    }

    /** Null below feature level 4. */
    public @Nullable TimelineClaim claim() {
        return keeper.claim();
    }

    /** Sets the digests that keep members apart which were restored from different data. Must run before peers can connect. */
    public void restoredFrom(Digests ofSnapshot) {
        digests = ofSnapshot;
    }

    /** Like {@link #claim}, with the digests. */
    public @Nullable TimelineClaim claimForHandshake() {
        TimelineClaim now = claim();
        return now == null ? null : now.withDigests(digests);
    }

    /** Whether this timeline began with a force. */
    public boolean isForced() {
        TimelineClaim now = claim();
        return now != null && now.history().getForcedFrom() != 0;
    }

    /** Whether this timeline began with a restore. */
    public boolean isRestored() {
        TimelineClaim now = claim();
        return now != null && now.history().getRestoredRevision() != 0;
    }

    /** Whether the state has not reached the force that began this timeline, so that it lists the members of the old cluster. */
    public boolean precedesForce() {
        return precedesForce(state, claim());
    }

    public static boolean precedesForce(StateMachine state, @Nullable TimelineClaim claim) {
        long applied =
                state.members().levels().history().map(History::getGeneration).orElse(0L);
        return claim != null
                && claim.history().getForcedFrom() != 0
                && applied < claim.history().getGeneration();
    }

    /** Whether this is an initial member that has received nothing from its cluster. */
    public boolean isEmptyFounder() {
        return keeper.isEmptyFounder() && state.members().members().isEmpty();
    }

    /** Writes the file of a first start, or deletes a stale one. Call it before the directory is marked with level 4. */
    public void store() throws IOException {
        keeper.store();
    }

    /** The commands that give a forced cluster its own timeline. */
    public List<Command> forcingCommands() {
        return keeper.forced().map(TimelineDriver::proposalOf).stream().toList();
    }

    /** The commands to add to a member's first entries. */
    public List<Command> foundingCommands() {
        return keeper.founding().map(TimelineDriver::proposalOf).stream().toList();
    }

    /** Stores the committed timeline ID. Call it once the member has applied all committed entries, and before it serves. */
    public void caughtUp(Replica replica) throws IOException {
        keeper.caughtUp();
        follow(replica);
    }

    /** Called periodically. Does not block; the worker does. */
    public void tick(Replica replica, GuardedWorker worker) {
        if (!keeper.isSettled()) {
            worker.offer(() -> work(replica));
        }
    }

    private void work(Replica replica) throws InterruptedException {
        try {
            follow(replica);
            if (keeper.mustPropose()) {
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

    private void follow(Replica replica) throws IOException {
        if (keeper.follow(() -> firstInLog(replica))) {
            replica.peers().timelineChanged();
        }
    }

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

    /**
     * Gives an upgraded cluster its timeline ID. If m1 has data from below level 4, its state can lack an ID that m2 has.
     * So m1 asks its peers first, and repeats their ID instead of choosing a second one.
     */
    private void propose(Replica replica) throws ExecutionException, InterruptedException {
        Levels known = state.members().levels();
        List<Long> peers = state.members().members().stream()
                .filter(member -> member.id() != self && member.hasStarted())
                .map(Member::id)
                .toList();
        var reports = Completions.callAll(peers, peer -> PeerStatus.request(replica.peers(), peer, POLL_TIMEOUT));
        for (Optional<PeerStatus.Report> report : reports.get().values()) {
            known = report.map(PeerStatus.Report::levels).map(known::merge).orElse(known);
        }
        if (keeper.mustPropose()) {
            Command command = known.history().isPresent()
                    ? new Command.MergeLevels(known.toRecord())
                    : proposalOf(keeper.newTimeline(1, 0));
            var _ = replica.proposer().submitTogether(List.of(command)).get();
        }
    }

    private static Command proposalOf(History timeline) {
        return new Command.MergeLevels(
                LevelRecord.newBuilder().setHistory(timeline).build());
    }

    private record Host(StateMachine state, long self, TimelineFile file) implements TimelineKeeper.Host {

        @Override
        public TimelineKeeper.Applied applied() {
            Levels levels = state.members().levels();
            return new TimelineKeeper.Applied(
                    levels.history().orElse(null),
                    levels.level() >= FeatureLevel.HISTORY_IDENTITY,
                    levels.profile(self)
                            .filter(own -> own.getDirectoryLevel() < FeatureLevel.HISTORY_IDENTITY)
                            .isEmpty());
        }

        @Override
        public boolean isJoining() {
            return state.members().isJoining(self);
        }

        @Override
        public long revision() {
            return state.store().currentRevision();
        }

        @Override
        public long randomId() {
            return new SecureRandom().nextLong() | 1;
        }

        @Override
        public long epochSeconds() {
            return Instant.now().getEpochSecond();
        }

        @Override
        public void write(@Nullable TimelineClaim claim) throws IOException {
            file.write(claim);
            if (claim != null && claim.committed()) {
                LOG.info(
                        "stored the history's identity history={}",
                        Long.toHexString(claim.history().getId()));
            }
        }
    }
}
