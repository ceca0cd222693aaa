package io.metastore.embedded.internal.watches;

import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.MoreExecutors;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.embedded.client.MetaStoreException;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.internal.calls.ClientRuntime;
import io.metastore.embedded.internal.calls.Errors;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.Invoker;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a group of watches of one login on one {@link WatchStream}, and moves them to a new stream after a failure. Its state, the
 * stream and the watches' cursors are confined to a serial executor, which runs no application code.
 */
final class WatchMultiplexer {
    private static final Logger LOG = LoggerFactory.getLogger(WatchMultiplexer.class);
    /** Shorter than the three election timeouts after which a member without a leader closes the stream. */
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(2);

    private static final Duration MIN_SILENCE = Duration.ofSeconds(20);
    private static final Duration PAUSE_STEP = Duration.ofMillis(50);
    private static final Duration MAX_PAUSE = Duration.ofMillis(500);
    /** A login is costly for the member, so the pause grows further while it rejects fresh tokens. */
    private static final Duration MAX_LOGIN_PAUSE = Duration.ofSeconds(5);

    private static final Set<Reason> FATAL = Set.of(Reason.UNAUTHENTICATED, Reason.PERMISSION_DENIED, Reason.CLOSED);

    private final ClientRuntime runtime;
    private final Invoker invoker;
    private final Executor serial;
    private final ResumeCheck history;
    /** The watches that belong on the stream. A watch is absent while its listener or a {@link ResumeCheck} holds it up. */
    private final Set<ResumingWatch> active = new LinkedHashSet<>();

    private volatile @Nullable WatchStream stream;
    private boolean reconnecting;
    private Duration pause = Duration.ZERO;
    private Duration maxSilence = MIN_SILENCE;
    private volatile String timeoutDetail = "";

    WatchMultiplexer(ClientRuntime runtime, Invoker invoker) {
        this.runtime = runtime;
        this.invoker = invoker;
        this.serial = MoreExecutors.newSequentialExecutor(runtime::runStreamTask);
        this.history = new ResumeCheck(invoker);
    }

    /** Thread-safe. */
    void add(ResumingWatch watch) {
        serial.execute(() -> {
            if (watch.isClosed() || !active.add(watch)) {
                return;
            }
            if (stream != null && !stream.isOnOldRoute()) {
                stream.add(watch);
            } else if (!reconnecting) {
                connect();
            }
        });
    }

    /**
     * Leaves an empty stream open until its next check, because a member closes a connection that resets streams too often.
     * Thread-safe.
     */
    void remove(ResumingWatch watch) {
        serial.execute(() -> unregister(watch));
    }

    /** Thread-safe. */
    String timeoutDetail() {
        return timeoutDetail;
    }

    /** Whether the stream is known to deliver changes promptly. Thread-safe. */
    boolean isTimely() {
        WatchStream current = stream;
        return current != null && current.isTimely();
    }

    private void unregister(ResumingWatch watch) {
        watch.onUnregistered();
        active.remove(watch);
        if (stream != null) {
            stream.remove(watch);
        }
    }

    /** Without other watches, it also discards the responses in flight. */
    private void detach(ResumingWatch watch) {
        unregister(watch);
        if (active.isEmpty()) {
            disconnect();
        }
    }

    private void connect() {
        reconnecting = false;
        disconnect();
        if (!active.isEmpty()) {
            WatchStream opened = new WatchStream(this, invoker, serial);
            stream = opened;
            opened.open(WatchGrpc.getWatchMethod());
            active.forEach(opened::add);
            checkLater(opened);
        }
    }

    private void disconnect() {
        WatchStream old = stream;
        if (old != null) {
            old.cancel();
            stream = null;
            active.forEach(ResumingWatch::onUnregistered);
        }
    }

    private void checkLater(WatchStream checked) {
        runtime.schedule(
                PROGRESS_INTERVAL,
                () -> checked.ifOpen(() -> {
                    if (active.isEmpty()) {
                        disconnect();
                    } else if (checked.isOnOldRoute()) {
                        connect();
                    } else if (checked.silence().compareTo(maxSilence) > 0) {
                        // A proxy can send the probes to a healthy member and this stream to a frozen one. But a member
                        // that
                        // reads a long history is silent too, so each attempt gets more time.
                        maxSilence = maxSilence.multipliedBy(2);
                        connect();
                    } else {
                        checked.requestProgress();
                        checkLater(checked);
                    }
                }));
    }

    /** Also runs the task on this group's executor. */
    void requestProgress(Runnable task) {
        serial.execute(() -> {
            WatchStream open = stream;
            if (open != null) {
                open.ifOpen(open::requestProgress);
            }
            task.run();
        });
    }

    void onAccepted() {
        pause = Duration.ZERO;
        timeoutDetail = "";
    }

    void onAllSynced() {
        maxSilence = MIN_SILENCE;
    }

    void onStreamFailure(CallException failure, boolean tokenWasStale) {
        disconnect();
        MetaStoreException error = Errors.ofRead(failure);
        if (!tokenWasStale && FATAL.contains(error.reason())) {
            List.copyOf(active).forEach(watch -> fail(watch, error));
            return;
        }
        if (pause.isZero() && !tokenWasStale && !Errors.isTransient(error)) {
            LOG.warn("watch stream failed, retrying error={}", error.getMessage());
        }
        timeoutDetail = ": " + error.getMessage();
        pause = Comparators.min(pause.plus(PAUSE_STEP), tokenWasStale ? MAX_LOGIN_PAUSE : MAX_PAUSE);
        reconnecting = true;
        runtime.schedule(pause, () -> serial.execute(this::connect));
    }

    void fail(ResumingWatch watch, Throwable failure) {
        detach(watch);
        watch.fail(failure);
    }

    void retry(ResumingWatch watch) {
        detach(watch);
        runtime.schedule(MAX_PAUSE, () -> add(watch));
    }

    /**
     * Registers a denied watch again, as the user that the application supplies now. If that is still a deleted user, the member
     * rejects the token, and the new login waits for the supplier.
     */
    void retryAsCurrentUser(ResumingWatch watch) {
        detach(watch);
        invoker.followRotation()
                .thenRunAsync(
                        () -> {
                            if (stream != null && !stream.hasCurrentToken()) {
                                connect();
                            }
                            add(watch);
                        },
                        serial);
    }

    /** Leaves the backlog of a slow listener in the member's history, until the listener has emptied its queue. */
    void suspend(ResumingWatch watch) {
        detach(watch);
        watch.afterQueuedEvents(() -> addWhenThereIsMemory(watch));
    }

    private void addWhenThereIsMemory(ResumingWatch watch) {
        if (runtime.queuedEvents().isFull() && !watch.isClosed()) {
            runtime.schedule(MAX_PAUSE, () -> addWhenThereIsMemory(watch));
        } else {
            add(watch);
        }
    }

    /** Resumes a watch only if the member that sent this header continues the watch's history. */
    void verify(ResumingWatch watch, ResponseHeader header) {
        detach(watch);
        history.verify(watch.keys(), watch.cursor(), header)
                .whenCompleteAsync(
                        (done, failure) -> {
                            if (failure == null) {
                                watch.cursor().observe(header);
                                runtime.retryLater(() -> add(watch));
                            } else if (Errors.isTransient(failure)) {
                                retry(watch);
                            } else {
                                fail(watch, Errors.unwrap(failure));
                            }
                        },
                        serial);
    }
}
