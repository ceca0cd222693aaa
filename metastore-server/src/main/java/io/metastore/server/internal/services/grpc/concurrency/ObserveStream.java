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
 * the client does not read.
 */
final class ObserveStream {
    private static final Logger LOG = LoggerFactory.getLogger(ObserveStream.class);

    private final LocalClient member;
    private final ByteString name;
    private final ServerCallStreamObserver<LeaderResponse> client;
    private final SynchronizationContext syncContext;

    private @Nullable LocalWatch watch;
    private boolean held;
    private boolean stopped;

    ObserveStream(LocalClient member, ByteString name, ServerCallStreamObserver<LeaderResponse> client) {
        this.member = member;
        this.name = name;
        this.client = client;
        this.syncContext = new SynchronizationContext((thread, failure) -> {
            LOG.error("observing an election failed", failure);
            client.onError(GrpcErrors.statusOf(failure).asRuntimeException());
        });
    }

    void start() {
        client.setOnCancelHandler(() -> syncContext.execute(this::stop));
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
        sendLeader(header, leader);
        watch(
                WatchCreateRequest.newBuilder().setKey(leader.getKey()).setStartRevision(header.getRevision() + 1),
                this::followed);
    }

    private void followed(WatchResponse response) {
        for (Event event : response.getEventsList()) {
            if (event.getType() == Event.EventType.DELETE) {
                closeWatch();
                readLeader();
                return;
            }
            sendLeader(response.getHeader(), event.getKv());
        }
        resumeReading();
    }

    private void sendLeader(ResponseHeader header, KeyValue leader) {
        client.onNext(
                LeaderResponse.newBuilder().setHeader(header).setKv(leader).build());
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
        if (held && watch != null && client.isReady()) {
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
        closeWatch();
    }
}
