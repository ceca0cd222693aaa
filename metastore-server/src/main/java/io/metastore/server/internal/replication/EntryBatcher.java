package io.metastore.server.internal.replication;

import io.metastore.storage.state.Command;
import io.metastore.storage.state.Outcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Groups the commands of one event loop into Raft entries. Confined to that loop's thread.
 *
 * <p>A batch is proposed at the end of the loop's iteration, so light load sees no added latency. Replicating an entry
 * costs far more than one of its commands, so a batch that is small beside the commands in flight first waits to grow.
 */
final class EntryBatcher {
    static final int MAX_BYTES = 512 << 10;
    /** Lets the first commands of a long iteration reach the disk while later ones are still being read. */
    static final int MAX_COMMANDS = 64;
    /** Commands in flight may take seconds, for example during a leader change. */
    static final Duration MAX_DELAY = Duration.ofMillis(10);

    /** A batch waits while more than this many commands are in flight for each of its own. */
    private static final int PIPELINE_DEPTH = 4;

    /** Proposes one entry, and later notifies each listener once, in order, on the loop's thread. */
    interface Sink {
        void propose(List<Command> commands, List<OutcomeListener> listeners, LoopContext loop, long startNanos);
    }

    private final LoopContext loop;
    private final LongSupplier nanoTime;
    private final Sink sink;

    private List<Command> commands = new ArrayList<>();
    private List<OutcomeListener> listeners = new ArrayList<>();
    private int bytes;
    private long startNanos;
    private int inFlight;
    private boolean checkQueued;
    private boolean timerSet;

    EntryBatcher(LoopContext loop, LongSupplier nanoTime, Sink sink) {
        this.loop = loop;
        this.nanoTime = nanoTime;
        this.sink = sink;
    }

    boolean isEmpty() {
        return commands.isEmpty();
    }

    void add(Command command, int size, OutcomeListener listener) {
        if (bytes + size > MAX_BYTES) {
            flush();
        }
        if (isEmpty()) {
            startNanos = nanoTime.getAsLong();
        }
        commands.add(command);
        listeners.add(listener);
        bytes += size;
        if (commands.size() == MAX_COMMANDS || bytes >= MAX_BYTES) {
            flush();
        } else if (!checkQueued) {
            checkQueued = true;
            loop.execute(this::endOfIteration);
        }
    }

    /** Proposes the batch now, unless it is empty. */
    void flush() {
        if (isEmpty()) {
            return;
        }
        List<Command> batch = commands;
        List<OutcomeListener> waiting = listeners;
        commands = new ArrayList<>();
        listeners = new ArrayList<>();
        bytes = 0;
        inFlight += batch.size();
        waiting.set(0, new FirstListener(waiting.get(0), batch.size()));
        sink.propose(batch, waiting, loop, startNanos);
    }

    private void endOfIteration() {
        checkQueued = false;
        flushIfLargeEnough();
        if (!isEmpty() && !timerSet) {
            timerSet = true;
            loop.schedule(this::delayExpired, MAX_DELAY);
        }
    }

    private void delayExpired() {
        timerSet = false;
        flush();
    }

    private void flushIfLargeEnough() {
        if (commands.size() * PIPELINE_DEPTH >= inFlight) {
            flush();
        }
    }

    /** The commands of an entry complete together, so its first listener accounts for all of them. */
    private final class FirstListener implements OutcomeListener {
        private final OutcomeListener delegate;
        private final int entryCommands;

        FirstListener(OutcomeListener delegate, int entryCommands) {
            this.delegate = delegate;
            this.entryCommands = entryCommands;
        }

        @Override
        public void applied(Outcome outcome) {
            completed();
            delegate.applied(outcome);
        }

        @Override
        public void failed(Throwable cause) {
            completed();
            delegate.failed(cause);
        }

        @Override
        public void committed(long index, boolean asLeader) {
            delegate.committed(index, asLeader);
        }

        @Override
        public void executed(long nanos) {
            delegate.executed(nanos);
        }

        @Override
        public boolean isWaiting() {
            return delegate.isWaiting();
        }

        @Override
        public @Nullable Consumer<Outcome> lateListener() {
            return delegate.lateListener();
        }

        private void completed() {
            inFlight -= entryCommands;
            flushIfLargeEnough();
        }
    }
}
