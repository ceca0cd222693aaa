package io.metastore.server.internal.services.grpc.watch;

import static java.util.Objects.requireNonNull;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.metastore.api.EtcdError;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.internal.remote.Headers;
import io.metastore.server.internal.base.memory.MemoryUse;
import io.metastore.server.internal.replication.LoopContext;
import io.metastore.server.internal.services.grpc.interceptor.CallChecks;
import io.metastore.server.internal.services.grpc.watch.GoClientReplies.Rewritten;
import io.metastore.server.internal.services.grpc.wire.EncodedResponse;
import io.metastore.server.internal.services.grpc.wire.GrpcErrors;
import io.metastore.server.internal.services.grpc.wire.RepeatedHeader;
import io.metastore.server.internal.services.grpc.wire.Request;
import io.metastore.server.internal.services.grpc.wire.ResponseBatch;
import io.metastore.server.internal.services.grpc.wire.ResponseBudget;
import io.metastore.storage.mvcc.KeyRange;
import io.metastore.storage.watch.StreamWatches;
import io.metastore.storage.watch.WatchGuard;
import io.metastore.storage.watch.WatchReply;
import io.metastore.storage.watch.WatchSubscriber;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One Watch call. It stays open until the client cancels, the connection drops or the server closes
 * it.
 * <p>All fields are confined to the lane, the connection's event loop; gRPC callbacks only submit
 * tasks to it. {@link StreamWatches} buffers pending responses, up to a limit. This class writes
 * only while the transport is ready, and reads requests only while the client consumes earlier
 * responses.
 */
final class WatchStream extends ServerCall.Listener<Request<WatchRequest>> implements WatchSubscriber {
    private static final Logger LOG = LoggerFactory.getLogger(WatchStream.class);
    /**
     * The maximum jitter added to the interval between periodic progress notifications.
     */
    private static final int PROGRESS_JITTER_PERCENT = 10;

    private final WatchService.Parts parts;
    private final WatchMemory watchMemory;
    private final EventMemory eventMemory;
    private final CallChecks checks;
    private final ServerCall<Request<WatchRequest>, EncodedResponse> call;
    private final ResponseBatch replies;
    private final RepeatedHeader headers;
    private final LoopContext lane;
    private final WatchGuard guard;
    private final @Nullable WatchAudit audit;
    private final @Nullable GoClientReplies goClient;
    private final BooleanSupplier fenced;
    private final Consumer<WatchStream> whenClosed;

    @SuppressWarnings("UnnecessaryLambda") // registered and removed by identity
    private final Runnable onLeaderLost = () -> end(EtcdError.NO_LEADER.status());

    private @Nullable StreamWatches watches;
    private @Nullable Future<?> progressTicks;
    private Duration progressInterval = Duration.ZERO;
    private boolean readingPaused;
    private boolean halfClosed;
    private boolean closed;

    WatchStream(
            WatchService.Parts parts,
            CallChecks checks,
            ServerCall<Request<WatchRequest>, EncodedResponse> call,
            LoopContext lane,
            WatchMemory watchMemory,
            WatchGuard guard,
            @Nullable WatchAudit audit,
            @Nullable GoClientReplies goClient,
            BooleanSupplier fenced,
            Consumer<WatchStream> whenClosed) {
        this.parts = parts;
        this.checks = checks;
        this.call = call;
        this.replies = new ResponseBatch(call);
        this.headers = new RepeatedHeader(parts.headers());
        this.lane = lane;
        this.guard = guard;
        this.audit = audit;
        this.goClient = goClient;
        this.fenced = fenced;
        this.whenClosed = whenClosed;
        this.watchMemory = watchMemory;
        this.eventMemory = new EventMemory(
                new ResponseBudget(parts.memory(), MemoryUse.EVENTS),
                call,
                watchMemory.bufferBytes(),
                this::onLane,
                parts.timer(),
                this::resume);
    }

    void open(boolean needsLeader, Duration progressEvery) {
        if (needsLeader) {
            parts.leader().watch(onLeaderLost);
        }
        guard.onLogout(this::recheck);
        onLane(() -> {
            if (!closed) {
                progressInterval = progressEvery;
                watches = parts.hub().open(this, guard);
                call.sendHeaders(responseHeaders());
                call.request(1);
            }
        });
    }

    /**
     * Thread-safe.
     */
    private void onLane(Runnable work) {
        try {
            lane.execute(() -> guarded(work));
        } catch (RejectedExecutionException stopped) {
            // The event loops have shut down, which also closed the connection.
        }
    }

    private void guarded(Runnable work) {
        try {
            work.run();
        } catch (RuntimeException failure) {
            LOG.error("watch stream failed", failure);
            finish(GrpcErrors.statusOf(failure));
        }
    }

    // ---- gRPC callbacks

    @Override
    public void onMessage(Request<WatchRequest> received) {
        onLane(() -> {
            if (closed || watches == null) {
                return;
            }
            Status rejection = checks.checkMessage(received);
            if (rejection != null) {
                finish(rejection);
                return;
            }
            WatchRequest request = requireNonNull(received.message());
            if (fenced.getAsBoolean() && !hasEmptyRange(request.getCreateRequest())) {
                finish(EtcdError.FENCED.status());
                return;
            }
            handle(request, watches);
            readingPaused = true;
            resumeReading();
        });
    }

    /** A standby reads the cluster ID from the refusal of such a watch. */
    private static boolean hasEmptyRange(WatchCreateRequest request) {
        return KeyRange.fromRequest(request.getKey(), request.getRangeEnd()).isEmpty();
    }

    @Override
    public void onReady() {
        onLane(this::resume);
    }

    private void resume() {
        if (!closed && watches != null) {
            eventMemory.releaseIfSent();
            watches.drain();
            resumeReading();
        }
    }

    /**
     * As in etcd, a half-closed stream still receives events.
     */
    @Override
    public void onHalfClose() {
        onLane(() -> {
            halfClosed = true;
            forgetIfExhausted();
        });
    }

    /** jetcd abandons a stream by half-closing it, whenever it closes or retries a watcher. */
    private void forgetIfExhausted() {
        if (halfClosed && !closed && watches != null && watches.isExhausted()) {
            watchMemory.forgetCall();
        }
    }

    @Override
    public void onCancel() {
        onLane(this::free);
    }

    @Override
    public void onComplete() {
        onLane(this::free);
    }

    private void resumeReading() {
        if (readingPaused && !closed && watches != null && watches.acceptsRequests()) {
            readingPaused = false;
            call.request(1);
        }
    }

    private void handle(WatchRequest request, StreamWatches target) {
        switch (request.getRequestUnionCase()) {
            case CREATE_REQUEST -> create(request.getCreateRequest(), target);
            case CANCEL_REQUEST -> target.cancel(request.getCancelRequest().getWatchId());
            case PROGRESS_REQUEST -> target.requestProgress();
            case REQUESTUNION_NOT_SET -> {} // etcd ignores it and keeps the stream
        }
    }

    private void create(WatchCreateRequest request, StreamWatches target) {
        applyAuthChanges(target); // they concern only the older watches
        if (closed) {
            return;
        }
        if (request.getProgressNotify() && progressTicks == null) {
            progressTicks = scheduleProgress(parts.timer());
        }
        if (audit != null) {
            audit.recordRequest(request);
        }
        if (goClient != null) {
            goClient.requested(request);
        }
        target.create(request);
    }

    private Future<?> scheduleProgress(ScheduledExecutorService timer) {
        long interval = progressInterval.toNanos();
        long jitter = ThreadLocalRandom.current().nextLong(interval * PROGRESS_JITTER_PERCENT / 100 + 1);
        return timer.scheduleAtFixedRate(
                () -> onLane(this::notifyProgress), interval + jitter, interval + jitter, TimeUnit.NANOSECONDS);
    }

    private void notifyProgress() {
        if (!closed && watches != null) {
            watches.progressTick();
        }
    }

    /**
     * Thread-safe.
     */
    void recheck() {
        onLane(() -> {
            if (!closed && watches != null) {
                applyAuthChanges(watches);
                resume();
            }
        });
    }

    private void applyAuthChanges(StreamWatches target) {
        if (!guard.takeChanges()) {
            return;
        }
        String loginReason = guard.loginReason();
        if (loginReason != null) {
            // Makes clients reopen the stream and log in if they have a password. Other clients are then rejected.
            finish(Status.UNAVAILABLE.withDescription(loginReason));
        } else {
            target.recheck();
        }
    }

    // ---- watch hub callbacks

    @Override
    public Executor lane() {
        return lane.afterResponses();
    }

    @Override
    public boolean isReady() {
        return !closed && call.isReady();
    }

    @Override
    public boolean reserve(long eventBytes) {
        return eventMemory.reserve(eventBytes);
    }

    @Override
    public void unreserve() {
        eventMemory.releaseGranted();
    }

    @Override
    public @Nullable String admitWatch(KeyRange range) {
        return watchMemory.tryAdd(range) ? null : TOO_MANY_WATCHES + " for this member's memory; raise --memory-budget";
    }

    @Override
    public void releaseWatch(KeyRange range) {
        watchMemory.removed(range);
    }

    @Override
    public void write(WatchReply reply) {
        eventMemory.writing(reply);
        if (audit != null) {
            audit.recordResponse(reply);
        }
        List<Rewritten> rewritten = goClient == null ? List.of() : goClient.rewrite(reply);
        if (rewritten.isEmpty()) {
            reply.forEachResponse(this::send);
            return;
        }
        for (Rewritten response : rewritten) {
            replies.add(new EncodedResponse(headers.field(response.headerRevision()), response));
        }
    }

    /** Returns false if the call has closed. */
    private boolean send(WatchReply reply) {
        byte[] header = headers.field(reply.headerRevision());
        if (!reply.maySplit()) {
            return replies.add(new EncodedResponse(header, reply));
        }
        for (WatchReply piece : reply.fragments(parts.maxMessageBytes(), header.length)) {
            if (!replies.add(new EncodedResponse(header, piece))) {
                return false;
            }
        }
        return true;
    }

    @Override
    public void flush() {
        replies.send();
        eventMemory.flushed();
        forgetIfExhausted();
    }

    // ---- closing

    /**
     * Thread-safe.
     */
    void end(Status status) {
        onLane(() -> {
            finalProgress();
            finish(status);
        });
    }

    /**
     * Thread-safe.
     */
    CompletableFuture<Void> sendFinalProgress() {
        CompletableFuture<Void> sent = new CompletableFuture<>();
        onLane(this::finalProgress);
        onLane(() -> sent.complete(null));
        return sent;
    }

    private void finalProgress() {
        if (!closed && watches != null && progressTicks != null) {
            watches.finalProgress();
        }
    }

    private void finish(Status status) {
        if (!closed) {
            if (audit != null) {
                audit.closed(status.getCode());
            }
            free();
            if (!call.isCancelled()) {
                call.close(status, new Metadata());
            }
        }
    }

    private void free() {
        if (closed) {
            return;
        }
        closed = true;
        if (audit != null) {
            audit.closed(Status.Code.CANCELLED);
        }
        parts.leader().forget(onLeaderLost);
        if (progressTicks != null) {
            progressTicks.cancel(false);
        }
        if (watches != null) {
            watches.close();
        }
        guard.close();
        eventMemory.close();
        whenClosed.accept(this);
    }

    private Metadata responseHeaders() {
        Metadata headers = new Metadata();
        long history = parts.historyId().getAsLong();
        if (history != 0) {
            headers.put(Headers.HISTORY, Long.toHexString(history));
        }
        return headers;
    }
}
