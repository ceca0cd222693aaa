package io.metastore.server.internal.services.grpc.concurrency;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.grpc.SynchronizationContext;
import io.grpc.stub.ServerCallStreamObserver;
import io.metastore.api.LockQueue;
import io.metastore.api.rpc.Event;
import io.metastore.api.rpc.KeyValue;
import io.metastore.api.rpc.LeaderResponse;
import io.metastore.api.rpc.RangeResponse;
import io.metastore.api.rpc.ResponseHeader;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.server.internal.services.grpc.wire.GrpcErrors;
import io.metastore.server.internal.services.grpc.wire.ResponseBudget;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One Election.Observe stream (etcd: client/v3/concurrency/election.go, observe).
 *
 * <pre>
 * ASKING for the leader -> none: EXPECTING the first put of a candidate -> FOLLOWING the leader's key
 *                       -> found: FOLLOWING
 * FOLLOWING -> the key is deleted: ASKING
 * any state -> failure or cancellation: closed
 * </pre>
 *
 * <p>All fields are confined to {@code syncContext}, which serializes callbacks from all threads. The watch is paused while
 * the client does not read. Only the rest of a response that it has begun to read is kept for it.
 */
final class ObserveStream {
    private static final Logger LOG = LoggerFactory.getLogger(ObserveStream.class);

    /** The transport queues this much and one more response. A larger response needs a reservation. */
    private static final int READY_BYTES = 1 << 10;

    private final LocalClient member;
    private final ResponseBudget budget;
    private final ByteString name;
    private final ServerCallStreamObserver<LeaderResponse> client;
    private final SynchronizationContext syncContext;

    private @Nullable LocalWatch watch;
    private boolean held;
    private boolean stopped;
    /** The size of each reservation for the last response and the events that are kept. */
    private final List<Integer> reservations = new ArrayList<>();

    /** The reservation that this stream has waited for, until a response uses it. */
    private int awaitedBytes;

    private CompletableFuture<Void> memoryTurn = CompletableFuture.completedFuture(null);
    /** Repeats a step whose response the transport could not take. */
    private @Nullable Runnable whenReady;

    ObserveStream(
            LocalClient member,
            ResponseBudget budget,
            ByteString name,
            ServerCallStreamObserver<LeaderResponse> client) {
        this.member = member;
        this.budget = budget;
        this.name = name;
        this.client = client;
        this.syncContext = new SynchronizationContext((thread, failure) -> {
            LOG.error("observing an election failed", failure);
            client.onError(GrpcErrors.statusOf(failure).asRuntimeException());
        });
    }

    void start() {
        Runnable closed = () -> syncContext.execute(() -> {
            stop();
            releaseMemory();
        });
        client.setOnReadyThreshold(READY_BYTES);
        client.setOnCancelHandler(closed);
        client.setOnCloseHandler(closed);
        client.setOnReadyHandler(() -> syncContext.execute(this::resumeReading));
        syncContext.execute(this::readLeader);
    }

    private void readLeader() {
        member.waiters(LockWaiter.first(name))
                .whenComplete((found, failure) -> syncContext.execute(() -> {
                    if (failure != null) {
                        end();
                    } else if (!stopped) {
                        found(found);
                    }
                }));
    }

    private void found(RangeResponse found) {
        if (found.getKvsCount() > 0) {
            follow(found.getHeader(), found.getKvs(0));
            return;
        }
        releaseMemory();
        ByteString prefix = LockWaiter.prefix(name);
        watch(
                WatchCreateRequest.newBuilder()
                        .setKey(prefix)
                        .setRangeEnd(LockWaiter.endOf(prefix))
                        .setStartRevision(found.getHeader().getRevision()),
                this::expected);
    }

    /**
     * Ignores deletes and other keys below the name. The header has the revision of the put, even if the response includes later
     * events.
     */
    private void expected(WatchResponse response) {
        for (Event event : response.getEventsList()) {
            if (event.getType() == Event.EventType.PUT && LockQueue.isWaiter(LockWaiter.prefix(name), event.getKv())) {
                closeWatch();
                follow(
                        response.getHeader().toBuilder()
                                .setRevision(event.getKv().getModRevision())
                                .build(),
                        event.getKv());
                return;
            }
        }
        resumeReading();
    }

    private void follow(ResponseHeader header, KeyValue leader) {
        if (trySend(header, leader, this::readLeader)) {
            follow(leader.getKey(), header.getRevision() + 1);
        }
    }

    private void follow(ByteString key, long revision) {
        watch(WatchCreateRequest.newBuilder().setKey(key).setStartRevision(revision), this::followed);
    }

    private void followed(WatchResponse response) {
        for (int i = 0; i < response.getEventsCount(); i++) {
            Event event = response.getEvents(i);
            if (event.getType() == Event.EventType.DELETE) {
                closeWatch();
                readLeader();
                return;
            }
            if (i > 0 && !client.isReady() && keepEvents(response, i)) {
                return;
            }
            ByteString key = event.getKv().getKey();
            long revision = event.getKv().getModRevision();
            if (!trySend(response.getHeader(), event.getKv(), () -> follow(key, revision))) {
                return;
            }
        }
        resumeReading();
    }

    /** Keeps the watch open if there is memory for the unsent events. A new watch would fail once the caller's token has expired. */
    private boolean keepEvents(WatchResponse response, int first) {
        WatchResponse rest = response.toBuilder()
                .clearEvents()
                .addAllEvents(response.getEventsList().subList(first, response.getEventsCount()))
                .build();
        if (!budget.take(rest.getSerializedSize())) {
            return false;
        }
        reservations.add(rest.getSerializedSize());
        whenReady = () -> followed(rest);
        return true;
    }

    private boolean trySend(ResponseHeader header, KeyValue leader, Runnable again) {
        if (!client.isReady()) {
            closeWatch();
            whenReady = again;
            return false;
        }
        LeaderResponse response =
                LeaderResponse.newBuilder().setHeader(header).setKv(leader).build();
        int bytes = response.getSerializedSize();
        if (bytes > awaitedBytes || bytes < READY_BYTES) {
            releaseMemory();
            if (bytes >= READY_BYTES) {
                if (!budget.take(bytes)) {
                    awaitMemory(bytes, again);
                    return false;
                }
                reservations.add(bytes);
            }
        }
        awaitedBytes = 0;
        client.onNext(response);
        return true;
    }

    /** Other clients hold the memory. The response is read again afterwards, so that waiting takes none. */
    private void awaitMemory(int bytes, Runnable again) {
        closeWatch();
        memoryTurn = budget.reserve(bytes);
        var _ = memoryTurn.thenRun(() -> syncContext.execute(() -> {
            if (stopped) {
                budget.give(bytes);
            } else {
                reservations.add(bytes);
                awaitedBytes = bytes;
                again.run();
            }
        }));
    }

    private void releaseMemory() {
        reservations.forEach(budget::give);
        reservations.clear();
        awaitedBytes = 0;
    }

    private void watch(WatchCreateRequest.Builder request, Consumer<WatchResponse> events) {
        LocalWatch[] opened = new LocalWatch[1];
        LocalWatch newWatch = member.watch(request.build(), new LocalWatch.Listener() {
            @Override
            public void events(WatchResponse response) {
                syncContext.execute(() -> {
                    if (isCurrent(opened[0])) {
                        held = true;
                        events.accept(response);
                    }
                });
            }

            @Override
            public void ended(StatusRuntimeException cause) {
                syncContext.execute(() -> {
                    if (isCurrent(opened[0])) {
                        end();
                    }
                });
            }
        });
        // Watch callbacks run after this task, so they see this assignment.
        opened[0] = newWatch;
        watch = newWatch;
        held = false;
    }

    private boolean isCurrent(@Nullable LocalWatch one) {
        return !stopped && one == watch;
    }

    /**
     * Requests the next watch response if the previous one was handled and the transport is ready.
     */
    private void resumeReading() {
        if (stopped || !client.isReady()) {
            return;
        }
        releaseMemory();
        Runnable step = whenReady;
        whenReady = null;
        if (step != null) {
            step.run();
        } else if (held && watch != null) {
            held = false;
            watch.next();
        }
    }

    private void closeWatch() {
        if (watch != null) {
            watch.close();
            watch = null;
        }
        held = false;
    }

    /** A watch or read that fails ends the stream without an error, as in etcd. */
    private void end() {
        if (!stopped) {
            stop();
            client.onCompleted();
        }
    }

    private void stop() {
        stopped = true;
        memoryTurn.cancel(false);
        closeWatch();
    }
}
