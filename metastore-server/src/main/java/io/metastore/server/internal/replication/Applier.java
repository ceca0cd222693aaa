package io.metastore.server.internal.replication;

import com.google.common.util.concurrent.Uninterruptibles;
import io.metastore.api.EtcdError;
import io.metastore.raft.CommittedEntry;
import io.metastore.raft.Leadership;
import io.metastore.raft.ReplicatedStateMachine;
import io.metastore.raft.SnapshotWork;
import io.metastore.server.internal.base.metrics.RequestMetrics;
import io.metastore.server.internal.base.metrics.slowlog.SlowApplies;
import io.metastore.server.internal.base.metrics.slowlog.WorkClocks;
import io.metastore.storage.engine.KvEngine;
import io.metastore.storage.mvcc.Key;
import io.metastore.storage.mvcc.ResponseTooLargeException;
import io.metastore.storage.state.Command;
import io.metastore.storage.state.CommandCodec;
import io.metastore.storage.state.CommandPrefetch;
import io.metastore.storage.state.Outcome;
import io.metastore.storage.state.StateMachine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies committed entries to the store and notifies waiting clients. Runs on Raft's one apply thread.
 *
 * <p>All entries of a call become one engine write; when it is done, each event loop gets its responses as one task.
 */
public final class Applier implements ReplicatedStateMachine {

    /** The subdirectory of a snapshot that holds the engine's checkpoint. The engine must create it itself. */
    private static final String STATE = "state";

    private static final Logger LOG = LoggerFactory.getLogger(Applier.class);

    private final StateMachine state;
    private final OwnProposals own;
    private final SlowApplies slow;
    private final RequestMetrics metrics;
    private final long maxAnswerBytes;
    private final List<Consumer<Leadership>> leadershipListeners = new CopyOnWriteArrayList<>();
    private final MembershipOrder membershipOrder = new MembershipOrder();

    // Apply thread: when the last command of the open batch was done.
    private long clock;
    // Apply thread: response bytes of the open batch.
    private long answerBytes;
    // Apply thread: the event loops that were given large responses.
    private final List<LoopContext> respondedOn = new ArrayList<>();

    /** Start time of the current apply call; 0 while idle. */
    private volatile long workingSince;

    private volatile boolean loading;
    private IntPredicate replayable = entryBytes -> true;

    private @Nullable EntryListener entryListener;

    /**
     * @param slow logs slow applies
     * @param metrics records the latency of each command and of each batch write to the engine
     * @param maxAnswerBytes the heap limit for a batch's responses, which are held until the batch is written
     */
    public Applier(
            StateMachine state, OwnProposals own, SlowApplies slow, RequestMetrics metrics, long maxAnswerBytes) {
        this.maxAnswerBytes = maxAnswerBytes;
        this.own = own;
        this.slow = slow;
        this.metrics = metrics;
        this.state = state;
    }

    /** The copy of the state inside a snapshot. */
    public static Path stateIn(Path snapshot) {
        return snapshot.resolve(STATE);
    }

    /** The listener is called on the apply thread and must not block. */
    public void onLeadership(Consumer<Leadership> listener) {
        leadershipListeners.add(listener);
    }

    /** Sets the only listener. Call it before Raft starts. */
    public void onEntries(EntryListener listener) {
        entryListener = listener;
    }

    /** The order that this applier notifies of each applied membership change. */
    public MembershipOrder membershipOrder() {
        return membershipOrder;
    }

    @Override
    public long appliedIndex() {
        return state.appliedIndex();
    }

    @Override
    public long appliedTerm() {
        return state.appliedTerm();
    }

    @Override
    public void apply(List<CommittedEntry> batch) {
        assert followsAppliedEntry(batch) : "a batch repeats or reorders entries after " + state.appliedIndex();
        Map<LoopContext, List<Runnable>> responses = new LinkedHashMap<>();
        List<ForwardedProposal> forwarded = null;
        List<Command> membershipChange = null;
        long since = slow.now();
        clock = System.nanoTime();
        workingSince = clock;
        slow.clocks().apply().start(clock);
        answerBytes = 0;
        CommittedEntry last = batch.getLast();
        for (CommittedEntry entry : batch) {
            List<Command> commands;
            CommandProposal proposal = ownOf(entry);
            if (proposal != null) {
                commands = proposal.commands();
                List<Outcome> outcomes = applyOwn(proposal, entry);
                proposal.origin().expectResponses();
                responses
                        .computeIfAbsent(proposal.origin(), origin -> new ArrayList<>())
                        .add(() -> proposal.deliver(outcomes));
            } else if (entry.proposal() instanceof ForwardedProposal others) {
                commands = others.commands();
                applyOthers(commands, entry);
                forwarded = forwarded == null ? new ArrayList<>() : forwarded;
                forwarded.add(others);
            } else {
                commands = CommandCodec.decode(entry.data()).commands();
                clock = System.nanoTime();
                applyOthers(commands, entry);
            }
            if (membershipOrder.isInFlight(commands)) {
                membershipChange = commands;
            }
            if (entryListener != null) {
                entryListener.applied(entry.index(), entry.term(), entry.data());
            }
            since = slow.executed(since, commands);
            if (entry.index() < last.index() && state.isBatchLarge()) {
                // Commit between entries. A larger batch would be written in chunks with undo data, which is slower.
                commit(entry);
                // Respond now, because applying the next entry may take long.
                respond(responses, forwarded);
                responses.clear();
                forwarded = null;
                since = slow.now();
                clock = System.nanoTime();
            }
        }
        commit(last);
        if (membershipChange != null) {
            membershipOrder.ended(membershipChange);
        }
        slow.written(since, batch.size());
        respond(responses, forwarded);
        own.applied(last.term());
        if (!respondedOn.isEmpty()) {
            awaitDelivery();
        }
        workingSince = 0;
        slow.clocks().apply().stop(System.nanoTime());
    }

    /** Indexes may have gaps, because configurations and empty entries are not in a batch. */
    private boolean followsAppliedEntry(List<CommittedEntry> batch) {
        long index = state.appliedIndex();
        long term = state.appliedTerm();
        for (CommittedEntry entry : batch) {
            if (entry.index() <= index || entry.term() < term) {
                return false;
            }
            index = entry.index();
            term = entry.term();
        }
        return true;
    }

    /** A writer does not wait while its event loop encodes the batch's events: see {@link LoopContext#afterResponses}. */
    private void respond(Map<LoopContext, List<Runnable>> responses, @Nullable List<ForwardedProposal> forwarded) {
        if (answerBytes > maxAnswerBytes / 8) {
            respondedOn.addAll(responses.keySet());
        }
        responses.forEach(LoopContext::respond);
        if (forwarded != null) {
            forwarded.forEach(ForwardedProposal::applied);
        }
    }

    /** Lets the event loops copy large responses off the heap before more are built. They do not wait for clients. */
    private void awaitDelivery() {
        CountDownLatch delivered = new CountDownLatch(respondedOn.size());
        for (LoopContext loop : respondedOn) {
            if (!loop.tell(delivered::countDown)) {
                delivered.countDown();
            }
        }
        respondedOn.clear();
        var _ = Uninterruptibles.awaitUninterruptibly(delivered, 1, TimeUnit.SECONDS);
    }

    /** Whether the current apply call has run for this long, which usually means a large request. Thread-safe. */
    public boolean hasWorkedFor(Duration time) {
        long since = workingSince;
        return since != 0 && System.nanoTime() - since >= time.toNanos();
    }

    WorkClocks clocks() {
        return slow.clocks();
    }

    private void commit(CommittedEntry last) {
        long start = System.nanoTime();
        state.commit(last.index(), last.term());
        metrics.committed(System.nanoTime() - start);
    }

    /**
     * The waiting proposal if this member took the commands from its clients, whichever leader proposed them; else null.
     */
    private @Nullable CommandProposal ownOf(CommittedEntry entry) {
        if (entry.proposal() instanceof CommandProposal proposal) {
            own.remove(proposal);
            return proposal;
        }
        return entry.proposal() == null ? own.take(CommandCodec.originOf(entry.data())) : null;
    }

    private List<Outcome> applyOwn(CommandProposal proposal, CommittedEntry entry) {
        List<Command> commands = proposal.commands();
        List<Outcome> outcomes = new ArrayList<>(commands.size());
        for (Command command : commands) {
            state.limitResponses(Math.max(1, maxAnswerBytes - answerBytes));
            long revisionBefore = state.pendingRevision();
            Outcome outcome = state.apply(command, entry.index(), entry.term());
            long start = clock;
            applied(command, outcome);
            proposal.executed(outcomes.size(), entry, clock - start);
            outcomes.add(withinBounds(outcome, revisionBefore));
        }
        return outcomes;
    }

    /** Limits the total size of a batch's responses, which may each fit in memory but not all together. */
    private Outcome withinBounds(Outcome outcome, long revisionBefore) {
        if (!(outcome instanceof Outcome.Applied applied)) {
            return outcome;
        }
        long bytes = answerBytes + applied.body().size();
        if (bytes > maxAnswerBytes) {
            return new Outcome.Unanswered(
                    new ResponseTooLargeException(bytes, maxAnswerBytes),
                    applied.revision() > revisionBefore ? applied.revision() : 0);
        }
        answerBytes = bytes;
        return outcome;
    }

    private void applyOthers(List<Command> commands, CommittedEntry entry) {
        state.limitResponses(0);
        for (Command command : commands) {
            applied(command, state.apply(command, entry.index(), entry.term()));
        }
    }

    /** Reads the clock once per command: the end time of one is the start time of the next. */
    private void applied(Command command, Outcome outcome) {
        long now = System.nanoTime();
        // etcd does not count a repeated compaction as a failure (etcd: apply/uber_applier.go).
        boolean success = !(outcome instanceof Outcome.Rejected rejected) || rejected.error() == EtcdError.COMPACTED;
        metrics.applied(command, success, now - clock);
        clock = now;
    }

    @Override
    public void appliedEmpty(long index, long term) {
        if (entryListener != null) {
            entryListener.applied(index, term, ByteBuffer.allocate(0));
        }
        state.commit(index, term);
        own.applied(term);
    }

    @Override
    public void prepareSave() {
        if (state.hasSpaceToFlush()) {
            state.prepareSave();
        }
    }

    @Override
    public long saveBytes() {
        return state.saveBytes();
    }

    @Override
    public void prefetch(ByteBuffer data) {
        for (Command command : CommandCodec.decode(data).commands()) {
            CommandPrefetch.forEachKey(command, key -> state.store().prefetch(Key.of(key)));
        }
    }

    @Override
    public boolean needsPrefetch() {
        return state.store().needsPrefetch();
    }

    @Override
    public boolean isImmutable(String fileName) {
        return KvEngine.isImmutable(fileName);
    }

    /** Call before Raft starts. */
    public void limitReplay(IntPredicate fits) {
        replayable = fits;
    }

    @Override
    public boolean canReplay(int entryBytes) {
        return replayable.test(entryBytes);
    }

    @Override
    public SnapshotWork save(Path directory) throws IOException {
        return state.beginSaveTo(stateIn(directory))::run;
    }

    @Override
    public void load(Path directory, long index, long term) throws IOException {
        loading = true;
        try {
            state.loadFrom(stateIn(directory));
            own.snapshotLoaded(term);
            if (entryListener != null) {
                entryListener.stateReplaced();
            }
        } finally {
            loading = false;
        }
    }

    /** Whether a Raft snapshot is being loaded in place of the state. */
    public boolean isLoading() {
        return loading;
    }

    @Override
    public ByteBuffer recoveryEntry() {
        LOG.warn("a member runs on an older copy of its data, so writes may be lost; skipping revisions");
        return ByteBuffer.wrap(
                CommandCodec.encode(own.memberId(), 0, List.of(Command.SkipRevisions.at(Instant.now(), 0))));
    }

    @Override
    public void leadershipChanged(Leadership leadership) {
        leadershipListeners.forEach(listener -> listener.accept(leadership));
    }
}
