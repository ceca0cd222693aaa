package io.metastore.server.internal.replication;

import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.raft.Leadership;
import io.metastore.raft.PeerTransport;
import io.metastore.raft.RaftException;
import io.metastore.raft.RaftNode;
import io.metastore.server.internal.base.metrics.RequestMetrics;
import io.metastore.server.internal.net.peer.PeerException;
import io.metastore.server.internal.net.peer.PeerNetwork;
import io.metastore.storage.internal.Refusal;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandCodec;
import io.metastore.storage.state.Outcome;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Proposes commands to Raft, so that each is applied at most once. A follower forwards the entry to the leader and learns
 * the outcome when it applies the entry itself. A command is proposed again only if it cannot commit otherwise: the
 * recipient refused it, or {@link OwnProposals} found that its term ended without it. No command is proposed after its
 * {@link Requester} has left.
 *
 * <p>Each event loop has an {@link EntryBatcher}. Callers without an event loop propose at once.
 */
public final class Proposer implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Proposer.class);

    /** Writes are refused once apply has lagged this far for a request timeout (etcd: maxGapBetweenApplyAndCommitIndex). */
    private static final long MAX_GAP_ENTRIES = 5000;

    private static final Duration RETRY_PAUSE = Duration.ofMillis(10);

    private final ClusterPort cluster;
    private final LongSupplier nanoTime;
    private final OwnProposals own;
    private final TimeoutCause timeouts;
    private final ProposalGate gate;
    private final MembershipOrder membership;
    private final long memberId;
    private final int maxRequestBytes;
    private final LoopContext shared;
    private final long timeoutNanos;
    private final AtomicLong sequence;
    private final Map<LoopContext, EntryBatcher> batchers = new ConcurrentHashMap<>();
    private final Queue<CommandProposal> pending = new ConcurrentLinkedQueue<>();
    private final Queue<CommandProposal> parked = new ConcurrentLinkedQueue<>();
    private volatile boolean closed;
    private volatile boolean behind;
    private volatile long behindSinceNanos;
    private final LongAdder failures = new LongAdder();
    private final RequestMetrics metrics;
    private final RetryTimer retries;
    private final BiConsumer<CommandProposal, RaftException> onNotApplied = this::notApplied;

    /**
     * Creates the proposer of a Raft node, on the system clock.
     *
     * @param firstSequence where this process starts numbering its entries; random, so that no other run of this member used it
     * @param shared the context of submitters that have no event loop
     */
    public Proposer(
            RaftNode raft,
            PeerNetwork peers,
            OwnProposals own,
            TimeoutCause timeouts,
            long memberId,
            long firstSequence,
            int maxRequestBytes,
            LoopContext shared,
            Duration requestTimeout,
            RequestMetrics metrics,
            ScheduledExecutorService timer,
            ProposalGate gate,
            MembershipOrder membership) {
        this(
                new RaftClusterPort(raft, peers),
                System::nanoTime,
                own,
                timeouts,
                memberId,
                firstSequence,
                maxRequestBytes,
                shared,
                requestTimeout,
                metrics,
                timer,
                gate,
                membership);
    }

    Proposer(
            ClusterPort cluster,
            LongSupplier nanoTime,
            OwnProposals own,
            TimeoutCause timeouts,
            long memberId,
            long firstSequence,
            int maxRequestBytes,
            LoopContext shared,
            Duration requestTimeout,
            RequestMetrics metrics,
            ScheduledExecutorService timer,
            ProposalGate gate,
            MembershipOrder membership) {
        this.gate = gate;
        this.membership = membership;
        this.metrics = metrics;
        this.cluster = cluster;
        this.nanoTime = nanoTime;
        this.own = own;
        this.timeouts = timeouts;
        this.memberId = memberId;
        this.sequence = new AtomicLong(firstSequence);
        this.maxRequestBytes = maxRequestBytes;
        this.shared = shared;
        this.timeoutNanos = requestTimeout.toNanos();
        this.retries = new RetryTimer(timer, RETRY_PAUSE, this::retryParked);
        own.settleWith(new Settler());
    }

    /** Any thread; the listener is called on the calling event loop, or on the shared context. */
    public void submit(Command command, OutcomeListener listener) {
        if (listener.isWaiting()) {
            enqueue(command, listener);
        } else {
            metrics.failed(List.of(command), 0);
            listener.failed(Requester.left());
        }
    }

    private void enqueue(Command command, OutcomeListener listener) {
        LoopContext context = LoopContext.current();
        int size = CommandCodec.sizeOf(command);
        if (size > maxRequestBytes) {
            metrics.failed(List.of(command), 0);
            listener.failed(EtcdError.REQUEST_TOO_LARGE.exception());
            return;
        }
        Status refusal = gate.refusal(command, size);
        if (refusal != null) {
            metrics.failed(List.of(command), 0);
            listener.failed(refusal.asRuntimeException());
            return;
        }
        EntryBatcher batcher = context == null
                ? null
                : batchers.computeIfAbsent(context, loop -> new EntryBatcher(loop, nanoTime, this::propose));
        // Checked once per entry, because it can take the node lock.
        if ((batcher == null || batcher.isEmpty()) && isOverloaded()) {
            listener.failed(Refusal.APPLY_LAG.refuse().exception());
        } else if (batcher != null) {
            batcher.add(command, size, listener);
        } else {
            long now = nanoTime.getAsLong();
            propose(new ArrayList<>(List.of(command)), new ArrayList<>(List.of(listener)), shared, now);
        }
    }

    /**
     * Like {@link #submit(Command, OutcomeListener)}, in an entry of its own, because an entry is applied as a whole.
     */
    public void submitAlone(Command command, OutcomeListener listener) {
        flush();
        submit(command, listener);
        flush();
    }

    /** Proposes the calling event loop's pending commands now. */
    private void flush() {
        LoopContext context = LoopContext.current();
        EntryBatcher batcher = context == null ? null : batchers.get(context);
        if (batcher != null) {
            batcher.flush();
        }
    }

    /** One long apply also opens a gap, which is no overload. Races between event loops only shift the start slightly. */
    private boolean isOverloaded() {
        if (!cluster.isBehind(MAX_GAP_ENTRIES)) {
            if (behind) {
                behind = false;
            }
            return false;
        }
        long now = nanoTime.getAsLong();
        if (!behind) {
            behindSinceNanos = now;
            behind = true;
        }
        return now - behindSinceNanos >= timeoutNanos;
    }

    /** Whether the command exceeds the size limit. */
    public boolean isTooLarge(Command command) {
        return CommandCodec.sizeOf(command) > maxRequestBytes;
    }

    /** Proposes a command of the member itself. A client's command needs {@link #submitFor}. */
    public CompletableFuture<Outcome> submit(Command command) {
        return submitFor(Requester.MEMBER, command);
    }

    /** Any thread; completes on the calling event loop, or on the shared context. */
    public CompletableFuture<Outcome> submitFor(Requester requester, Command command) {
        CompletableFuture<Outcome> future = new CompletableFuture<>();
        submit(command, OutcomeListener.completing(future, requester));
        return future;
    }

    /**
     * Like {@link #submit(Command)}, for a leader's decision that its successor must make for itself. Instead of
     * following the leader, the command fails without effect, with {@code LEADER_CHANGED}.
     */
    public CompletableFuture<Outcome> submitOnce(Command command) {
        long term = cluster.leadership().term();
        CompletableFuture<Outcome> future = new CompletableFuture<>();
        OutcomeListener listener = OutcomeListener.completing(future, () -> {
            Leadership now = cluster.leadership();
            return now.self() && now.term() == term;
        });
        if (listener.isWaiting()) {
            flush();
            enqueue(command, listener);
            flush();
        } else {
            listener.failed(EtcdError.LEADER_CHANGED.exception());
        }
        return future;
    }

    /**
     * Proposes a member's own commands in one entry, regardless of the size limit for clients. Returns the outcome of the
     * first.
     */
    public CompletableFuture<Outcome> submitTogether(List<Command> commands) {
        return submitTogetherFor(Requester.MEMBER, commands);
    }

    /** Like {@link #submitTogether}, at a client's request. */
    public CompletableFuture<Outcome> submitTogetherFor(Requester requester, List<Command> commands) {
        if (!requester.isWaiting()) {
            return CompletableFuture.failedFuture(Requester.left());
        }
        CompletableFuture<Outcome> first = new CompletableFuture<>();
        List<OutcomeListener> listeners = new ArrayList<>();
        for (Command command : commands) {
            Status refusal = gate.refusal(command, CommandCodec.sizeOf(command));
            if (refusal != null) {
                return CompletableFuture.failedFuture(refusal.asRuntimeException());
            }
            listeners.add(OutcomeListener.completing(first, requester));
        }
        propose(new ArrayList<>(commands), listeners, shared, nanoTime.getAsLong());
        return first;
    }

    /**
     * Proposes a command only if this member is the leader of the given term. Completes when it is applied locally;
     * after a failure it may still be applied.
     */
    public CompletableFuture<Void> submitAsLeader(Command command, long term) {
        Status refusal = gate.refusal(command, CommandCodec.sizeOf(command));
        if (refusal != null) {
            return CompletableFuture.failedFuture(refusal.asRuntimeException());
        }
        List<Command> commands = List.of(command);
        byte[] entry = CommandCodec.encode(memberId, sequence.getAndIncrement(), commands);
        CompletableFuture<Void> applied = new CompletableFuture<>();
        cluster.propose(new ForwardedProposal(ByteBuffer.wrap(entry), commands, term, false, new PeerTransport.Reply() {
            @Override
            public void answered(byte[] emptyBody) {
                applied.complete(null);
            }

            @Override
            public void failed(Exception cause) {
                applied.completeExceptionally(cause);
            }
        }));
        return applied;
    }

    /** Proposes an entry without commands, which changes nothing but the length of the log. */
    public void submitNothing() {
        propose(List.of(), List.of(), shared, nanoTime.getAsLong());
    }

    /**
     * Times out pending proposals, which may still take effect. Called periodically.
     *
     * @param nowNanos the current time on this proposer's clock
     */
    public void expire(long nowNanos) {
        var _ = isOverloaded(); // notices the end of a gap without a write
        // The queue is not ordered by age, because a command that is proposed again keeps its start time.
        for (Iterator<CommandProposal> each = pending.iterator(); each.hasNext(); ) {
            CommandProposal proposal = each.next();
            if (!proposal.isSettled()) {
                if (nowNanos - proposal.startNanos() < timeoutNanos) {
                    continue;
                }
                timeOut(proposal);
            }
            own.remove(proposal);
            each.remove();
        }
    }

    private void timeOut(CommandProposal proposal) {
        own.timedOut(proposal);
        proposal.failOnOrigin(timeouts.of(proposal.startNanos()).exception());
    }

    /** Counts the requests whose entries are not applied yet, by scanning all entries in flight. */
    public long pendingCommands() {
        return pending.stream()
                .filter(proposal -> !proposal.isSettled())
                .mapToLong(proposal -> proposal.commands().size())
                .sum();
    }

    /** Requests whose entry failed, or was not applied in time. */
    public long failedCommands() {
        return failures.sum();
    }

    private void park(CommandProposal proposal) {
        parked.add(proposal);
        retries.arm();
    }

    /** Retries proposals that wait for a leader or for its capacity. */
    void retryParked() {
        if (parked.isEmpty()) {
            return;
        }
        if (!cluster.leadership().hasLeader()) {
            forgetParked();
            retries.arm();
            return;
        }
        for (int left = parked.size(); left > 0; left--) {
            CommandProposal next = parked.poll();
            if (next == null) {
                return;
            }
            if (next.isSettled()) {
                own.remove(next); // Raft may have rejected it after its timeout
            } else if (next.listeners().stream().allMatch(OutcomeListener::isWaiting)) {
                route(next);
            } else if (next.settle()) {
                own.remove(next);
                next.origin().tell(() -> proposeAgain(next));
            }
        }
    }

    /** Drops expired proposals, so that they hold no capacity while there is no leader. */
    private void forgetParked() {
        for (CommandProposal oldest = parked.peek(); oldest != null && oldest.isSettled(); oldest = parked.peek()) {
            own.remove(oldest);
            parked.remove(oldest);
        }
    }

    /** Fails all pending proposals because this member has stopped applying. They may still take effect. */
    @Override
    public void close() {
        closed = true;
        for (CommandProposal left = pending.poll(); left != null; left = pending.poll()) {
            left.failOnOrigin(EtcdError.STOPPED.exception());
        }
        parked.clear();
    }

    /** The largest entry that a member makes. */
    static int maxEntryBytes(int maxRequestBytes) {
        return EntryBatcher.MAX_BYTES + maxRequestBytes + (64 << 10);
    }

    private void propose(List<Command> commands, List<OutcomeListener> listeners, LoopContext origin, long startNanos) {
        propose(commands, listeners, origin, startNanos, false);
    }

    /** @param admitted whether a lost proposal held the capacity for these commands */
    private void propose(
            List<Command> commands,
            List<OutcomeListener> listeners,
            LoopContext origin,
            long startNanos,
            boolean admitted) {
        long first = sequence.getAndAdd(Math.max(1, commands.size()));
        ByteBuffer entry = ByteBuffer.wrap(CommandCodec.encode(memberId, first, commands));
        CommandProposal proposal = new CommandProposal(
                entry, first, commands, listeners, origin, startNanos, nanoTime, onNotApplied, failures, metrics);
        forgetSettled();
        pending.add(proposal);
        if (closed) {
            proposal.failOnOrigin(EtcdError.STOPPED.exception());
        } else if (admitted) {
            own.add(proposal);
            route(proposal);
        } else if (cluster.isSoleVoter() && cluster.leadership().self() && !MembershipOrder.hasChange(commands)) {
            cluster.propose(proposal);
        } else if (own.tryAdd(proposal)) {
            route(proposal);
        } else {
            refuse(proposal, Refusal.PENDING_PROPOSALS.refuse());
        }
    }

    private void route(CommandProposal proposal) {
        Leadership leadership = cluster.leadership();
        long term = leadership.term();
        if (!leadership.hasLeader() || !own.send(proposal, term)) {
            park(proposal);
        } else if (leadership.self()) {
            append(proposal, leadership);
        } else {
            forward(proposal, leadership.leaderMemberId(), term);
        }
    }

    private void append(CommandProposal proposal, Leadership leader) {
        PeerException refusal =
                MembershipOrder.hasChange(proposal.commands()) ? membership.refusal(proposal.commands(), leader) : null;
        if (refusal != null) {
            notProposed(proposal, refusal);
        } else {
            proposal.bindTo(leader.term());
            cluster.propose(proposal);
        }
    }

    private void forward(CommandProposal proposal, long leader, long term) {
        Duration timeout = Duration.ofNanos(timeoutNanos);
        CompletableFuture<byte[]> response = cluster.forward(
                leader, ProposalService.IN_TERM, ProposalService.inTerm(proposal.data(), term), timeout);
        var _ = response.whenComplete((applied, failure) -> {
            if (failure instanceof PeerException known) {
                notProposed(proposal, known);
            }
        });
    }

    private void notProposed(CommandProposal proposal, PeerException cause) {
        switch (cause.kind()) {
            case NOT_SENT, NOT_LEADER -> retry(proposal);
            case BUSY -> retryWhenBusy(proposal);
            case ETCD_ERROR -> refuse(proposal, Objects.requireNonNullElse(cause.etcdError(), EtcdError.TIMEOUT));
            case UNKNOWN -> LOG.debug("the outcome of a forwarded proposal is unknown", cause);
        }
    }

    /** Called by Raft, on any thread. */
    private void notApplied(CommandProposal proposal, RaftException cause) {
        membership.ended(proposal.commands());
        if (cause instanceof RaftException.Refused refused) {
            switch (refused.reason()) {
                case NOT_LEADER -> retry(proposal);
                case BUSY -> retryWhenBusy(proposal);
                case TIMEOUT -> refuse(proposal, EtcdError.TIMEOUT);
                case STOPPED -> refuse(proposal, EtcdError.STOPPED);
            }
        } else if (!own.settles(proposal)) {
            proposal.failOnOrigin(cause);
        }
        // Otherwise the next leader may still commit it, which this member learns by applying that leader's entries.
    }

    /** Only for a proposal that its recipient has refused. */
    private void retry(CommandProposal proposal) {
        own.add(proposal);
        park(proposal);
    }

    /** The leader's limit covers all members' proposals, so one that this member admitted may have to wait there. */
    private void retryWhenBusy(CommandProposal proposal) {
        // Stops early, because unlike a timeout a refusal tells the client that its write had no effect.
        boolean hasTime = nanoTime.getAsLong() - proposal.startNanos() < timeoutNanos * 3 / 4;
        if (hasTime && own.tryAdd(proposal)) {
            park(proposal);
        } else {
            refuse(proposal, Refusal.RAFT_BUSY.refuse());
        }
    }

    private void refuse(CommandProposal proposal, EtcdError error) {
        own.remove(proposal);
        proposal.failOnOrigin(error.exception());
    }

    /**
     * Done for each new entry rather than by {@link #expire}: requests held until then would be promoted to the old
     * generation.
     */
    private void forgetSettled() {
        for (CommandProposal oldest = pending.peek(); oldest != null && oldest.isSettled(); oldest = pending.peek()) {
            pending.remove(oldest);
        }
    }

    /** A new proposal takes over the listeners that still wait, so a late response to the lost one has no effect. */
    private void proposeAgain(CommandProposal lost) {
        List<Command> commands = new ArrayList<>();
        List<OutcomeListener> listeners = new ArrayList<>();
        for (int i = 0; i < lost.commands().size(); i++) {
            Command command = lost.commands().get(i);
            OutcomeListener listener = lost.listeners().get(i);
            if (listener.isWaiting()) {
                commands.add(command);
                listeners.add(listener);
            } else {
                failures.increment();
                metrics.failed(List.of(command), nanoTime.getAsLong() - lost.startNanos());
                listener.failed(EtcdError.LEADER_CHANGED.exception());
            }
        }
        if (!commands.isEmpty()) {
            propose(commands, listeners, lost.origin(), lost.startNanos(), true);
        }
    }

    private final class Settler implements OwnProposals.Settler {
        @Override
        public void lost(List<CommandProposal> proposals) {
            proposals.forEach(lost -> lost.origin().tell(() -> proposeAgain(lost)));
        }

        @Override
        public void unknown(List<CommandProposal> proposals) {
            proposals.forEach(Proposer.this::timeOut);
        }

        /** Entries that follow the snapshot still complete their calls while this member catches up. */
        @Override
        public void perhapsInSnapshot(List<CommandProposal> proposals) {
            cluster.whenCaughtUp(
                    () -> unknown(proposals.stream().filter(own::isSkipped).toList()));
        }
    }
}
