package io.metastore.server.internal.services.grpc.watch;

import io.grpc.ServerCall;
import io.metastore.server.internal.net.transport.ConnectionBuffers;
import io.metastore.server.internal.services.grpc.wire.ResponseBudget;
import io.metastore.storage.watch.WatchReply;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The memory reserved for the events that one watch stream hands to its transport. Streams that wait here share one
 * copy of an event, so a fan-out needs only as many transport buffers as fit. Confined to the stream's serial executor.
 */
final class EventMemory {
    /** The most that small responses occupy in a transport that is not ready. */
    private static final long BACKLOG_BYTES = 32 << 10;

    private static final long EXPIRY_SECONDS = 10;

    private final ResponseBudget budget;
    private final ServerCall<?, ?> call;
    private final boolean inProcess;
    private final int bufferBytes;
    private final Executor lane;
    private final ScheduledExecutorService timer;
    private final Runnable onGranted;

    private @Nullable CompletableFuture<Void> turn;
    private @Nullable Future<?> expiry;

    /** Reserved for a response that is not written yet. */
    private long granted;

    /** Reserved for a response in the transport. */
    private long sending;

    /** The size of the responses since the last flush. */
    private long written;

    private boolean closed;

    /** @param bufferBytes the responses that the transport buffers before it stops being ready */
    EventMemory(
            ResponseBudget budget,
            ServerCall<?, ?> call,
            int bufferBytes,
            Executor lane,
            ScheduledExecutorService timer,
            Runnable onGranted) {
        this.budget = budget;
        this.call = call;
        this.bufferBytes = bufferBytes;
        this.inProcess = call.getAttributes().get(ConnectionBuffers.OF_CONNECTION) == null;
        this.lane = lane;
        this.timer = timer;
        this.onGranted = onGranted;
    }

    /** Whether a response of this size may be written now. If not, {@code onGranted} runs later. */
    boolean reserve(long bytes) {
        if (bytes < ResponseBudget.LEAST_BYTES || bytes <= granted) {
            return true;
        }
        if (turn != null) {
            return false;
        }
        releaseAll(); // the transport is ready, so it has sent nearly everything
        CompletableFuture<Void> next = budget.reserve(bytes);
        if (next.isDone()) {
            granted = bytes;
            return true;
        }
        turn = next;
        var _ = next.thenRunAsync(() -> resume(bytes), lane);
        return false;
    }

    private void resume(long bytes) {
        turn = null;
        granted = bytes;
        if (closed) {
            releaseAll();
            return;
        }
        onGranted.run();
        if (granted > 0) {
            // The reservation is unused until the events are reread from history. It expires in case the watch is
            // canceled first.
            expireLater();
        }
    }

    void writing(WatchReply reply) {
        written += reply.sendSize();
        if (granted > 0 && reply.sendSize() >= ResponseBudget.LEAST_BYTES) {
            releaseSent();
            sending = granted;
            granted = 0;
            cancelExpiry();
            if (inProcess) {
                expireLater(); // a stalled in-process client has no stream that could be reset
            }
        }
    }

    void flushed() {
        if (sending > 0) {
            lane.execute(this::releaseIfSent); // after the transport's own flush task
        } else if (!inProcess && !closed && !call.isReady()) {
            sending = Math.min(BACKLOG_BYTES, bufferBytes + written);
            budget.charge(sending);
        }
        written = 0;
    }

    void releaseIfSent() {
        if (sending > 0 && call.isReady()) {
            releaseSent();
        }
    }

    void close() {
        closed = true;
        if (turn != null) {
            turn.cancel(false);
        }
        releaseAll();
    }

    private void expireLater() {
        cancelExpiry();
        try {
            expiry = timer.schedule(() -> lane.execute(this::releaseAll), EXPIRY_SECONDS, TimeUnit.SECONDS);
        } catch (RejectedExecutionException stopped) {
            // The member is closing.
        }
    }

    private void cancelExpiry() {
        if (expiry != null) {
            expiry.cancel(false);
            expiry = null;
        }
    }

    private void releaseSent() {
        if (sending > 0) {
            budget.give(sending);
            sending = 0;
        }
    }

    private void releaseAll() {
        cancelExpiry();
        releaseSent();
        releaseGranted();
    }

    void releaseGranted() {
        if (granted > 0) {
            budget.give(granted);
            granted = 0;
        }
    }
}
