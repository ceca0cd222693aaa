package io.metastore.embedded.internal.work;

import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The recipes that act for one application, which starts and stops them together. A new group is stopped. Thread-safe. */
public final class WorkGroup {
    /** In the order in which they stop, because a running job may need a leadership or a registration's lease. */
    public enum Role {
        WORK,
        ANNOUNCEMENT
    }

    private static final ThreadLocal<WorkGroup> OF_THREAD = new ThreadLocal<>();

    /** Concurrent, because a member leaves while it holds its own lock. */
    private final Set<Runs> members = ConcurrentHashMap.newKeySet();

    // Guarded by this.
    private boolean running;

    /** Returns the group of the recipes that the calling thread creates, whichever client they use. */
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
    public synchronized void start() {
        running = true;
        members.forEach(runs -> runs.setPaused(false));
    }

    /** Admits no more runs, and {@linkplain Runs#awaitRunning waits} for those in progress. Each role has the whole time limit. */
    public void stop(Duration timeLimit) {
        for (Role role : Role.values()) {
            Run.awaitAll(pause(role), timeLimit);
        }
    }

    private synchronized List<Run> pause(Role role) {
        running = false;
        List<Runs> paused = members.stream().filter(runs -> runs.role == role).toList();
        paused.forEach(runs -> runs.setPaused(true));
        return paused.stream().flatMap(runs -> runs.running().stream()).toList();
    }

    synchronized void add(Runs member) {
        member.setPaused(!running);
        members.add(member);
    }

    void remove(Runs member) {
        members.remove(member);
    }
}
