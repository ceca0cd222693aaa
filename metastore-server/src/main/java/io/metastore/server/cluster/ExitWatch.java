package io.metastore.server.cluster;

import static io.metastore.server.cluster.BootstrapDriver.now;

import com.google.common.base.Throwables;
import io.metastore.api.peer.MembersResponse;
import io.metastore.internal.concurrent.GuardedWorker;
import io.metastore.raft.RaftNode;
import io.metastore.raft.RaftSeed;
import io.metastore.raft.shared.internal.LogConflict;
import io.metastore.server.cluster.BootstrapStep.Exit;
import io.metastore.server.cluster.BootstrapStep.Poll;
import io.metastore.server.data.DataDirectory;
import io.metastore.server.data.Identity;
import io.metastore.server.data.ServiceFile;
import io.metastore.server.data.StartException;
import io.metastore.server.peer.ClusterIdentityClaim;
import io.metastore.server.peer.PeerDialer;
import io.metastore.server.peer.PeerDiscovery;
import io.metastore.server.replication.Replica;
import io.metastore.storage.cluster.FeatureLevel;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports a running member's observations to {@link BootstrapMachine}, and stores its decision to exit. Thread-safe. */
public final class ExitWatch {
    public static final Duration INTERVAL = Duration.ofMillis(500);
    private static final long RECORD_MILLIS = 5_000;
    private static final Logger LOG = LoggerFactory.getLogger(ExitWatch.class);

    private final BootstrapMachine machine;
    private final DataDirectory data;
    private final StateMachine state;
    private final Identity identity;
    private final ClusterIdentityKeeper clusterIdentity;
    private final DataLossDetector dataLoss;
    private final Duration pollTimeout;
    private final CompletableFuture<String> exit = new CompletableFuture<>();
    private final AtomicBoolean warned = new AtomicBoolean();
    private volatile long nextRecord = now();

    /** Set once the member serves clients. */
    private volatile @Nullable Replica serving;

    ExitWatch(
            BootstrapMachine machine,
            DataDirectory data,
            StateMachine state,
            Bootstrap bootstrap,
            boolean restored,
            ClusterIdentityKeeper clusterIdentity,
            Duration pollTimeout)
            throws IOException, StartException {
        this.machine = machine;
        this.data = data;
        this.state = state;
        this.identity = bootstrap.identity();
        this.clusterIdentity = clusterIdentity;
        this.pollTimeout = pollTimeout;
        boolean alone = bootstrap.founders().size() == 1;
        // A state without Raft files is not a new member: Raft rejects it, and the files may be put back.
        boolean begins = state.appliedIndex() == 0 && !RaftNode.hasTakenPart(data.raft());
        // A restore that is repeated for one member gives it the ID of a voter, without that voter's log.
        if ((begins && !alone) || (restored && state.members().members().size() > 1 && isUnusedRestore(data))) {
            data.noteNew();
        }
        this.dataLoss = new DataLossDetector(
                state.members(),
                !data.isNew(),
                alone,
                begins,
                System::nanoTime,
                () -> stop(machine.lostData(bootstrap.identity().memberId(), begins, alone)));
    }

    /** Most releases raise a restored directory's level at its first start, but level 3's restore raises it at once. */
    private static boolean isUnusedRestore(DataDirectory data) throws IOException, StartException {
        return Identity.levelOf(data) < FeatureLevel.PROFILES
                || (Files.exists(data.raft().resolveSibling("restored-from")) && RaftSeed.isInFirstTerm(data.raft()));
    }

    public ClusterIdentityKeeper clusterIdentity() {
        return clusterIdentity;
    }

    public DataLossDetector dataLoss() {
        return dataLoss;
    }

    /** Completes with the reason when the member has lost its data, or its peers have another history. */
    public CompletableFuture<String> exit() {
        return exit;
    }

    /** This member's response to a poll. Does not block. */
    MembersResponse describe() {
        Replica replica = serving;
        ClusterIdentityClaim claim = clusterIdentity.claim();
        MembersResponse.Builder facts = MembersResponse.newBuilder()
                .setClusterId(identity.clusterId())
                .setNoData(clusterIdentity.isEmptyFounder())
                .setHistory(claim != null && claim.committed() ? claim.encode() : "")
                .setProvisional(state.store().currentRevision() <= 1 || dataLoss.isProvisional());
        state.members().members().forEach(member -> facts.addMembers(member.toProto()));
        boolean writable = replica != null && replica.raft().leadership().hasLeader();
        return machine.describe(facts.build(), identity.memberId(), writable, now());
    }

    void metOtherCluster(List<URI> urls) {
        machine.called(urls, now());
    }

    /** Call once the member has caught up. Blocks only if there are signs of a second cluster. */
    public void compareBeforeServing(PeerDialer dialer) throws StartException, InterruptedException {
        compare(dialer);
        if (exit.isDone()) {
            throw new StartException(exit.join());
        }
    }

    public void serving(Replica replica) {
        serving = replica;
    }

    /** Called periodically. Does not block; the worker does. */
    public void tick(Replica replica, PeerDialer dialer, GuardedWorker worker) {
        boolean writable = serving != null && replica.raft().leadership().hasLeader();
        boolean compares = writable && machine.served(state.members().members(), now());
        boolean records = writable && machine.flags().automatic() && now() >= nextRecord;
        if (compares || records || !replica.peers().peersWithOtherHistory().isEmpty()) {
            worker.offer(() -> work(replica, records, compares ? dialer : null));
        }
    }

    private void work(Replica replica, boolean records, @Nullable PeerDialer dialer) throws InterruptedException {
        try {
            if (records) {
                nextRecord = now() + RECORD_MILLIS;
                ServiceFile.write(data, machine.serviceSoFar(now()), System.currentTimeMillis());
                warnIfOutgrown();
            }
            countVoters(replica);
            if (dialer != null) {
                compare(dialer);
            }
        } catch (IllegalStateException stopped) {
            LOG.debug("the member is stopping", stopped);
        }
    }

    private void warnIfOutgrown() {
        BootstrapFlags flags = machine.flags();
        if (flags.isInitialMember()
                && flags.otherInitialMembers().isEmpty()
                && state.members().members().size() > 1
                && !warned.getAndSet(true)) {
            LOG.warn(
                    "--initial-cluster names only this member, which allows it to found an empty cluster if it loses its"
                            + " data while the others are down. Add them to that flag");
        }
    }

    private void countVoters(Replica replica) {
        Set<Long> voters = replica.raft().members().voters();
        List<String> others = replica.peers().peersWithOtherHistory().stream()
                // A copy of a connected member can present another history under its ID.
                .filter(peer -> voters.contains(peer) && !replica.peers().isConnected(peer))
                .map(Long::toHexString)
                .sorted()
                .toList();
        machine.outvoted(clusterIdentity.claim(), voters.size(), others).ifPresent(this::stop);
    }

    private void compare(PeerDialer dialer) throws InterruptedException {
        MembersResponse own = describe();
        Map<URI, MembersResponse> responses = new HashMap<>();
        for (Poll poll : machine.polls(own, now())) {
            responses.putAll(PeerDiscovery.askAll(dialer, poll.contacts(), poll.request(), pollTimeout, failure -> {}));
        }
        machine.compare(own, responses, state.members()::wasRemoved, now()).ifPresent(this::stop);
    }

    /** Stores the removal, unless Raft may still need this member to commit it. */
    public void removed(boolean needed) {
        store(machine.removed(needed));
    }

    /** Returns the failure to report: the given one, or the explanation of a contradicted entry. */
    public Throwable raftFailed(Throwable failure) {
        for (Throwable cause : Throwables.getCausalChain(failure)) {
            if (cause instanceof LogConflict) {
                Exit step = machine.contradicted(String.valueOf(cause.getMessage()));
                stop(step);
                return new StartException(step.reason());
            }
        }
        return failure;
    }

    private void stop(Exit step) {
        store(step);
        exit.complete(step.reason());
    }

    private void store(Exit step) {
        try {
            step.mark().store(data, step.reason());
        } catch (IOException failure) {
            LOG.warn("cannot record why this member stops file={}", step.mark().fileIn(data), failure);
        }
    }
}
