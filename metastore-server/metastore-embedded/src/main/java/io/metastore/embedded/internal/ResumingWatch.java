package io.metastore.embedded.internal;

import static java.util.Objects.requireNonNull;

import com.google.common.util.concurrent.MoreExecutors;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.KVGrpc;
import io.metastore.api.rpc.RangeRequest;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchProgressRequest;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.client.WatchEvent;
import io.metastore.internal.remote.CallException;
import io.metastore.internal.remote.Headers;
import io.metastore.internal.remote.Route;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A watch that reopens its stream at the next revision after a transient failure. It requests one response at a time, so the
 * backlog of a slow listener stays in the member's history. All mutable state is confined to {@link #serial}.
 */
final class ResumingWatch implements Watch, Futures.Releasable {
    private static final Logger LOG = LoggerFactory.getLogger(ResumingWatch.class);
    private static final int MAX_REJECTED_TOKENS = 3;
    /** Shorter than the three election timeouts after which a member without a leader closes the stream. */
    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(2);

    private static final WatchRequest PROGRESS_REQUEST = WatchRequest.newBuilder()
            .setProgressRequest(WatchProgressRequest.getDefaultInstance())
            .build();

    private final Rpc rpc;
    private final Keys keys;
    private final Consumer<WatchEvent> listener;
    private final Executor serial;
    private final CompletableFuture<Watch> created = new CompletableFuture<>();
    private final CompletableFuture<Void> lifetime;

    private long nextRevision;
    /** The highest revision that any member has reported. */
    private long seenRevision;

    /** The events of {@link #nextRevision} that the listener has received. A stream can break between its fragments. */
    private long deliveredEvents;
    /** The events that the current stream will repeat. */
    private long repeatedEvents;

    private int rejectedTokens;
    private @Nullable ClientCall<WatchRequest, WatchResponse> stream;

    private ResumingWatch(Rpc rpc, Keys keys, long fromRevision, Consumer<WatchEvent> listener) {
        this.rpc = rpc;
        this.keys = keys;
        this.nextRevision = fromRevision;
        this.listener = requireNonNull(listener, "listener");
        this.serial = MoreExecutors.newSequentialExecutor(rpc.runtime()::runListener);
        this.lifetime = rpc.runtime().newLifetime();
    }

    /** Completes when the member has registered the watch. */
    static CompletableFuture<Watch> open(Rpc rpc, Keys keys, long fromRevision, Consumer<WatchEvent> listener) {
        if (fromRevision < 0) {
            throw new IllegalArgumentException("the revision must not be negative: " + fromRevision);
        }
        return new ResumingWatch(rpc, keys, fromRevision, listener).start();
    }

    private CompletableFuture<Watch> start() {
        lifetime.whenComplete((done, failure) -> {
            if (failure != null) {
                created.completeExceptionally(failure);
            }
            serial.execute(this::disconnect);
        });
        created.whenComplete((watch, failure) -> {
            if (failure != null) {
                close();
            }
        });
        Future<?> timeout = rpc.runtime()
                .schedule(
                        rpc.timeout(),
                        () -> created.completeExceptionally(new RejectedException(
                                Reason.UNAVAILABLE, rpc.invoker().timeoutMessage())));
        created.whenComplete((watch, failure) -> timeout.cancel(false));
        connect();
        scheduleProgressRequest();
        return created;
    }

    /** Keeps the resume revision of a quiet watch ahead of compaction. */
    private void scheduleProgressRequest() {
        rpc.runtime().schedule(PROGRESS_INTERVAL, () -> {
            if (!lifetime.isDone()) {
                serial.execute(this::requestProgress);
            }
        });
    }

    private void requestProgress() {
        if (stream != null && stream.isReady()) {
            stream.sendMessage(PROGRESS_REQUEST);
        }
        scheduleProgressRequest();
    }

    private void connect() {
        if (lifetime.isDone()) {
            return;
        }
        CompletableFuture<String> token = rpc.invoker().token();
        token.whenCompleteAsync(
                (value, loginFailure) -> {
                    try {
                        if (!lifetime.isDone()) {
                            openStream(token);
                        }
                    } catch (RuntimeException failure) {
                        resumeOrFail(token, CallException.from(failure));
                    }
                },
                serial);
    }

    private void openStream(CompletableFuture<String> token) {
        Metadata headers = Headers.of(token.join(), true);
        Route route = rpc.invoker().router().route();
        ClientCall<WatchRequest, WatchResponse> call =
                route.channel().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        stream = call;
        repeatedEvents = deliveredEvents;
        call.start(new StreamListener(route, call, token), headers);
        call.request(1);
        call.sendMessage(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(keys.start())
                        .setRangeEnd(keys.end())
                        .setStartRevision(nextRevision)
                        .setFragment(true)
                        .setProgressNotify(true))
                .build());
    }

    private void handle(WatchResponse response) {
        long afterHeader = response.getHeader().getRevision() + 1;
        seenRevision = Math.max(seenRevision, response.getHeader().getRevision());
        if (response.getCreated()) {
            rejectedTokens = 0;
            if (nextRevision == 0) {
                nextRevision = afterHeader;
            }
            created.complete(this);
        } else if (response.getEventsCount() == 0 && deliveredEvents == 0) {
            nextRevision = Math.max(nextRevision, afterHeader); // a progress notification
        }
        response.getEventsList().forEach(this::deliver);
        if (response.getEventsCount() > 0 && !response.getFragment()) {
            advanceTo(nextRevision + 1);
        }
    }

    private void advanceTo(long revision) {
        nextRevision = revision;
        deliveredEvents = 0;
        repeatedEvents = 0;
    }

    private void deliver(Event event) {
        KeyValue entry = new StoredKeyValue(event.getKv());
        if (entry.modRevision() != nextRevision) {
            advanceTo(entry.modRevision());
        }
        if (repeatedEvents > 0) {
            repeatedEvents--;
        } else if (!lifetime.isDone()) {
            deliveredEvents++;
            try {
                listener.accept(new WatchEvent(
                        entry.key(),
                        entry.modRevision(),
                        event.getType() == Event.EventType.DELETE ? Optional.empty() : Optional.of(entry)));
            } catch (Throwable thrown) {
                fail(thrown);
            }
        }
    }

    private void resumeOrFail(CompletableFuture<String> token, CallException failure) {
        if (rpc.invoker().discardIfStale(token, failure) && ++rejectedTokens < MAX_REJECTED_TOKENS) {
            resume();
        } else {
            resumeOrFail(Errors.ofRead(failure));
        }
    }

    private void resumeOrFail(Throwable failure) {
        if (Errors.isTransient(failure)) {
            resume();
        } else {
            fail(failure);
        }
    }

    private void resume() {
        disconnect();
        rpc.runtime().retryLater(this::connect);
    }

    /**
     * Handles a member whose revision is lower than one seen before. Either it lags, or its cluster was restored from a
     * backup. After a restore, resuming would skip changes silently.
     */
    private void resumeUnlessRestored() {
        disconnect();
        rpc.call(
                        KVGrpc.getRangeMethod(),
                        RangeRequest.newBuilder()
                                .setKey(keys.start())
                                .setCountOnly(true)
                                .build())
                .whenCompleteAsync(
                        (read, failure) -> {
                            if (failure != null) {
                                resumeOrFail(failure);
                            } else if (read.getHeader().getRevision() >= seenRevision) {
                                resume();
                            } else {
                                fail(new RejectedException(
                                        Reason.COMPACTED,
                                        "the cluster went back from revision " + seenRevision + " to "
                                                + read.getHeader().getRevision() + ", as after a restore"));
                            }
                        },
                        serial);
    }

    private void fail(Throwable failure) {
        boolean wasCreated = created.isDone();
        if (lifetime.completeExceptionally(failure) && wasCreated && !Errors.is(failure, Reason.CLOSED)) {
            LOG.warn("watch failed key={}", keys.start().toStringUtf8(), failure);
        }
    }

    private void disconnect() {
        if (stream != null) {
            stream.cancel("watch closed", null);
            stream = null;
        }
    }

    @Override
    public CompletableFuture<Void> whenClosed() {
        return Futures.observe(lifetime.copy(), rpc.runtime()::runListener);
    }

    @Override
    public void release() {
        close();
    }

    @Override
    public void close() {
        lifetime.complete(null);
    }

    private final class StreamListener extends ClientCall.Listener<WatchResponse> {
        private final Route route;
        private final ClientCall<WatchRequest, WatchResponse> call;
        private final CompletableFuture<String> token;

        StreamListener(Route route, ClientCall<WatchRequest, WatchResponse> call, CompletableFuture<String> token) {
            this.route = route;
            this.call = call;
            this.token = token;
        }

        @Override
        public void onMessage(WatchResponse response) {
            ifCurrent(() -> {
                if (response.getCompactRevision() > 0) {
                    fail(new RejectedException(
                            Reason.COMPACTED,
                            EtcdError.COMPACTED.text() + "; the oldest revision is " + response.getCompactRevision()));
                } else if (response.getCanceled()) {
                    resumeOrFail(token, Errors.ofCancellation(response));
                } else if (response.getCreated() && response.getHeader().getRevision() < seenRevision) {
                    resumeUnlessRestored();
                } else {
                    handle(response);
                    call.request(1);
                }
            });
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            ifCurrent(() -> {
                route.onFailure();
                // A proxy that shuts down can complete the stream normally.
                resumeOrFail(
                        token,
                        new CallException(status.isOk() ? Status.UNAVAILABLE : status, CallException.Stage.SENT));
            });
        }

        private void ifCurrent(Runnable task) {
            serial.execute(() -> {
                if (call.equals(stream)) {
                    task.run();
                }
            });
        }
    }
}
