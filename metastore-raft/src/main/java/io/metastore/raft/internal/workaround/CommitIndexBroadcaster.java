package io.metastore.raft.internal.workaround;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * On the leader: tells the others soon what is agreed on. jraft says it with the next entries or the next heartbeat, which is
 * late for a member that has a client waiting for its own apply.
 *
 * <p>Where nobody waits, an entry has a moment in which those that follow it say so. As long as they do, no heartbeats are
 * sent: on a small machine they would hold up the very writes that follow each other. At most one round is under way.
 *
 * <p>jraft tells a member of no more than it is known to have. One that takes an entry after the others had agreed on it is
 * told when it has answered.
 */
public final class CommitIndexBroadcaster {

    private static final long MOMENT_MICROS = 3000;

    /** What sends. */
    public interface Source {

        /** Whether there is anybody who can be told that the entry at {@code index} is agreed on, and has not been. */
        boolean isDue(long index);

        /** Sends to all; {@code done} is run once, on any thread, perhaps at once. */
        void send(Runnable done);
    }

    private final Source source;
    private final ScheduledExecutorService timer;
    private final Object lock = new Object();

    // ---- under the lock
    /** The last entry that is agreed on. */
    private long agreed;

    /** The last entry that another member has a client waiting for. */
    private long awaited;

    /** The last entry whose moment is over when the timer next looks. */
    private long looksFor;

    /** Whether the timer is going to look. */
    private boolean looking;

    /** Whether a round is under way, or about to begin. */
    private boolean asking;

    /** Whether another one is due after it. */
    private boolean again;

    public CommitIndexBroadcaster(Source source, ScheduledExecutorService timer) {
        this.source = source;
        this.timer = timer;
    }

    /**
     * Apply thread.
     *
     * @param index of the last entry that is agreed on
     * @param isAwaited whether another member has a client waiting: then nothing is waited for
     */
    public void committed(long index, boolean isAwaited) {
        synchronized (lock) {
            agreed = index;
            if (isAwaited) {
                awaited = index;
            }
            tell(isAwaited);
        }
    }

    /**
     * Another member has taken entries. Any thread.
     *
     * @param index of the last one
     * @param known the last entry that the member knows to be agreed on
     */
    public void taken(long index, long known) {
        synchronized (lock) {
            // What is not agreed on yet is told when it is.
            if (known < index && index <= agreed) {
                tell(known < awaited && awaited <= index);
            }
        }
    }

    private void tell(boolean now) {
        if (!now) {
            lookLater();
        } else if (asking) {
            again = true;
        } else {
            asking = true;
            later(this::send, 0);
        }
    }

    private void lookLater() {
        if (!looking) {
            looking = true;
            looksFor = agreed;
            later(this::look, MOMENT_MICROS);
        }
    }

    private void look() {
        long index;
        synchronized (lock) {
            index = looksFor;
            looking = false; // before the source is asked: it may miss what happens meanwhile
        }
        boolean due = source.isDue(index);
        synchronized (lock) {
            if (agreed > index) {
                lookLater();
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
            index = agreed;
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
            // Nobody is told anything any more.
        }
    }
}
