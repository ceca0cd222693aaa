package io.metastore.server.internal.replication;

import io.netty.channel.EventLoop;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The event loop of a call's connection, on which its request is read and its response is written.
 *
 * <p>Handlers run directly on that loop, so {@link #current()} inside a handler returns it. Calls that come from any
 * other thread (the in-process channel) share one context whose work runs on the executor it was made with.
 */
public final class LoopContext implements Executor {
    private static final ThreadLocal<@Nullable LoopContext> CURRENT = new ThreadLocal<>();

    private final Executor executor;
    private final Executor afterResponses = this::executeAfterResponses;

    /** The apply thread, while it has responses for this loop. A stale value is never the thread that reads it. */
    private @Nullable Thread responder;

    /** Confined to the apply thread. */
    private final List<Runnable> postponed = new ArrayList<>();

    private LoopContext(Executor executor) {
        this.executor = executor;
    }

    /** The context of an event loop; the loop's thread finds it by {@link #current()} from its next task on. */
    public static LoopContext of(EventLoop loop) {
        LoopContext context = new LoopContext(loop);
        loop.execute(() -> CURRENT.set(context));
        return context;
    }

    /** The context of callers that have no event loop. */
    public static LoopContext shared(Executor executor) {
        return new LoopContext(executor);
    }

    /** The context of the calling thread, if that is an event loop of a running server. */
    public static @Nullable LoopContext current() {
        return CURRENT.get();
    }

    /** Runs the task on this context's thread, after what is already waiting there; never blocks. */
    @Override
    public void execute(Runnable task) {
        executor.execute(task);
    }

    /**
     * Like this context, but a task from the apply thread waits for the responses of the batch that is being applied. A later
     * task can therefore overtake it. Always returns the same object.
     */
    public Executor afterResponses() {
        return afterResponses;
    }

    private void executeAfterResponses(Runnable task) {
        if (responder == Thread.currentThread()) {
            postponed.add(task);
        } else {
            executor.execute(task);
        }
    }

    /** Apply thread: announces a call of {@link #respond}. */
    void expectResponses() {
        // Only an event loop has responses to flush.
        if (executor instanceof EventLoop) {
            responder = Thread.currentThread();
        }
    }

    /** Apply thread: runs the deliveries, then the flushes that they queue, then the postponed tasks. */
    void respond(List<Runnable> deliveries) {
        List<Runnable> later = List.copyOf(postponed);
        postponed.clear();
        responder = null;
        tell(() -> {
            try {
                deliveries.forEach(Runnable::run);
            } finally {
                later.forEach(this::tell);
            }
        });
    }

    /** Like {@link #execute}, after a delay. The shared context has no timer and does not delay the task. */
    void schedule(Runnable task, Duration delay) {
        if (executor instanceof EventLoop loop) {
            var _ = loop.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
        } else {
            executor.execute(task);
        }
    }

    /**
     * Like {@link #execute}, for client notifications. Returns false if the loop has shut down, which also closed its
     * connections.
     */
    boolean tell(Runnable task) {
        try {
            executor.execute(task);
            return true;
        } catch (RejectedExecutionException ended) {
            return false;
        }
    }
}
