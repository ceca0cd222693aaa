package io.metastore.server.standby;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.internal.remote.CallException;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** A standby's watch on all keys of its source cluster, with a bounded buffer. One thread polls it. */
final class SourceWatch implements AutoCloseable {
    private static final int MAX_QUEUED_BYTES = 256 << 10;

    private final Source source;
    private final ClientCall<WatchRequest, WatchResponse> call;

    /** Responses, and the final status. */
    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();

    // Guarded by this.
    private long queuedBytes;
    private boolean requested = true;

    SourceWatch(Source source, long startRevision) {
        this.source = source;
        call = source.openWatch(new ClientCall.Listener<>() {
            @Override
            public void onMessage(WatchResponse response) {
                account(response.getSerializedSize(), true);
                received.add(response);
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
                received.add(status);
            }
        });
        call.sendMessage(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(Source.LOWEST_KEY)
                        .setRangeEnd(Source.LOWEST_KEY)
                        .setStartRevision(startRevision)
                        .setFragment(true))
                .build());
        call.request(1);
    }

    boolean isDrained() {
        return received.isEmpty();
    }

    /** Returns null if no response arrives within {@link Scope#POLL}, and throws if the watch has closed. */
    @Nullable
    WatchResponse poll() {
        source.scope().check();
        Object next;
        try {
            next = received.poll(Scope.POLL.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
            return null;
        }
        if (next instanceof Status status) {
            throw new CallException(status, CallException.Stage.SENT);
        }
        if (!(next instanceof WatchResponse response)) {
            return null;
        }
        account(-response.getSerializedSize(), false);
        source.checked(response.getHeader());
        if (response.getCompactRevision() > 0) {
            throw new StandbyException(
                    StandbyException.Kind.NEEDS_SNAPSHOT,
                    "the source has compacted to revision " + response.getCompactRevision());
        }
        if (response.getCanceled()) {
            throw new StandbyException("the source canceled the watch: " + response.getCancelReason());
        }
        return response;
    }

    private synchronized void account(int bytes, boolean arrived) {
        queuedBytes += bytes;
        requested &= !arrived;
        if (!requested && queuedBytes < MAX_QUEUED_BYTES) {
            requested = true;
            call.request(1);
        }
    }

    @Override
    public void close() {
        call.cancel("the standby stopped watching", null);
    }
}
