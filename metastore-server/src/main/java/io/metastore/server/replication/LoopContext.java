package io.metastore.server.replication;

import io.netty.channel.EventLoop;
import java.time.Duration;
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

    /** Like {@link #execute}, after a delay. The shared context has no timer and does not delay the task. */
    void schedule(Runnable task, Duration delay) {
        if (executor instanceof EventLoop loop) {
            var unused = loop.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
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
