package io.metastore.embedded.internal.work;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The workers and periodic tasks of one application, which starts and stops them together. A new group is stopped. Thread-safe. */
public final class WorkGroup {
    private static final ThreadLocal<WorkGroup> OF_THREAD = new ThreadLocal<>();

    /** Concurrent, because a member leaves while it holds its own lock. */
    private final Set<Runs> members = ConcurrentHashMap.newKeySet();

    // Guarded by this.
    private boolean running;

    /** Returns the group of the workers and tasks that the calling thread creates, whichever client they use. */
    public static @Nullable WorkGroup ofThread() {
        return OF_THREAD.get();
    }

    public static void setForThread(@Nullable WorkGroup group) {
        if (group == null) {
            OF_THREAD.remove();
        } else {
            OF_THREAD.set(group);
        }
    }

    public synchronized boolean isRunning() {
        return running;
    }

    /** Also starts a group again after {@link #stop}. */
    public void start() {
        setRunning(true);
    }

    /** Admits no more jobs and tasks, and {@linkplain Runs#awaitRunning waits} for the running ones. */
    public void stop(Duration timeLimit) {
        setRunning(false);
        Run.awaitAll(members.stream().flatMap(runs -> runs.running().stream()).toList(), timeLimit);
    }

    private synchronized void setRunning(boolean running) {
        this.running = running;
        members.forEach(runs -> runs.setPaused(!running));
    }

    synchronized void add(Runs member) {
        member.setPaused(!running);
        members.add(member);
    }

    void remove(Runs member) {
        members.remove(member);
    }
}
