package io.metastore.raft.internal.snapshot;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Status;
import io.metastore.raft.RaftException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Triggers snapshots, one at a time, by applied volume or on request. Each compacts the log up to the previous
 * snapshot. Automatic snapshots are postponed while a follower receives one, because it will need the entries after it
 * (etcd: server.go, inflightSnapshots), unless the log grows far too long, or too long for the disk. A large store postpones them for longer, and
 * also for an absent follower ({@link LogRetention}).
 */
public final class SnapshotTrigger {

    /** The factor by which the log may exceed its thresholds during a snapshot transfer. */
    private static final int MAX_OVERRUN_FACTOR = 16;

    private final Executor executor;
    private final Consumer<Closure> take;
    private final long everyEntries;
    private final long everyBytes;
    private final BooleanSupplier sending;
    private final BooleanSupplier logNeeded;

    // ---- apply thread
    private long entries;
    private long bytes;

    // ---- under the lock
    private final Object lock = new Object();
    private @Nullable CompletableFuture<Void> running;
    private @Nullable CompletableFuture<Void> following;

    /**
     * Resumes the counts from before the restart; otherwise frequent restarts would prevent log compaction.
     *
     * @param sending whether a follower is receiving a snapshot, and the disk has space to wait for it
     * @param logNeeded whether to keep the entries that the next snapshot would truncate
     * @param entries applied since the last snapshot, and {@code bytes} of them
     */
    public SnapshotTrigger(
            Executor executor,
            Consumer<Closure> take,
            long everyEntries,
            long everyBytes,
            BooleanSupplier sending,
            BooleanSupplier logNeeded,
            long entries,
            long bytes) {
        this.entries = entries;
        this.bytes = bytes;
        this.executor = executor;
        this.take = take;
        this.everyEntries = everyEntries;
        this.everyBytes = everyBytes;
        this.sending = sending;
        this.logNeeded = logNeeded;
    }

    /** Runs on the apply thread. */
    public void applied(int moreEntries, long moreBytes) {
        entries += moreEntries;
        bytes += moreBytes;
        // Previously applied entries are reported during start-up and must not trigger a snapshot.
        if (moreEntries > 0
                && isDue(1)
                && !logNeeded.getAsBoolean()
                && (!sending.getAsBoolean() || isDue(MAX_OVERRUN_FACTOR))) {
            entries = 0;
            bytes = 0;
            var _ = request();
        }
    }

    private boolean isDue(int times) {
        return (everyEntries > 0 && entries >= times * everyEntries) || (everyBytes > 0 && bytes >= times * everyBytes);
    }

    /** Completes when a snapshot started after this call is durable. */
    public CompletableFuture<Void> request() {
        synchronized (lock) {
            if (running != null) {
                if (following == null) {
                    following = new CompletableFuture<>();
                }
                return following;
            }
            CompletableFuture<Void> started = new CompletableFuture<>();
            running = started;
            begin(started);
            return started;
        }
    }

    private void begin(CompletableFuture<Void> snapshot) {
        try {
            executor.execute(() -> {
                try {
                    take.accept(status -> end(snapshot, status));
                } catch (RuntimeException e) {
                    end(snapshot, new Status(-1, "%s", e));
                }
            });
        } catch (RejectedExecutionException e) {
            running = null;
            snapshot.completeExceptionally(
                    new RaftException.Refused(RaftException.Reason.STOPPED, "the member has stopped"));
        }
    }

    private void end(CompletableFuture<Void> snapshot, Status status) {
        synchronized (lock) {
            running = following;
            following = null;
            if (running != null) {
                begin(running);
            }
        }
        if (status.isOk()) {
            snapshot.complete(null);
        } else {
            snapshot.completeExceptionally(
                    new RaftException.Refused(RaftException.Reason.STOPPED, "no snapshot was taken: " + status));
        }
    }
}
