package io.metastore.server.internal.member.running;

import static io.metastore.server.internal.member.peers.PollLoop.now;

import com.google.common.base.Throwables;
import io.metastore.api.peer.MembersResponse;
import io.metastore.api.rpc.AlarmRequest;
import io.metastore.api.rpc.AlarmType;
import io.metastore.internal.concurrent.GuardedWorker;
import io.metastore.raft.LogConflict;
import io.metastore.raft.RaftNode;
import io.metastore.server.config.ServerConfig;
import io.metastore.server.data.StartException;
import io.metastore.server.internal.base.data.DataDirectory;
import io.metastore.server.internal.base.data.PeerUrlFile;
import io.metastore.server.internal.member.Bootstrap;
import io.metastore.server.internal.member.BootstrapFlags;
import io.metastore.server.internal.member.BootstrapStep.Exit;
import io.metastore.server.internal.member.BootstrapStep.Poll;
import io.metastore.server.internal.member.BootstrapStep.RefuseWrites;
import io.metastore.server.internal.member.MemberLists;
import io.metastore.server.internal.member.Seat;
import io.metastore.server.internal.member.peers.PollLoop;
import io.metastore.server.internal.member.running.RunningMachine.State;
import io.metastore.server.internal.member.timeline.RelatedClusters;
import io.metastore.server.internal.member.timeline.TimelineDriver;
import io.metastore.server.internal.net.peer.PeerDialer;
import io.metastore.server.internal.net.peer.PeerDiscovery;
import io.metastore.server.internal.net.peer.PeerNetwork;
import io.metastore.server.internal.net.peer.TimelineClaim;
import io.metastore.server.internal.replication.Replica;
import io.metastore.storage.cluster.Member;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects {@link RunningMachine} to the state, Raft and the peers, and carries out its decisions. Thread-safe. */
public final class RunningDriver {
    public static final Duration INTERVAL = Duration.ofMillis(500);
    private static final long LOG_INTERVAL_MILLIS = 60_000;
    /** A cluster without keys rarely has more entries that are not applied. */
    private static final int SCANNED_ENTRIES = 256;

    private static final Logger LOG = LoggerFactory.getLogger(RunningDriver.class);

    private final BootstrapFlags flags;
    private final StopRules rules = new StopRules();
    private final RunningMachine machine;
    private final Start start;
    private final boolean foundedAlone;
    private final DataDirectory data;
    private final StateMachine state;
    private final TimelineDriver timeline;
    private final DataLossDetector dataLoss;
    private final Duration pollTimeout;
    private final CompletableFuture<StartException> exit = new CompletableFuture<>();
    private final AtomicBoolean warned = new AtomicBoolean();
    private final AtomicBoolean outlasting = new AtomicBoolean();
    private final CompletableFuture<Void> removal = new CompletableFuture<>();
    /** The servers that have reported a removal without speaking for this cluster. */
    private final Set<URI> ignored = ConcurrentHashMap.newKeySet();

    private volatile long nextRefusalLog = now();

    /** Null until Raft has started. */
    private volatile @Nullable Running running;

    private record Running(Replica replica, PeerDialer dialer) {}

    /**
     * The kind of this start.
     *
     * @param empty whether the directory had no data
     * @param alone whether the member was the only initial one
     * @param joining whether it was added to a running cluster, and had not caught up before this start
     * @param forced whether this start has forced the cluster, and so has just polled the former members
     */
    record Start(boolean empty, boolean alone, boolean joining, boolean forced) {}

    private RunningDriver(
            BootstrapFlags flags,
            DataDirectory data,
            StateMachine state,
            Seat seat,
            RelatedClusters related,
            Start start,
            TimelineDriver timeline,
            Duration pollTimeout) {
        this.flags = flags;
        this.start = start;
        this.foundedAlone = seat.identity().wasFoundedAloneBy(seat.identity().memberId());
        this.data = data;
        this.state = state;
        this.timeline = timeline;
        this.pollTimeout = pollTimeout;
        this.machine = new RunningMachine(flags, seat, rules, related, new Host(), PollLoop::now);
        this.dataLoss = new DataLossDetector(
                state.members(),
                !data.marks().isNew(),
                start.alone,
                start.empty,
                System::nanoTime,
                () -> stop(
                        rules.lostData(seat.identity().memberId(), start.empty && (start.alone || flags.automatic()))));
    }

    /**
     * Marks a member that is new to its peers, and starts watching for the reasons to stop the running member. Must run before peers can connect.
     *
     * @param restored whether this is the first start after a restore
     */
    public static RunningDriver watch(
            ServerConfig config,
            BootstrapFlags flags,
            DataDirectory data,
            StateMachine state,
            Bootstrap bootstrap,
            Seat seat,
            boolean restored,
            boolean forced)
            throws IOException, StartException {
        TimelineDriver timeline = new TimelineDriver(data, state, bootstrap, restored, forced);
        boolean alone = bootstrap.founders().size() == 1;
        // A state without Raft files is not a new member: Raft rejects it, and the files may be put back.
        boolean empty = state.appliedIndex() == 0 && !RaftNode.hasTakenPart(data.raft());
        // If the restore of m1, m2 and m3 is later repeated for m2 alone, m2 has a voter's ID without that voter's log.
        // The mark makes it stop when m1 reports that it has served.
        if ((empty && !alone)
                || (restored && state.members().members().size() > 1 && Bootstrap.isUnusedRestore(data))) {
            data.marks().noteNew();
        }
        boolean joining = data.marks().isNew()
                && bootstrap.founders().isEmpty()
                && !restored
                && !data.marks().isNewlyImported();
        Start start = new Start(empty, alone, joining, forced);
        List<Member> known = MemberLists.union(
                seat.members(),
                PeerUrlFile.in(config.dataDir(), seat.identity()).soleFounder());
        RelatedClusters related = new RelatedClusters(
                flags, seat.former(), timeline.isRestored(), RelatedClusters.founderToCall(flags, seat, known));
        return new RunningDriver(flags, data, state, seat, related, start, timeline, PollLoop.timeout(config));
    }

    public TimelineDriver timeline() {
        return timeline;
    }

    public DataLossDetector dataLoss() {
        return dataLoss;
    }

    /** Completes with the reason when the member has lost its data, or its peers have another timeline. */
    public CompletableFuture<StartException> exit() {
        return exit;
    }

    /** Completes when the member has stored its removal, or has given up waiting for it. */
    public CompletableFuture<Void> removal() {
        return removal;
    }

    boolean isJoining() {
        return start.joining;
    }

    RunningMachine machine() {
        return machine;
    }

    /** Call it before {@link #tick} and {@link #compareBeforeServing}. */
    public void raftStarted(Replica replica, PeerDialer dialer) {
        running = new Running(replica, dialer);
    }

    /** Call once the member has caught up. Blocks only if there are signs of a second cluster, or it could have missed them. */
    public void compareBeforeServing() throws StartException, InterruptedException {
        long listenMillis = machine.caughtUp();
        // An empty member has listened before it founded its cluster.
        if (!start.forced
                && !start.empty
                && !running().replica.peers().listenAddresses().isEmpty()) {
            TimeUnit.MILLISECONDS.sleep(listenMillis);
        }
        machine.compare();
        if (exit.isDone()) {
            throw exit.join();
        }
    }

    public void serving() {
        machine.advanceTo(State.SERVING);
    }

    /** Called periodically. Does not block; the worker does. */
    public void tick(GuardedWorker worker) {
        if (machine.hasReached(State.SERVING) && flags.automatic()) {
            warnIfOutgrown();
        }
        if (machine.tick()) {
            worker.offer(this::check);
        }
    }

    private void check() throws InterruptedException {
        try {
            machine.check();
        } catch (IllegalStateException stopped) {
            LOG.debug("the member is stopping", stopped);
        }
    }

    private Running running() {
        return Objects.requireNonNull(running, "Raft has not started");
    }

    private void warnIfOutgrown() {
        if (flags.isInitialMember()
                && foundedAlone
                && flags.otherInitialMembers().isEmpty()
                && state.members().members().size() > 1
                && !warned.getAndSet(true)) {
            LOG.warn(
                    "--initial-cluster names only this member, which allows it to found an empty cluster if it loses its"
                            + " data while the others are down. Add them to that flag");
        }
    }

    /** The alarm reaches every member, survives restarts and stops lease expiry. The next comparison repeats a lost proposal. */
    private void raiseAlarm(String reason) {
        boolean raises = state.alarms().active(AlarmType.CORRUPT).isEmpty();
        if (raises || now() - nextRefusalLog >= 0) {
            nextRefusalLog = now() + LOG_INTERVAL_MILLIS;
            LOG.error("refusing writes with alarm CORRUPT reason={}", reason);
        }
        if (raises) {
            var _ = running()
                    .replica
                    .proposer()
                    .submit(new Command.Alarm(AlarmRequest.newBuilder()
                            .setAction(AlarmRequest.AlarmAction.ACTIVATE)
                            .setAlarm(AlarmType.CORRUPT)
                            .build()));
        }
    }

    /** Stores the removal, unless Raft may still need this member to commit it. */
    public void removed(boolean needed) {
        store(rules.removed(needed));
        if (start.forced && !machine.hasReached(State.SERVING) && !removal.isDone()) {
            allowForceAgain();
        }
        removal.complete(null);
    }

    /**
     * A removed member needs a new ID, but this force has kept the old one, because only the replay of the log has
     * shown the removal.
     */
    private void allowForceAgain() {
        try {
            data.marks().noteForce(false);
            LOG.warn("this member was removed before the force; start it with --force-new-cluster once more");
        } catch (IOException failure) {
            LOG.warn("cannot delete the mark of the force file={}", data.marks().forceFile(), failure);
        }
    }

    /** Returns the failure to report: the given one, or the explanation of a contradicted entry. */
    public Throwable raftFailed(Throwable failure) {
        for (Throwable cause : Throwables.getCausalChain(failure)) {
            if (cause instanceof LogConflict) {
                Exit step = rules.contradicted(String.valueOf(cause.getMessage()));
                stop(step);
                return step.failure();
            }
        }
        return failure;
    }

    private void stop(Exit step) {
        store(step);
        exit.complete(step.failure());
    }

    /** A second caller must wait until the mark is complete, because its return can stop the process. */
    private synchronized void store(Exit step) {
        try {
            step.mark().store(data, step.reason());
        } catch (IOException failure) {
            LOG.warn("cannot record why this member stops file={}", step.mark().fileIn(data), failure);
        }
    }

    private static boolean mayStoreKey(Command command) {
        return switch (command) {
            case Command.Asked asked -> mayStoreKey(asked.command());
            case Command.Put _, Command.Txn _, Command.Standby _ -> true;
            default -> false;
        };
    }

    private final class Host implements RunningMachine.Host {
        @Override
        public List<Member> members() {
            return state.members().members();
        }

        @Override
        public Set<Long> removed() {
            return state.members().removed();
        }

        @Override
        public long appliedIndex() {
            return state.appliedIndex();
        }

        @Override
        public @Nullable TimelineClaim timeline() {
            return timeline.claim();
        }

        @Override
        public boolean isEmptyFounder() {
            return timeline.isEmptyFounder();
        }

        @Override
        public boolean hasStoredKey() {
            return state.store().currentRevision() > 1;
        }

        @Override
        public boolean hasKeysInLog() {
            Replica replica = running().replica;
            long applied = state.appliedIndex();
            long last = replica.raft().lastLogIndex();
            return last - applied > SCANNED_ENTRIES
                    || LongStream.rangeClosed(applied + 1, last)
                            .anyMatch(index ->
                                    replica.loggedCommands(index).stream().anyMatch(RunningDriver::mayStoreKey));
        }

        @Override
        public void outlastProvisionalCluster() {
            if (!outlasting.getAndSet(true)) {
                LOG.warn(
                        "this member has data, but its peers have founded a new cluster, which should exit. To keep this member's"
                                + " data, stop them, move their data aside, and start this one with --force-new-cluster");
            }
        }

        @Override
        public boolean hasJustFoundedAlone() {
            return dataLoss.isProvisional();
        }

        @Override
        public boolean hasLeader() {
            Running raft = running;
            return raft != null && raft.replica.raft().leadership().hasLeader();
        }

        @Override
        public Set<Long> voters() {
            return running().replica.raft().members().voters();
        }

        @Override
        public Set<Long> peersWithOtherTimeline() {
            PeerNetwork peers = running().replica.peers();
            // A stale URL of a connected member can lead to another timeline.
            return peers.peersWithOtherTimeline().stream()
                    .filter(peer -> !peers.isConnected(peer))
                    .collect(Collectors.toSet());
        }

        @Override
        public Map<URI, MembersResponse> ask(Poll poll) throws InterruptedException {
            return PeerDiscovery.askAll(running().dialer, poll.contacts(), poll.request(), pollTimeout, failure -> {});
        }

        @Override
        public void exit(Exit step) {
            stop(step);
        }

        @Override
        public void refuseWrites(RefuseWrites step) {
            raiseAlarm(step.reason());
        }

        @Override
        public void removedBy(URI url) {
            RunningDriver.this.removed(false);
        }

        @Override
        public void ignoreRemovalBy(URI url) {
            if (ignored.add(url)) {
                LOG.warn("ignoring a report of this member's removal from outside its cluster url={}", url);
            }
        }
    }
}
