package io.metastore.embedded.internal.work;

import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.internal.work.WorkGroup.Role;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Admits the {@link Run}s of one recipe or pool of workers: up to a limit, and none while its group is stopped. Thread-safe. */
public final class Runs {
    public static final Duration NO_TIME_LIMIT = ChronoUnit.FOREVER.getDuration();

    /** A thread that is not admitted checks this often whether its client is closed. */
    private static final Duration ADMISSION_WAIT = Duration.ofSeconds(1);

    final MetaStoreClient client;
    final String key;
    final Role role;
    private final @Nullable WorkGroup group;

    // Guarded by this.
    private final Set<Run> running = new HashSet<>();
    private int limit;
    private boolean paused;
    private boolean closed;

    private Runs(MetaStoreClient client, String key, Role role, @Nullable WorkGroup group) {
        this.client = client;
        this.key = key;
        this.role = role;
        this.group = group;
    }

    /** The limit starts at zero. {@code key} names the recipe in the log. */
    public static Runs of(MetaStoreClient client, String key, Role role, @Nullable WorkGroup group) {
        Runs runs = new Runs(client, key, role, group);
        if (group != null) {
            group.add(runs);
        }
        return runs;
    }

    /** Returns whether a run may begin. If none may, it first waits for a change, for up to a second. */
    public synchronized boolean awaitAdmission() {
        if (!admits() && !closed) {
            try {
                waitForChange();
            } catch (InterruptedException byApplication) {
                // The thread belongs to the library, and only closing stops it.
            }
        }
        return admits();
    }

    @SuppressWarnings("WaitNotInLoop") // the callers loop, and check more than this monitor's state
    private synchronized void waitForChange() throws InterruptedException {
        wait(ADMISSION_WAIT.toMillis());
    }

    /** Begins a run on the calling thread, which must close it. */
    public synchronized Optional<Run> tryBegin() {
        if (!admits()) {
            return Optional.empty();
        }
        Run run = new Run(this);
        running.add(run);
        return Optional.of(run);
    }

    private boolean admits() {
        return !closed && !paused && running.size() < limit;
    }

    synchronized void onFinished(Run run) {
        running.remove(run);
        leaveGroupIfDone();
    }

    public synchronized void setLimit(int limit) {
        this.limit = limit;
        onChange();
    }

    synchronized void setPaused(boolean paused) {
        this.paused = paused;
        if (paused) {
            running.forEach(run -> run.whenPaused().complete(null));
        }
        onChange();
    }

    /** Admits no run again. Does not wait. */
    public synchronized void close() {
        closed = true;
        onChange();
        leaveGroupIfDone();
    }

    public synchronized boolean isPaused() {
        return paused;
    }

    public synchronized boolean isClosed() {
        return closed;
    }

    /** Waits for the runs in progress. After the time limit it interrupts them, and returns within about a second. */
    public void awaitRunning(Duration timeLimit) {
        Run.awaitAll(running(), timeLimit);
    }

    synchronized List<Run> running() {
        return List.copyOf(running);
    }

    private synchronized void onChange() {
        if (closed || paused || running.size() > limit) {
            running.forEach(Run::interruptIfIdle);
        }
        notifyAll();
    }

    private void leaveGroupIfDone() {
        if (closed && running.isEmpty() && group != null) {
            group.remove(this);
        }
    }
}
