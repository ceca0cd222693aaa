package io.metastore.server.internal.features.standby.following;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.metastore.api.rpc.WatchCreateRequest;
import io.metastore.api.rpc.WatchGrpc;
import io.metastore.api.rpc.WatchRequest;
import io.metastore.api.rpc.WatchResponse;
import io.metastore.internal.remote.CallException;
import io.metastore.server.internal.features.standby.source.Scope;
import io.metastore.server.internal.features.standby.source.Source;
import io.metastore.server.internal.features.standby.source.StandbyException;
import io.metastore.server.internal.services.grpc.wire.RawBytes;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A standby's watch on all keys of its source. One thread receives into a buffer, however slowly another polls, because
 * etcd blocks its writes to serve a watcher that has fallen behind (see {@link Backlog}).
 */
final class SourceWatch implements AutoCloseable {
    /** Counted in polls, so that a pause of this process is not blamed on the source. */
    private static final long STALL_POLLS = Duration.ofSeconds(10).dividedBy(Scope.POLL);

    private static final MethodDescriptor<WatchRequest, byte[]> WATCH = WatchGrpc.getWatchMethod().toBuilder(
                    WatchGrpc.getWatchMethod().getRequestMarshaller(), RawBytes.MARSHALLER)
            .build();

    private final Source source;
    private final boolean ofEtcd;
    private final EventBuffer buffer;
    private final ClientCall<WatchRequest, byte[]> call;

    /** At most one response, and the final status. */
    private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();

    private final CompletableFuture<Long> created = new CompletableFuture<>();
    private final AtomicLong silentPolls = new AtomicLong();
    private volatile @Nullable StandbyException failure;

    // Confined to the receiving thread.
    private long receivedRevision;
    private boolean inFragment;

    /** @param startRevision 0 for the source's next revision */
    SourceWatch(Source source, boolean ofEtcd, long startRevision, LocalSpace space) throws IOException {
        this.source = source;
        this.ofEtcd = ofEtcd;
        buffer = space.newEventBuffer();
        receivedRevision = startRevision - 1;
        CallOptions options = CallOptions.DEFAULT.withStreamTracerFactory(new Progress());
        call = source.open(
                WATCH,
                ofEtcd ? options.withMaxInboundMessageSize(space.maxResponseBytes()) : options,
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(byte[] response) {
                        received.add(response);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        received.add(status);
                    }
                });
        // etcd needs quadratic time to fragment a response, and continues after a cancel (v3rpc/watch.go,
        // sendFragments).
        call.sendMessage(WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder()
                        .setKey(Source.LOWEST_KEY)
                        .setRangeEnd(Source.LOWEST_KEY)
                        .setStartRevision(startRevision)
                        .setFragment(!ofEtcd))
                .build());
    }

    /** Fills the buffer until the watch fails, and returns the failure. */
    StandbyException receive(LongSupplier sourceRevision) {
        try {
            while (true) {
                call.request(1);
                accept(next(sourceRevision), sourceRevision.getAsLong());
            }
        } catch (IOException | InterruptedException | RuntimeException cause) {
            StandbyException ended = StandbyException.of(cause);
            failure = ended;
            created.completeExceptionally(ended);
            return ended;
        } finally {
            call.cancel("the standby stopped watching", null);
        }
    }

    /** Waits until the watch exists, and returns the source's revision at that time. */
    long createdRevision() {
        return source.scope().await(created);
    }

    /** While the watch is open, no other server can have replaced the source. */
    void requireOpen() {
        StandbyException ended = failure;
        if (ended != null) {
            throw ended;
        }
    }

    boolean isDrained() {
        return buffer.isEmpty();
    }

    /** Returns a response with events for {@link EventBatch}, or null if none arrives within {@link Scope#POLL}. */
    byte @Nullable [] poll() throws IOException {
        source.scope().check();
        return buffer.poll(Scope.POLL);
    }

    private byte[] next(LongSupplier sourceRevision) throws InterruptedException {
        while (true) {
            source.scope().check();
            Object next = received.poll(Scope.POLL.toNanos(), TimeUnit.NANOSECONDS);
            if (next instanceof byte[] response) {
                return response;
            }
            if (next instanceof Status status) {
                throw ofEtcd && created.isDone() && status.getCode() == Status.Code.RESOURCE_EXHAUSTED
                        ? StandbyException.needsSnapshot(
                                "the changes after revision " + receivedRevision + " are too large for a watch")
                        : new CallException(status, CallException.Stage.SENT);
            }
            boolean due = !created.isDone() || inFragment || sourceRevision.getAsLong() > receivedRevision;
            if (due && !source.isHashing() && silentPolls.incrementAndGet() >= STALL_POLLS) {
                // An unreachable member is no reason for a snapshot.
                if (source.current().getRevision() > receivedRevision || inFragment || !created.isDone()) {
                    throw StandbyException.needsSnapshot(
                            "the source's watch has stalled at revision " + receivedRevision);
                }
                silentPolls.set(0);
            }
        }
    }

    private void accept(byte[] marshaled, long sourceRevision) throws IOException {
        long before = receivedRevision;
        WatchResponse response = EventBatch.read(
                marshaled, event -> receivedRevision = event.getKv().getModRevision());
        long revision = source.checked(response.getHeader()).getRevision();
        if (response.getCompactRevision() > 0) {
            throw StandbyException.needsSnapshot(
                    "the source has compacted to revision " + response.getCompactRevision());
        }
        if (response.getCanceled()) {
            throw new StandbyException("the source canceled the watch: " + response.getCancelReason());
        }
        if (response.getCreated()) {
            receivedRevision = before < 0 ? revision : before;
            created.complete(revision);
        } else if (inFragment || receivedRevision != before) {
            inFragment = response.getFragment();
            if (!buffer.offer(marshaled)) {
                throw new StandbyException("the standby applies changes too slowly, and its buffer is full");
            }
            long behind = Math.max(revision, sourceRevision) - receivedRevision;
            if (ofEtcd && behind > Backlog.MAX_WATCH_LAG) {
                throw StandbyException.needsSnapshot("the watch is " + behind + " revisions behind the source");
            }
        }
    }

    /** The receiving thread cancels the call when the scope fails. */
    @Override
    public void close() throws IOException {
        buffer.close();
    }

    /** A large response on a slow link is not a stall. */
    private final class Progress extends ClientStreamTracer.Factory {
        @Override
        public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
                @Override
                public void inboundWireSize(long bytes) {
                    silentPolls.set(0);
                }
            };
        }
    }
}
