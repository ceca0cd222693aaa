package io.metastore.embedded.internal;

import static java.util.Objects.requireNonNull;

import com.google.common.util.concurrent.MoreExecutors;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.embedded.client.KeyValue;
import io.metastore.embedded.client.MetaStoreException.Reason;
import io.metastore.embedded.client.RejectedException;
import io.metastore.embedded.client.Watch;
import io.metastore.embedded.client.WatchEvent;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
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
    private static final Metadata.Key<String> REQUIRE_LEADER =
            Metadata.Key.of("hasleader", Metadata.ASCII_STRING_MARSHALLER);

    private final Rpc rpc;
    private final Keys keys;
    private final Consumer<WatchEvent> listener;
    private final Executor serial;
    private final CompletableFuture<Watch> created = new CompletableFuture<>();
    private final CompletableFuture<Void> lifetime;

    private long nextRevision;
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
        rpc.onTimeout(
                created,
                () -> created.completeExceptionally(new RejectedException(Reason.UNAVAILABLE, rpc.timeoutMessage())));
        connect();
        return created;
    }

    private void connect() {
        CompletableFuture<String> token = rpc.token();
        token.whenCompleteAsync(
                (value, loginFailure) -> {
                    try {
                        if (!lifetime.isDone()) {
                            openStream(token);
                        }
                    } catch (RuntimeException failure) {
                        resumeOrFail(token, Errors.unwrap(failure));
                    }
                },
                serial);
    }

    private void openStream(CompletableFuture<String> token) {
        Metadata headers = Rpc.headers(token.join());
        headers.put(REQUIRE_LEADER, "true"); // otherwise a partitioned member keeps the stream open and silent
        ClientCall<WatchRequest, WatchResponse> call =
                rpc.channel().get().newCall(WatchGrpc.getWatchMethod(), CallOptions.DEFAULT);
        stream = call;
        call.start(new StreamListener(call, token), headers);
        call.request(1);
        call.sendMessage(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(keys.start())
                        .setRangeEnd(keys.end())
                        .setStartRevision(nextRevision)
                        .setProgressNotify(true))
                .build());
    }

    private void handle(WatchResponse response) {
        long afterHeader = response.getHeader().getRevision() + 1;
        if (response.getCreated()) {
            rejectedTokens = 0;
            if (nextRevision == 0) {
                nextRevision = afterHeader;
            }
            created.complete(this);
        } else if (response.getEventsCount() == 0) {
            nextRevision = Math.max(nextRevision, afterHeader); // a progress notification
        }
        // A response holds whole revisions, so a stream never breaks within one.
        for (Event event : response.getEventsList()) {
            if (lifetime.isDone()) {
                return;
            }
            KeyValue entry = new StoredKeyValue(event.getKv());
            nextRevision = entry.modRevision() + 1;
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

    private void resumeOrFail(CompletableFuture<String> token, Throwable failure) {
        disconnect();
        if (Errors.isTransient(failure)
                || (rpc.discardIfStale(token, failure) && ++rejectedTokens < Rpc.MAX_ATTEMPTS)) {
            rpc.runtime().retryLater(this::connect);
        } else {
            fail(failure);
        }
    }

    private void fail(Throwable failure) {
        boolean wasCreated = created.isDone();
        if (lifetime.completeExceptionally(failure) && wasCreated) {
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
        return Futures.deliver(lifetime.copy(), rpc.runtime()::runListener);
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
        private final ClientCall<WatchRequest, WatchResponse> call;
        private final CompletableFuture<String> token;

        StreamListener(ClientCall<WatchRequest, WatchResponse> call, CompletableFuture<String> token) {
            this.call = call;
            this.token = token;
        }

        @Override
        public void onMessage(WatchResponse response) {
            ifCurrent(() -> {
                if (response.getCanceled()) {
                    resumeOrFail(token, Errors.ofWatch(response));
                } else {
                    handle(response);
                    call.request(1);
                }
            });
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            ifCurrent(() -> resumeOrFail(token, Errors.of(status, WatchGrpc.getWatchMethod())));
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
