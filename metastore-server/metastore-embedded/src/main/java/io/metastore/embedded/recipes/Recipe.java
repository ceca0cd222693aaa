package io.metastore.embedded.recipes;

import static java.util.Objects.requireNonNull;

import com.google.common.base.Throwables;
import io.metastore.embedded.client.AsyncMetaStoreClient;
import io.metastore.embedded.client.ConnectionState;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreClient;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.OutcomeUnknownException;
import io.metastore.embedded.client.Page;
import io.metastore.embedded.client.Query;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.internal.Clients;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Futures;
import io.metastore.embedded.internal.work.Run;
import io.metastore.embedded.internal.work.Runs;
import io.metastore.embedded.internal.work.WorkGroup.Role;
import io.metastore.internal.concurrent.Backoff;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A background task with one thread, which logs any failure and starts again, until it or its client is closed. Thread-safe. A recipe
 * calls its listener on one thread at a time, and logs the exceptions that it throws.
 */
public abstract sealed class Recipe implements AutoCloseable
        permits LeaderLatch, LeaderObserver, PeriodicTask, PrefixCache, QueueConsumer, Registration, Worker {
    private static final Logger LOG = LoggerFactory.getLogger(Recipe.class);
    private static final Set<Reason> MISCONFIGURED =
            Set.of(Reason.INVALID_REQUEST, Reason.UNAUTHENTICATED, Reason.PERMISSION_DENIED);
    private static final int PAGE_SIZE = 500;
    private static final Duration MIN_PAUSE = Duration.ofMillis(50);
    private static final Duration MAX_PAUSE = Duration.ofMillis(500);
    /** The pause after a configuration error. It is long because members rate-limit wrong passwords by address. */
    private static final long MISCONFIGURED_PAUSE_MILLIS = 5000;

    /** How long closing waits for a listener. */
    static final Duration LISTENER_GRACE = Duration.ofSeconds(2);

    /** Runs the tasks that must not block the recipe's own thread. */
    final Executor callbacks;

    /** The library's client behind the application's decorators. */
    final MetaStoreClient unwrapped;

    private final ClientRuntime runtime;
    private final String key;
    private final Thread thread;
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final CompletableFuture<Void> closed = new CompletableFuture<>();
    private final CompletableFuture<Void> closing = new CompletableFuture<>();
    /** Completes when the application's stop ends the current {@link #announce}. */
    private volatile CompletableFuture<Void> paused = new CompletableFuture<>();
    /** Closing cancels this instead of interrupting the thread, which may be running a listener. */
    private volatile @Nullable CompletableFuture<?> awaited;

    private volatile boolean inListener;
    /** Confined to the recipe's thread. */
    private int pageSize = PAGE_SIZE;

    Recipe(MetaStoreClient client, String key) {
        this.unwrapped = Clients.unwrap(client);
        this.runtime = Clients.sessionOf(unwrapped).runtime();
        this.thread = runtime.newThread("metastore-recipe", this::run);
        this.callbacks = runtime::runCallback;
        this.key = requireNonNull(key);
    }

    /**
     * Completes when the recipe first succeeds: a {@link Registration} has put its key, a {@link LeaderLatch} has
     * reached the cluster, or another recipe has loaded its keys. Until then a wrong password, a missing permission or
     * an invalid request fails this future and stops the recipe.
     */
    public final CompletableFuture<Void> whenReady() {
        // A dependent stage must not block the recipe's thread.
        return ready.isDone() ? ready.copy() : ready.whenCompleteAsync((done, failure) -> {}, callbacks);
    }

    /** Completes when the recipe has stopped; exceptionally unless {@link #close} stopped it. */
    public final CompletableFuture<Void> whenClosed() {
        return closed.copy();
    }

    /**
     * Stops the recipe and releases its lease and watch. It waits up to two seconds for a running listener, and then for
     * the cluster to confirm the release, as {@link io.metastore.embedded.client.Lease#close} does. Idempotent, and safe on any thread, including a
     * listener's or a shutdown hook. On the recipe's own thread it returns at once, and the release follows.
     * A {@link PeriodicTask} first waits for its running task, however long that takes, unless a task or a job closes it.
     */
    @Override
    public final void close() {
        closeWithin(Runs.NO_TIME_LIMIT);
    }

    final void closeWithin(Duration workLimit) {
        beginClose();
        finishWork(workLimit);
        if (isOwnThread()) {
            runtime.schedule(LISTENER_GRACE, () -> {
                if (!closed.isDone()) {
                    callbacks.execute(this::onSlowClose);
                }
            });
        } else {
            awaitRelease();
        }
    }

    /** Stops the recipe without waiting. */
    final void beginClose() {
        closing.complete(null);
        cancelWait();
    }

    private void cancelWait() {
        CompletableFuture<?> pending = awaited;
        if (pending != null) {
            pending.cancel(false);
        }
    }

    private void awaitRelease() {
        if (Futures.awaitQuietly(closed, LISTENER_GRACE)) {
            return;
        }
        // The listener may never return, as when it calls System.exit and a shutdown hook closes the recipe.
        CompletableFuture<Void> released = CompletableFuture.runAsync(this::onSlowClose, callbacks)
                .thenCompose(done -> inListener ? CompletableFuture.completedFuture(null) : closed);
        if (!Futures.awaitQuietly(released, ClientRuntime.RELEASE_TIMEOUT)) {
            LOG.warn(
                    "{} closed before the cluster confirmed its release key={}",
                    getClass().getSimpleName(),
                    key);
        }
    }

    /** Does the recipe's work, and returns or throws when it must start again. */
    abstract void runOnce();

    /** Lets {@link #close} wait for work of the application that is more than a listener. */
    void finishWork(Duration limit) {}

    /** Releases the recipe's lease. Must be idempotent, and safe while the recipe's thread runs a listener. */
    void release() {}

    /** Runs on another thread if the recipe's thread has not stopped soon after {@link #close}. */
    void onSlowClose() {
        release();
    }

    /** Runs on another thread when the application's stop ends {@link #announce}. Must not block. */
    void onPause() {}

    final boolean isOwnThread() {
        return thread.equals(Thread.currentThread());
    }

    final void launch() {
        thread.start();
    }

    /** Like {@link #launch}, for a thread that keeps the JVM running. */
    final void launchInForeground(String threadName) {
        thread.setName(threadName);
        thread.setDaemon(false);
        launch();
    }

    /** Returns the admission of this recipe, which follows the application's start and stop. */
    final Runs joinGroup(Role role) {
        Runs runs = Runs.of(unwrapped, key, role, Clients.workGroupOf(unwrapped));
        runs.setLimit(1);
        var _ = CompletableFuture.anyOf(closing, closed).whenComplete((done, failure) -> runs.close());
        return runs;
    }

    /** Returns false if no run may begin within about a second. */
    final boolean awaitAdmission(Runs runs) {
        boolean admitted = runs.awaitAdmission();
        if (!admitted) {
            requireOpenClient();
        }
        return admitted;
    }

    private void requireOpenClient() {
        if (unwrapped.connectionState() == ConnectionState.CLOSED) {
            throw ClientRuntime.closedError();
        }
    }

    /** Repeats a step that makes this instance known to others while the application runs, and withdraws when that stops. */
    final void announce(Runs runs, Runnable step, Runnable withdraw) {
        if (awaitAdmission(runs)) {
            runs.tryBegin().ifPresent(run -> announceDuring(run, step, withdraw));
        }
    }

    private void announceDuring(Run run, Runnable step, Runnable withdraw) {
        try (run) {
            run.markBusy(() -> false);
            paused = run.whenPaused();
            var _ = paused.thenRun(() -> {
                onPause();
                cancelWait();
            });
            repeat(step);
            if (paused.isDone()) {
                withdraw.run();
            }
        } finally {
            paused = new CompletableFuture<>();
        }
    }

    final void markReady() {
        ready.complete(null);
    }

    /** Unlike {@link #whenReady}, this registers no callback, so it can be polled. */
    final boolean isStarting() {
        return !ready.isDone();
    }

    /** Unlike {@link #whenClosed}, this registers no callback. */
    final boolean hasStopped() {
        return closed.isDone();
    }

    final boolean isClosing() {
        return closing.isDone();
    }

    private boolean mustStop() {
        return isClosing() || paused.isDone();
    }

    private void run() {
        try {
            try {
                repeat(this::runOnce);
            } finally {
                release();
            }
            ready.completeExceptionally(new RejectedException(Reason.CLOSED, "the recipe is closed"));
            closed.complete(null);
        } catch (Throwable failure) {
            if (!(failure instanceof MetaStoreException known && known.reason() == Reason.CLOSED)) {
                LOG.error("{} stopped key={}", getClass().getSimpleName(), key, failure);
            }
            ready.completeExceptionally(failure);
            closed.completeExceptionally(failure);
        }
    }

    /** Supervises all background work. It throws only for a closed client, or a wrong configuration before {@link #markReady}. */
    private void repeat(Runnable step) {
        Backoff backoff =
                new Backoff(MIN_PAUSE, MAX_PAUSE, pause -> pause.multipliedBy(2).plus(MIN_PAUSE));
        Class<?> lastFailure = null;
        while (!mustStop()) {
            try {
                step.run();
                backoff.reset();
            } catch (Throwable failure) {
                if (failure instanceof CancellationException && mustStop()) {
                    return;
                }
                Reason reason = failure instanceof MetaStoreException known ? known.reason() : Reason.OTHER;
                boolean misconfigured = MISCONFIGURED.contains(reason);
                if (reason == Reason.CLOSED || (misconfigured && isStarting())) {
                    throw failure;
                }
                requireOpenClient();
                if (backoff.isReset() || misconfigured || failure.getClass() != lastFailure) {
                    logRetry(failure);
                }
                lastFailure = failure.getClass();
                long pauseMillis = backoff.next().toMillis();
                pause(misconfigured ? MISCONFIGURED_PAUSE_MILLIS : pauseMillis);
            }
        }
    }

    private void logRetry(Throwable failure) {
        if (failure instanceof MetaStoreException) {
            LOG.warn("{} is retrying key={} error={}", getClass().getSimpleName(), key, failure.getMessage());
        } else {
            LOG.error("{} is retrying key={}", getClass().getSimpleName(), key, printable(failure));
        }
    }

    /** Replaces an exception of the application whose message throws, because that would fail the code that reports it. */
    static Throwable printable(Throwable failure) {
        try {
            var _ = Throwables.getStackTraceAsString(failure);
            return failure;
        } catch (Throwable broken) {
            return new IllegalStateException(
                    "cannot print a " + failure.getClass().getName(), broken);
        }
    }

    /** Returns early when the recipe must stop. */
    final void pause(long millis) {
        awaitAtMost(new CompletableFuture<>(), Duration.ofMillis(millis));
    }

    /** Waits for a result. Throws {@link CancellationException} when the recipe must stop. */
    final <T> T await(CompletableFuture<T> result) {
        awaited = result;
        if (mustStop()) {
            result.cancel(false);
        }
        try {
            return result.join();
        } catch (CompletionException failed) {
            throw failed.getCause() instanceof RuntimeException cause ? cause : failed;
        }
    }

    /** Returns early when the signal completes or the recipe must stop. */
    final void awaitAtMost(CompletableFuture<?> signal, Duration limit) {
        awaited = signal;
        if (!mustStop()) {
            Futures.awaitQuietly(signal, limit);
        }
    }

    /** Waits until the watch closes or its listener completes {@code signal}, and closes the watch. */
    final void awaitSignal(CompletableFuture<Watch> opening, CompletableFuture<?> signal) {
        try (Watch watch = await(opening)) {
            await(CompletableFuture.anyOf(signal, watch.whenClosed()));
        }
    }

    /** Passes all keys of a query to {@code action}, and returns their revision. */
    final long scan(AsyncMetaStoreClient client, Query query, Consumer<KeyValue> action) {
        try {
            Page page = await(client.read(query.inPagesOf(pageSize)));
            page.entries().forEach(action);
            while (page.hasNext()) {
                page = await(page.next());
                page.entries().forEach(action);
            }
            pageSize = PAGE_SIZE;
            return page.revision();
        } catch (OutcomeUnknownException unanswered) {
            pageSize = Math.max(1, pageSize / 4); // on a slow link, a page of large values outlasts the timeout
            throw unanswered;
        }
    }

    /** Returns false if the listener threw. */
    final boolean callListener(Runnable listener) {
        inListener = true;
        try {
            listener.run();
            return true;
        } catch (Throwable failure) { // Kotlin and Scala also throw checked exceptions
            LOG.error("the listener of a {} failed key={}", getClass().getSimpleName(), key, printable(failure));
            return false;
        } finally {
            inListener = false;
        }
    }

    static String requireName(String name) {
        if (name.isEmpty()) {
            throw new IllegalArgumentException("the key or election name is empty");
        }
        return name;
    }
}
