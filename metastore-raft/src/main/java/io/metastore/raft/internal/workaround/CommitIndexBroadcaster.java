package io.metastore.raft.internal.workaround;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Sends the commit index to followers promptly. jraft sends it only with the next entries or heartbeat, which delays
 * clients that wait for a follower to apply.
 *
 * <p>If no client is waiting, a short delay lets later entries carry the index instead: on a small machine, extra
 * heartbeats slow down consecutive writes. At most one round is in flight.
 *
 * <p>jraft caps the commit index at the follower's match index, so a follower that acknowledges an entry after its
 * commit is notified then.
 */
public final class CommitIndexBroadcaster {

    private static final long DELAY_MICROS = 3000;

    /** Sends the heartbeats. */
    public interface Source {

        /** Whether a follower has the entry at {@code index} but was not notified of its commit. */
        boolean isDue(long index);

        /** Sends to all; {@code done} is run once, on any thread, perhaps at once. */
        void send(Runnable done);
    }

    private final Source source;
    private final ScheduledExecutorService timer;
    private final Object lock = new Object();

    // ---- under the lock
    /** The commit index. */
    private long commitIndex;

    /** The last entry for which a follower's client is waiting. */
    private long awaited;

    /** The last entry whose delay expires at the next tick. */
    private long dueAtNextTick;

    /** Whether a tick is scheduled. */
    private boolean tickScheduled;

    /** Whether a round is in flight, or about to begin. */
    private boolean asking;

    /** Whether another one is due after it. */
    private boolean again;

    public CommitIndexBroadcaster(Source source, ScheduledExecutorService timer) {
        this.source = source;
        this.timer = timer;
    }

    /**
     * Called on the apply thread.
     *
     * @param index the commit index
     * @param isAwaited whether a follower's client is waiting, which skips the delay
     */
    public void committed(long index, boolean isAwaited) {
        synchronized (lock) {
            commitIndex = index;
            if (isAwaited) {
                awaited = index;
            }
            tell(isAwaited);
        }
    }

    /**
     * A follower acknowledged entries. Thread-safe.
     *
     * @param index its match index
     * @param known the commit index that it was sent
     */
    public void taken(long index, long known) {
        synchronized (lock) {
            // Uncommitted entries are announced when they commit.
            if (known < index && index <= commitIndex) {
                tell(known < awaited && awaited <= index);
            }
        }
    }

    private void tell(boolean now) {
        if (!now) {
            scheduleTick();
        } else if (asking) {
            again = true;
        } else {
            asking = true;
            later(this::send, 0);
        }
    }

    private void scheduleTick() {
        if (!tickScheduled) {
            tickScheduled = true;
            dueAtNextTick = commitIndex;
            later(this::tick, DELAY_MICROS);
        }
    }

    private void tick() {
        long index;
        synchronized (lock) {
            index = dueAtNextTick;
            tickScheduled = false; // before querying the source, which can miss concurrent updates
        }
        boolean due = source.isDue(index);
        synchronized (lock) {
            if (commitIndex > index) {
                scheduleTick();
            }
            if (!due) {
                return;
            }
            if (asking) {
                again = true;
                return;
            }
            asking = true;
        }
        send();
    }

    private void send() {
        long index;
        synchronized (lock) {
            index = commitIndex;
        }
        if (source.isDue(index)) {
            source.send(this::sent);
        } else {
            sent();
        }
    }

    private void sent() {
        synchronized (lock) {
            if (again) {
                again = false;
                later(this::send, 0);
            } else {
                asking = false;
            }
        }
    }

    private void later(Runnable task, long micros) {
        try {
            var unused = timer.schedule(task, micros, TimeUnit.MICROSECONDS);
        } catch (RejectedExecutionException closing) {
            // Stops all notifications.
        }
    }
}
